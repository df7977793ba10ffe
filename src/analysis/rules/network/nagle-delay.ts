import { sumOf } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { faultsOf } from './shared/path-faults.ts';
import { describeFault } from './shared/path-words.ts';

export const nagleDelay: Rule = {
  code: 'nagle-delay',
  docs: {
    what: "A sender held small writes back until its earlier data was acknowledged (Nagle's algorithm), and the receiver delayed that ACK.",
    routineWhen: 'Some 40 ms more for each request do not matter.',
    action: 'Set TCP_NODELAY in that client or proxy: socket.nagle.disable=true in librdkafka.',
  },
  *find(cluster) {
    for (const fault of faultsOf(cluster, 'nagle')) {
      const { clients, servers, members } = describeFault(cluster, fault);
      const [sender, receiver] = fault.episodes[0]?.sender === 'client' ? [clients, servers] : [servers, clients];
      const each = say.duration(sumOf(fault.episodes, ({ millis }) => millis) / members.count);
      const held = message`${sender} held data back ${say.times(members.count)}, for ${each} on average`;
      yield {
        ...members,
        message: message`${held}, until a delayed ACK of ${receiver} came: Nagle's algorithm is on (no TCP_NODELAY), most likely`,
      };
    }
  },
};
