import { type Message, message } from '../../../wording/message.ts';
import { serverNameOf } from '../../entities/brokers/servers.ts';
import type { CapturedConnection } from '../../entities/connections/connections.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';

/** Says which server names the ClientHellos of these connections had. Null if the capture has none of them in full. */
export function serverNameSentence(model: Model, group: readonly Pick<CapturedConnection, 'stream'>[]): Message | null {
  const names = [...new Set(group.flatMap(({ stream }) => serverNameOf(model, stream) ?? []))];
  const hasUnnamed = group.some(({ stream }) => model.network.withoutServerName.has(stream));
  if (names.length === 0) return hasUnnamed ? message`the ClientHello had no server name (SNI)` : null;

  const theNames = message`the ${say.plural(names.length, 'server name')} (SNI) ${say.list(names.map(say.serverName))}`;
  return hasUnnamed ? message`some ClientHellos had ${theNames}, and others had none` : message`the ClientHello had ${theNames}`;
}

export const SEND_SERVER_NAME = message`give the client a host name instead of an IP address as its bootstrap server, and check that its TLS library sends SNI`;
