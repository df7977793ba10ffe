import { groupBy } from '../../../base/collections.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { OutOfSyncPeriod } from '../../inference/brokers/isr.ts';
import { type Outage, outageBehind } from '../../inference/brokers/outages.ts';
import { shortIsrs } from '../../inference/requests/short-isrs.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../wording/say.ts';

/** The periods in which a leader refused records for its short ISR. */
export const refusingPeriods = memoized((model) => new Set([...shortIsrs(model).values()].flat()));

const refusingPeriodsByOutage = memoized((model) =>
  groupBy(refusingPeriods(model), ({ nodeId, state }) => outageBehind(model, nodeId, state)),
);

export function refusingPeriodsIn(model: Model, outage: Outage): readonly OutOfSyncPeriod[] {
  return refusingPeriodsByOutage(model).get(outage) ?? [];
}

/** Adds to the advice about a broker how the topics that refused records in these periods can accept them without it. */
export function withMinIsrAdvice(aboutBroker: Message, refusing: readonly OutOfSyncPeriod[]): Message {
  const ongoing = refusing.filter(({ back }) => back === null);
  const periods = ongoing.length > 0 ? ongoing : refusing;
  const [shortest] = periods.map(({ state }) => state).sort((one, other) => one.isr.length - other.isr.length);
  if (shortest === undefined) return aboutBroker;
  const inSync = shortest.isr.length;
  const topics = say.topics(periods.filter(({ state }) => state.isr.length === inSync).map(({ partition }) => partition.topic));
  if (inSync > 1)
    return message`${aboutBroker}. If ${inSync} copies of acknowledged records are enough, set min.insync.replicas=${inSync} on ${topics}, so that writes succeed without that broker`;
  if (ongoing.length > 0)
    return message`${aboutBroker}. Only if one copy of acknowledged records is acceptable, set min.insync.replicas=1 on ${topics} until the broker is in sync`;
  if (shortest.replicas.length !== 2) return aboutBroker;
  return message`${aboutBroker}. Give ${topics} a third replica, so that min.insync.replicas is met while one broker is out`;
}
