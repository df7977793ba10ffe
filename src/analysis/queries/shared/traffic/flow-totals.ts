import { PRODUCE } from '../../../../protocol/schema/api-keys.ts';
import { errorFacts } from '../../../../protocol/schema/error-table.ts';
import type { Flow } from '../../../entities/topics/topics.ts';
import { plus } from '../../../entities/traffic.ts';
import type { FlowRole } from '../../../model/traffic/traffic-events.ts';

// A flow is what one client wrote to one topic, or read from it.

/**
 * Whether a flow's counts are known. If no record batch was seen, a count of 0 is trusted only if the flow had a response, and none of its
 * `records` fields was `uncounted`, that is, malformed or missing from the capture.
 */
export function isCounted({ bytes, recordsRefused, uncounted, hasResponse }: Flow): boolean {
  return bytes > 0 || recordsRefused > 0 || (uncounted === 0 && hasResponse);
}

/** The sum over the flows of a role; null if none of them was counted. */
export function totalOfRole(flows: readonly Flow[], role: FlowRole, member: 'records' | 'bytes' | 'recordsRefused'): number | null {
  let sum: number | null = null;
  for (const flow of flows) {
    if (flow.role === role && isCounted(flow)) sum = plus(sum, flow[member]);
  }
  return sum;
}

/**
 * Whether some of a flow's `recordsRefused` may have been written after all. A retry is not recognised if the producer merged batches,
 * began a new epoch, or sent it to a broker outside the capture.
 */
export function mayOvercountRefusals({ recordsRefused, errors }: Flow): boolean {
  return recordsRefused > 0 && [...(errors?.keys() ?? [])].some((code) => errorFacts(PRODUCE, code).kind === 'retriable');
}
