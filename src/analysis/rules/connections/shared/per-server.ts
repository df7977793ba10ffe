import { hostOf } from '../../../../printed/address.ts';
import { grouped, type NonEmpty } from '../../../../printed/grouped.ts';
import type { Message } from '../../../../printed/message.ts';
import type { Connection } from '../../../entities/connections.ts';
import type { Finding } from '../../../findings/rule.ts';
import * as say from '../../../findings/say.ts';
import { elapsed, spanOf } from '../../../instants.ts';

/** The connections of one server in a sentence. */
export interface ConnectionWords {
  readonly server: Message;
  readonly clients: Message;
  /** `3 connections` */
  readonly some: Message;
}

/** One finding for each server that has such connections. They count as failed unless `describe` says otherwise. */
export function perServer(
  connections: readonly Connection[],
  describe: (words: ConnectionWords, group: NonEmpty<Connection>) => Pick<Finding, 'message'> & Partial<Finding>,
): Finding[] {
  return grouped(connections, ({ server }) => server).map((group) => {
    const [{ client, server }] = group;
    const clients = say.listed(group.map((each) => say.host(each.client)));
    const span = spanOf(group.map(({ first }) => first));
    return {
      count: group.length,
      ...span,
      client,
      server,
      see: ['trace', '--server', server.address, '--client', hostOf(client)],
      harm: { kind: 'blocked', clients: new Set(group.map((each) => hostOf(each.client))).size, millis: elapsed(span.first, span.last) },
      ...describe({ server: say.server(server), clients, some: say.counted(group.length, 'connection') }, group),
    };
  });
}
