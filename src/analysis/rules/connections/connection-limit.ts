import { decidingConfigs } from '../../../protocol/schema/deciding-configs.ts';
import { message } from '../../../wording/message.ts';
import type { Rule } from '../../findings/rule.ts';
import { shortConnections } from '../../inference/connections/short-connections.ts';
import * as say from '../../names/say.ts';
import { perServer } from '../../wording/connections/per-server.ts';
import { serverNameSentence } from '../../wording/connections/server-names.ts';

export const connectionLimit: Rule = {
  code: 'connection-limit',
  docs: {
    title: 'Connection limit reached',
    what: "A server closed a host's new connections without sending any data, while it kept that host's older connections open.",
    causes: [
      'The host reached max.connections.per.ip, or its entry in max.connections.per.ip.overrides.',
      'The host exceeded a connection_creation_rate quota.',
    ],
    routineWhen: 'Never.',
    action: "The broker's log names the limit. Before you raise it, look for a client that leaks connections.",
  },
  find: (model) =>
    perServer(model, shortConnections(model, 'rejected').flat(), ({ server, briefServer, clients, briefHosts }, group) => ({
      title: message`${briefServer} immediately closed ${say.connections(group, 'new connection')} from ${briefHosts}`,
      text: [
        message`${server} closed ${say.connections(group, 'new connection')} from ${clients} without sending any data`,
        message`it kept older connections from the same address open`,
        serverNameSentence(model, group),
      ],
      probableCause: message`the client's address reached a connection limit (max.connections.per.ip)`,
      action: message`look for a client on ${briefHosts} that leaks connections. If all are needed, raise the limit for that address in max.connections.per.ip.overrides; the broker's log confirms which limit was reached`,
      showValuesOf: decidingConfigs.connectionLimit,
    })),
};
