import { groupBy, sumOf } from '../../base/collections.ts';
import type { Flow } from '../entities/topics.ts';
import type { Model } from '../model/model.ts';
import { byServiceInTopic, isWorthFolding, type Service } from '../wording/services.ts';

/** An instance is named if it wrote this share of its service's records, which must be enough to rule out chance. */
const DOMINANT_SHARE = 0.8;
const MIN_RECORDS = 20;
const MIN_INSTANCES = 3;

/**
 * Folds flows of one topic and role into services, the largest first, if that is worth it for a list with room for `most`. Instances that
 * differ from the others, in their errors, group or settings or by writing nearly everything, are kept apart.
 */
export function flowsByService(model: Model, flows: readonly Flow[], most: number): Service<Flow>[] | null {
  const clientOf = ({ request }: Flow) => request.client;
  if (!isWorthFolding(model, flows.length, most)) return null;
  const services = byServiceInTopic(model, flows, clientOf).flatMap((service) => {
    const { items } = service;
    const records = sumOf(items, (flow) => flow.records);
    const canDominate = items[0].role === 'producer' && items.length >= MIN_INSTANCES && records >= MIN_RECORDS;
    // The principal of a connection that began before the capture is unknown.
    const hasSeveralPrincipals = new Set(items.flatMap(({ principal }) => principal ?? [])).size > 1;
    const isDominant = (flow: Flow) => canDominate && flow.records >= DOMINANT_SHARE * records;
    const alike = groupBy(items, (flow) => `${isDominant(flow)} ${outcomeOf(flow)} ${hasSeveralPrincipals && flow.principal}`);
    return alike.size === 1 ? service : [...alike.values()].flatMap((same) => byServiceInTopic(model, same, clientOf));
  });
  const bytesOf = ({ items }: Service<Flow>) => sumOf(items, ({ bytes }) => bytes);
  return services.sort((one, other) => bytesOf(other) - bytesOf(one));
}

function outcomeOf({ errors, recordsRefused, group, acks }: Flow): string {
  return `${[...(errors?.keys() ?? [])].sort()} ${recordsRefused > 0} ${group?.serial} ${acks}`;
}
