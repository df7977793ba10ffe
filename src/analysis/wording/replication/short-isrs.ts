import { type Message, message } from '../../../wording/message.ts';
import type { OutOfSyncPeriod } from '../../inference/replication/isr.ts';
import * as say from '../../names/say.ts';

/** `partition 0 of topic "a" had only 1 of 2 replicas in sync`, for the partitions with the shortest ISR; null without any. */
export function shortIsrSentence(periods: readonly OutOfSyncPeriod[]): Message | null {
  const [shortest] = periods.map(({ state }) => state).sort((one, other) => one.isr.length - other.isr.length);
  if (shortest === undefined) return null;

  const { isr, replicas } = shortest;
  const worstPeriods = periods.filter(({ state }) => state.isr.length === isr.length && state.replicas.length === replicas.length);
  // AlterPartition doesn't list the replicas.
  const inSync =
    replicas.length === 0 ? say.pluralize(isr.length, 'replica') : message`${isr.length} of ${say.pluralize(replicas.length, 'replica')}`;
  return message`${say.partitions(worstPeriods.map(({ partition }) => partition))} had only ${inSync} in sync`;
}
