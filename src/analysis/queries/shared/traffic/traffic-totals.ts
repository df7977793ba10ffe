import { PRODUCE } from '../../../../protocol/schema/api-keys.ts';
import { errorFacts } from '../../../../protocol/schema/error-table.ts';
import type { ClientTopicTraffic } from '../../../entities/topics/topics.ts';
import { plus } from '../../../entities/traffic.ts';
import type { TrafficRole } from '../../../model/traffic/traffic-events.ts';

/**
 * Whether the counts are known. If no record batch was seen, a count of 0 is trusted only if there was a response, and none of the
 * `records` fields was `uncounted`, that is, malformed or missing from the capture.
 */
export function isCounted({ bytes, recordsRefused, uncounted, hasResponse }: ClientTopicTraffic): boolean {
  return bytes > 0 || recordsRefused > 0 || (uncounted === 0 && hasResponse);
}

/** The sum over the clients of a role; null if none of them was counted. */
export function totalOfRole(
  traffic: readonly ClientTopicTraffic[],
  role: TrafficRole,
  member: 'records' | 'bytes' | 'recordsRefused',
): number | null {
  let sum: number | null = null;
  for (const clientTraffic of traffic) {
    if (clientTraffic.role === role && isCounted(clientTraffic)) sum = plus(sum, clientTraffic[member]);
  }
  return sum;
}

/**
 * Whether some of the `recordsRefused` may have been written after all. A retry is not recognised if the producer merged batches, began a
 * new epoch, or sent it to a broker outside the capture.
 */
export function mayOvercountRefusals({ recordsRefused, errors }: ClientTopicTraffic): boolean {
  return recordsRefused > 0 && [...(errors?.keys() ?? [])].some((code) => errorFacts(PRODUCE, code).kind === 'retriable');
}
