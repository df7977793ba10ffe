// A service is one application, and its instances are the clients that run it, such as `cart-1` and `cart-2`.

import { groupByFields, sumOf } from '../../../base/collections.ts';
import type { ClientTopicTraffic } from '../../entities/topics/topics.ts';
import { soleGroupOfTraffic } from '../../inference/consumers/consumer-groups.ts';
import type { Model } from '../../model/model.ts';
import { byServiceInTopic, type ClientService, shouldGroupByService } from '../../names/services.ts';
import { largestFirst } from '../shared/largest-first.ts';

/** An instance is dominant if it wrote this share of its service's records. */
const DOMINANT_SHARE = 0.8;
/** With fewer records or instances, one instance may have that share by chance. */
const MIN_RECORDS = 20;
const MIN_INSTANCES = 3;

/**
 * Groups the traffic of one topic and role by service, the largest first. Returns null if grouping isn't worth it for a list with room for
 * `maxRows`.
 */
export function trafficByService(
  model: Model,
  traffic: readonly ClientTopicTraffic[],
  maxRows: number,
): ClientService<ClientTopicTraffic>[] | null {
  if (!shouldGroupByService(model, traffic.length, maxRows)) return null;

  const servicesOf = (instances: readonly ClientTopicTraffic[]) => byServiceInTopic(model, instances, ({ request }) => request.client);
  const services = servicesOf(traffic).flatMap((service) => {
    const groups = groupSimilarInstances(model, service);
    // If the instances differ, each set of similar ones is listed as a service of its own.
    return groups.length === 1 ? [service] : groups.flatMap(servicesOf);
  });
  return largestFirst(services, ({ items }) => sumOf(items, ({ bytes }) => bytes));
}

/** Keeps instances apart that differ in their errors, group or settings, or by writing nearly everything. */
function groupSimilarInstances(model: Model, { items: traffic }: ClientService<ClientTopicTraffic>): ClientTopicTraffic[][] {
  const totalRecords = sumOf(traffic, ({ records }) => records);
  const mayHaveDominantWriter = traffic[0].role === 'producer' && traffic.length >= MIN_INSTANCES && totalRecords >= MIN_RECORDS;
  // The principal of a connection that began before the capture is unknown. That alone must not set an instance apart.
  const hasSeveralPrincipals = new Set(traffic.flatMap(({ principal }) => principal ?? [])).size > 1;

  return groupByFields(traffic, (each) => ({
    isDominant: mayHaveDominantWriter && each.records >= DOMINANT_SHARE * totalRecords,
    errorCodes: [...(each.errors?.keys() ?? [])].sort(),
    hasRefusals: each.recordsRefused > 0,
    group: soleGroupOfTraffic(model, each)?.serial,
    acks: each.acks,
    principal: hasSeveralPrincipals ? each.principal : null,
  }));
}
