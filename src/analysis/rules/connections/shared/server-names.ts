import { type Message, message } from '../../../../wording/message.ts';
import type { Connection } from '../../../entities/connections.ts';
import { serverNameOf } from '../../../entities/servers.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../wording/say.ts';

/** Says which server names the ClientHellos of these connections had. False if the capture has none of them in full. */
export function serverNameSentence(model: Model, group: readonly Pick<Connection, 'stream'>[]): Message | false {
  const names = group.flatMap(({ stream }) => serverNameOf(model, stream) ?? []);
  const hasUnnamed = group.some(({ stream }) => model.network.withoutServerName.has(stream));
  if (names.length === 0) return hasUnnamed && message`the ClientHello had no server name (SNI)`;
  const distinct = [...new Set(names)];
  const named = message`the ${say.plural(distinct.length, 'server name')} (SNI) ${say.list(distinct.map(say.serverName))}`;
  return hasUnnamed ? message`some ClientHellos had ${named}, and others had none` : message`the ClientHello had ${named}`;
}

export const SEND_SERVER_NAME = message`give the client a host name instead of an IP address as its bootstrap server, and check that its TLS library sends SNI`;
