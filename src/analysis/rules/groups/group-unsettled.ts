import { type Message, message } from '../../../contract/message.ts';
import type { Rule, Sentences } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { endOf, type Loop, mostly, type Rejoin, rejoinLoops } from '../../inference/groups/rejoins.ts';
import { networkCauses } from '../../inference/network/path-faults.ts';
import { elapsed, spanOf } from '../../instants.ts';
import type { Client } from '../../model/clients.ts';
import { groupFields, rebalanced } from './shared/group-findings.ts';

export const groupUnsettled: Rule = {
  code: 'group-unsettled',
  docs: {
    title: 'Rebalance loop',
    what: 'A consumer drops out of its group and rejoins, again and again. Each time the group rebalances, and uncommitted records are read again.',
    routineWhen: 'The consumer is meant to start and stop. A job that reads all available records and then stays away is not reported.',
    action:
      'If the consumer exceeds max.poll.interval.ms, raise that limit or lower max.poll.records. If it restarts or its session expires, read its log.',
  },
  causedBy: ['clients-fenced', 'broker-unresponsive', ...networkCauses],
  *find(cluster) {
    for (const [membership, all] of rejoinLoops(cluster)) {
      const { group, rebalances, latest } = membership;
      const loops = all.filter(({ isJob }) => !isJob);
      if (loops[0] === undefined || rebalances === null) continue;
      const rejoins = loops.flatMap((loop) => loop.rejoins);
      const clients = rejoins.map(({ after }) => after.origin.client);
      const millis = elapsed(rebalances.first, rebalances.last);
      const stableMillis = elapsed(rebalances.last, latest.last);
      const effect = rebalanced(group, rebalances);
      const since = spanOf([rebalances.first, ...rejoins.map(({ before }) => endOf(before).first)]).first;
      yield {
        title: message`${effect} as ${loops.length === 1 ? 'a consumer' : 'consumers'} kept rejoining`,
        text: [
          message`${whoRejoins(loops)} left and rejoined ${say.times(rejoins.length)}`,
          effect,
          ...causeOf(loops[0].rejoins),
          stableMillis > 2 * millis && message`the group has been stable for ${say.duration(stableMillis)} since then`,
        ],
        about: { groups: [group], clients },
        ...rebalances,
        ...groupFields(membership, since === rebalances.first ? null : since),
        harm: loops.every(keepsUp) ? null : { kind: 'blocked', clients: loops.length, millis, effect },
        subjects: [group, ...clients],
      };
    }
  },
};

/** Whether the consumer restarts each time, and each new process commits all available records. */
function keepsUp({ commitsAllRecords, rejoins }: Loop): boolean {
  return commitsAllRecords === true && !rejoins.some(({ isSameProcess }) => isSameProcess);
}

function latestClient({ rejoins }: Loop): Client {
  return (rejoins.at(-1) as Rejoin).after.origin.client;
}

function whoRejoins(loops: readonly Loop[]): Message {
  const [loop, ...others] = loops;
  if (loop === undefined || others.length > 0)
    return message`${say.counted(loops.length, 'consumer')} (${say.clients(loops.map(latestClient))})`;
  const { id, host } = latestClient(loop);
  const isRenamed = loop.rejoins.some(({ before }) => before.origin.client.id !== id);
  return isRenamed ? message`a consumer on ${say.host(host)}, last seen as client ${say.clientId(id)},` : say.clientOnHost({ id, host });
}

/**
 * Sentences on why a consumer keeps rejoining. A running consumer leaves by itself if its application doesn't poll in time
 * (`AbstractCoordinator.handlePollTimeoutExpiry`).
 */
function causeOf(rejoins: readonly Rejoin[]): Sentences {
  const stated = rejoins.map(({ before }) => before.end?.reason).find(Boolean);
  const isRunning = mostly(rejoins, ({ isSameProcess }) => isSameProcess);
  if (stated && isRunning) return [message`the consumer gave the reason ${say.quoted(stated)}`];
  if (mostly(rejoins, ({ before }) => before.end?.how === 'removed'))
    return [message`the consumer was removed by the coordinator, probably because it missed its session timeout or rebalance timeout`];
  if (isRunning) return [message`the consumer probably exceeds max.poll.interval.ms`];
  return [message`the consumer probably keeps restarting`, stated ? message`when leaving, it gave the reason ${say.quoted(stated)}` : null];
}
