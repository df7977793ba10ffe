// A service is one application, and its instances are the clients that run it, such as `cart-1` and `cart-2`.

import { groupByFields, sumOf } from '../../../base/collections.ts';
import type { Flow } from '../../entities/topics/topics.ts';
import { soleGroupOfFlow } from '../../inference/consumers/consumer-groups.ts';
import type { Model } from '../../model/model.ts';
import { byServiceInTopic, type ClientService, shouldGroupByService } from '../../names/services.ts';
import { largestFirst } from '../shared/largest-first.ts';

/** An instance is dominant if it wrote this share of its service's records. */
const DOMINANT_SHARE = 0.8;
/** With fewer records or instances, one instance may have that share by chance. */
const MIN_RECORDS = 20;
const MIN_INSTANCES = 3;

/**
 * Groups the flows of one topic and role by service, the largest first. A flow is one client's traffic in the topic. Returns null if
 * grouping isn't worth it for a list with room for `maxRows`.
 */
export function flowsByService(model: Model, flows: readonly Flow[], maxRows: number): ClientService<Flow>[] | null {
  if (!shouldGroupByService(model, flows.length, maxRows)) return null;

  const servicesOf = (instances: readonly Flow[]) => byServiceInTopic(model, instances, ({ request }) => request.client);
  const services = servicesOf(flows).flatMap((service) => {
    const groups = groupSimilarInstances(model, service);
    // If the instances differ, each set of similar ones is listed as a service of its own.
    return groups.length === 1 ? [service] : groups.flatMap(servicesOf);
  });
  return largestFirst(services, ({ items }) => sumOf(items, ({ bytes }) => bytes));
}

/** Keeps instances apart that differ in their errors, group or settings, or by writing nearly everything. */
function groupSimilarInstances(model: Model, { items: flows }: ClientService<Flow>): Flow[][] {
  const totalRecords = sumOf(flows, ({ records }) => records);
  const mayHaveDominantWriter = flows[0].role === 'producer' && flows.length >= MIN_INSTANCES && totalRecords >= MIN_RECORDS;
  // The principal of a connection that began before the capture is unknown. That alone must not set an instance apart.
  const hasSeveralPrincipals = new Set(flows.flatMap(({ principal }) => principal ?? [])).size > 1;

  return groupByFields(flows, (flow) => ({
    isDominant: mayHaveDominantWriter && flow.records >= DOMINANT_SHARE * totalRecords,
    errorCodes: [...(flow.errors?.keys() ?? [])].sort(),
    hasRefusals: flow.recordsRefused > 0,
    group: soleGroupOfFlow(model, flow)?.serial,
    acks: flow.acks,
    principal: hasSeveralPrincipals ? flow.principal : null,
  }));
}
