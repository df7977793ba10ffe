import { type Message, message } from '../../../printed/message.ts';
import { groupAt } from '../../entities/groups.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { elapsed } from '../../instants.ts';
import { networkCauses } from '../network/shared/path-faults.ts';
import { aboutGroup, mostly, type Rejoin, rebalanced, rejoinLoops } from './shared/rejoins.ts';

export const groupUnsettled: Rule = {
  code: 'group-unsettled',
  docs: {
    what: 'A consumer drops out of its group and rejoins again and again. Each time the group rebalances, and uncommitted records are read again.',
    routineWhen: 'The consumer is meant to start and stop. A job that reads all there is and then stays away is not reported.',
    action:
      'If it exceeds max.poll.interval.ms, raise that or lower max.poll.records. If it restarts or its session expires, read its log.',
  },
  causedBy: ['clients-fenced', 'broker-unresponsive', ...networkCauses],
  *find(cluster) {
    for (const [group, all] of rejoinLoops(cluster)) {
      const loops = all.filter(({ isJob }) => !isJob);
      const { id, rebalances, latest } = group;
      if (loops[0] === undefined || rebalances === null) continue;
      const clients = loops.flatMap(({ rejoins }) => rejoins.map(({ after }) => after.origin.client));
      const who = say.listed(loops.map(({ rejoins }) => nameOf(rejoins)));
      const [during, since] = [elapsed(rebalances.first, rebalances.last), elapsed(rebalances.last, latest.last)];
      const settled = since > 2 * during ? message`; it has been stable for ${say.duration(since)} since` : '';
      const cause = message`${who} left and rejoined ${say.times(clients.length)}, ${why(loops[0].rejoins)}`;
      const keepsUp = loops.every(({ drains, rejoins }) => drains && !rejoins.some(({ isSameProcess }) => isSameProcess));
      yield {
        message: message`${rebalanced(id, rebalances)}: ${cause}${settled}`,
        ...rebalances,
        ...aboutGroup(group),
        harm: keepsUp ? null : { kind: 'blocked', clients: loops.length, millis: during, effect: rebalanced(id, rebalances) },
        subjects: [groupAt(cluster, id, group.latest.server), ...clients],
      };
    }
  },
};

function nameOf(loop: readonly Rejoin[]): Message {
  const { id, host } = (loop.at(-1) as Rejoin).after.origin.client;
  const isRenamed = loop.some(({ before }) => before.origin.client.id !== id);
  return isRenamed
    ? message`a consumer at ${say.host(host)} (last as ${say.clientId(id)})`
    : message`${say.clientId(id)} (${say.host(host)})`;
}

/** A running consumer leaves by itself when its application doesn't poll in time (`AbstractCoordinator.handlePollTimeoutExpiry`). */
function why(loop: readonly Rejoin[]): Message {
  const reason = loop.map(({ before }) => before.end?.reason).find(Boolean);
  const isRunning = mostly(loop, ({ isSameProcess }) => isSameProcess);
  if (reason && isRunning) return message`giving the reason ${say.quoted(reason)}`;
  if (mostly(loop, ({ before }) => before.end?.how === 'removed'))
    return message`removed by the coordinator, most likely for missing its session or rebalance timeout`;
  if (isRunning) return message`most likely because it exceeds max.poll.interval.ms`;
  return message`most likely because it keeps restarting${reason ? message` (${say.quoted(reason)})` : ''}`;
}
