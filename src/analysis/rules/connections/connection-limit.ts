import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { clientsOn, serverName } from '../network/shared/path-words.ts';
import { perServer } from './shared/per-server.ts';
import { shortConnections } from './shared/short-connections.ts';

export const connectionLimit: Rule = {
  code: 'connection-limit',
  docs: {
    what: "A server closed a host's new connections without sending a byte, while it served that host's older ones.",
    routineWhen: 'Never.',
    action:
      "The broker's log names the limit: max.connections.per.ip, its overrides, or a connection_creation_rate quota. Before you " +
      'raise it, look for a client that leaks connections.',
  },
  find(cluster) {
    return perServer(shortConnections(cluster, 'rejected').flat(), (_, group) => {
      const closed = message`closed ${say.counted(group.length, 'new connection')} of ${clientsOn(cluster, group).names} without a byte`;
      const why = 'a connection limit (max.connections.per.ip), most likely';
      return {
        message: message`${serverName(cluster, group[0].server)} ${closed}, while it kept older ones from there open: ${why}`,
      };
    });
  },
};
