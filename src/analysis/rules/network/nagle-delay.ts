import { sumOf } from '../../../base/collections.ts';
import { message } from '../../../contract/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { faultsOf } from '../../inference/network/path-faults.ts';
import { faultFields, fromAndTo, partiesOf } from './shared/fault-finding.ts';

export const nagleDelay: Rule = {
  code: 'nagle-delay',
  docs: {
    title: "Nagle's algorithm and delayed ACKs",
    what: "A sender held small writes back until its earlier data was acknowledged (Nagle's algorithm). The receiver delayed that ACK.",
    routineWhen: 'About 40 ms more for each request do not matter.',
    action: 'Set TCP_NODELAY in that client or proxy. In librdkafka, set socket.nagle.disable=true.',
  },
  *find(cluster) {
    for (const fault of faultsOf(cluster, 'nagle')) {
      const parties = partiesOf(cluster, fault);
      const fields = faultFields(cluster, fault, parties);
      const [sender, receiver] = fromAndTo(parties, fault.episodes[0]?.sender);
      const average = say.duration(sumOf(fault.episodes, ({ millis }) => millis) / fields.count);
      yield {
        ...fields,
        title: message`${sender.short} waited ${say.times(fields.count)} for a delayed ACK, ${average} on average`,
        text: [
          message`${sender.full} held small writes back ${say.times(fields.count)}, for ${average} on average`,
          message`these writes left only when a delayed ACK of ${receiver.full} arrived`,
          message`probably the sender has Nagle's algorithm on (no TCP_NODELAY)`,
        ],
      };
    }
  },
};
