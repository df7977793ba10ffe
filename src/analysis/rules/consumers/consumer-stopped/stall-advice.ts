import { KAFKA_COMMANDS } from '../../../../protocol/schema/kafka-commands.ts';
import type { Client } from '../../../../request/request-info.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { abandonedFetchOf, clientOfStall } from '../../../inference/consumers/stalls/abandoned-fetches.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { clientSetting } from '../../../wording/client-settings.ts';
import type { CommitStall } from './combined-stalls.ts';

export function stallAdvice(model: Model, stall: CommitStall): Message {
  const { state, isFetching } = stall;
  const client = stalledClient(stall);
  const who = client ? say.clientOnHost(client) : message`the consumer that had these partitions`;
  if (client && abandonedFetchOf(model, stall))
    return message`in ${who}, lower ${clientSetting(model, [client], 'fetch.max.wait.ms')} to well below the request timeout`;

  switch (state) {
    case 'resumed':
      return message`look in the log of ${who} for what it waited for at that time`;
    case 'left':
    case 'silent':
      return message`unless ${who} was stopped on purpose, look in its log for why it stopped, and start it again`;
    case 'overtaken':
      // The consumer committed much newer records of its other partitions.
      return message`look in ${who} for a pause() without a resume(), or for a worker thread that hangs`;
    case 'stuck':
    case 'present':
      if (!client)
        return message`check with ${KAFKA_COMMANDS.describeGroup} that the group has members. If so, take a thread dump of them; otherwise start the application`;
      return isFetching
        ? message`check that ${who} still processes and commits the records that it fetches: read its log, or take a thread dump`
        : message`take a thread dump of ${who} to see where it waits. If it hangs, restart it; it then reads the uncommitted records again`;
  }
}

/** After a past stall, the partition may belong to a healthy member that took over. */
function stalledClient(stall: CommitStall): Client | undefined {
  const { pause } = stall;
  if (pause === null) return clientOfStall(stall);

  // Without an earlier commit, the capture doesn't show whether the member that ended the stall had the partition throughout.
  return pause.before.lastCommit?.client;
}
