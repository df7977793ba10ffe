import { groupBy } from '../../../base/collections.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { Outage } from '../../inference/brokers/outages/outage.ts';
import { outageAtStateChange } from '../../inference/brokers/outages/outages.ts';
import { MIN_ISR_KEY } from '../../inference/configs/min-isr-bounds.ts';
import type { OutOfSyncPeriod } from '../../inference/replication/isr.ts';
import { shortIsrs } from '../../inference/replication/short-isrs.ts';
import { CAPTURE_END } from '../../model/configs/configs.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../names/say.ts';

/** The periods in which a replica was out of sync, and the leader refused records because the ISR was below min.insync.replicas. */
export const underMinIsrPeriods = memoized((model) => new Set([...shortIsrs(model).values()].flat()));

const refusingPeriodsByOutage = memoized((model) =>
  groupBy(underMinIsrPeriods(model), ({ nodeId, state }) => outageAtStateChange(model, nodeId, state)),
);

export function underMinIsrPeriodsIn(model: Model, outage: Outage): readonly OutOfSyncPeriod[] {
  return refusingPeriodsByOutage(model).get(outage) ?? [];
}

/** Extends the advice about an out-of-sync broker: how the topics that refused records can accept them without that broker. */
export function withMinIsrAdvice(model: Model, brokerAdvice: Message, periods: readonly OutOfSyncPeriod[]): Message {
  const advice = minIsrAdvice(periods.filter((period) => !meetsLastMinIsr(model, period)));
  return advice === null ? brokerAdvice : message`${brokerAdvice}. ${advice}`;
}

/** Whether min.insync.replicas has been lowered to the size of this ISR by the end of the capture. */
function meetsLastMinIsr({ configs }: Model, { partition, state }: OutOfSyncPeriod): boolean {
  const minIsr = configs.undisputedValueAt({ type: TOPIC, name: partition.topic.name }, MIN_ISR_KEY, CAPTURE_END, state.server);
  return minIsr !== null && Number(minIsr.value) <= state.isr.length;
}

/** The advice is for the topics with the shortest ISR. If some replicas are still out of sync, only their topics are considered. */
function minIsrAdvice(allPeriods: readonly OutOfSyncPeriod[]): Message | null {
  const ongoingPeriods = allPeriods.filter((period) => period.rejoinedAt === null);
  const isOngoing = ongoingPeriods.length > 0;
  const periods = isOngoing ? ongoingPeriods : allPeriods;

  const [worstState] = periods.map(({ state }) => state).sort((one, other) => one.isr.length - other.isr.length);
  if (worstState === undefined) return null;

  const isrSize = worstState.isr.length;
  const topics = say.topics(periods.filter(({ state }) => state.isr.length === isrSize).map(({ partition }) => partition.topic));
  if (isrSize > 1)
    return message`If ${isrSize} copies of acknowledged records are enough, set min.insync.replicas=${isrSize} on ${topics}, so that writes succeed without that broker`;
  // No second replica was in sync. min.insync.replicas=1 risks losing records, so it is suggested only while the ISR is still short.
  if (isOngoing)
    return message`Only if one copy of acknowledged records is acceptable, set min.insync.replicas=1 on ${topics} until the broker is in sync`;
  if (worstState.replicas.length === 2)
    return message`Give ${topics} a third replica, so that min.insync.replicas is met while one broker is out`;
  return null;
}
