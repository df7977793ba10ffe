import { decidingConfigs } from '../../../../protocol/schema/deciding-configs.ts';
import { FIRST_GENERATION } from '../../../inference/groups/join-phase.ts';
import type { RebalanceWait } from '../../../inference/groups/rebalance-waits.ts';
import type { Model } from '../../../model/model.ts';

/** `group.initial.rebalance.delay.ms` */
export const INITIAL_DELAY_KEY = decidingConfigs.firstRebalanceDelayed[0];

/** Whether the initial delay of a new group can account for a wait. It can if the capture doesn't show that config. */
export function mayBeInitialDelay({ configs }: Model, { rebalance: { generation, server, first }, millis }: RebalanceWait): boolean {
  if (generation !== FIRST_GENERATION) return false;

  const broker = configs.ofBrokerAt(server);
  const config = broker ? configs.valueAt(broker, INITIAL_DELAY_KEY, first, server) : null;
  const delayMillis = Number(config?.value ?? Number.POSITIVE_INFINITY);
  // The coordinator waits for another whole delay if a member joined during the last one.
  return millis <= 2 * delayMillis;
}
