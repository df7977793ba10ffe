// The users of a topic are the groups and services that write or read it, and a service is all the clients of one application.

import { groupBy, type NonEmpty, sumOf } from '../../../base/collections.ts';
import { isGenericId } from '../../../wording/service-name.ts';
import type { ClientTopicTraffic } from '../../entities/topics/topics.ts';
import type { ConsumedPartition } from '../../inference/consumers/group-partitions.ts';
import { byServiceInTopic, type ClientService, serviceCell } from '../../names/services.ts';
import type { Candidate, ReportContext } from './context.ts';
import type { SubjectLabel } from './labels.ts';

/** What one client wrote to a topic or read from it, or one partition of a group. */
export type TrafficItem = ClientTopicTraffic | ConsumedPartition;

/** One line of a chart or a table, with the items that it sums up. Its weight is their number of records. */
export interface TrafficLine extends Candidate {
  readonly items: Readonly<NonEmpty<TrafficItem>>;
}

/** Divides items among lines: {@link perTopic} or {@link perUser}. */
export type Split = (context: ReportContext, items: readonly TrafficItem[]) => TrafficLine[];

/** A line for each topic. */
export function perTopic(context: ReportContext, items: readonly TrafficItem[]): TrafficLine[] {
  const itemsByTopic = groupBy(items, ({ topic }) => topic);
  return Array.from(itemsByTopic, ([topic, topicItems]) => lineOf(context.topicLabel(topic), topicItems));
}

/** A line for each group, and for each service whose group isn't known. */
export function perUser(context: ReportContext, items: readonly TrafficItem[]): TrafficLine[] {
  const lines: TrafficLine[] = [];
  for (const [group, groupItems] of groupBy(items, (item) => item.group)) {
    if (group !== null) lines.push(lineOf(context.groupLabel(group), groupItems));
  }

  const trafficWithoutGroup = items.filter(isTraffic).filter(({ group }) => group === null);
  const services = byServiceInTopic(context.model, trafficWithoutGroup, ({ request }) => request.client);
  for (const service of services) lines.push(lineOf(serviceLabel(context, service, services), service.items));
  return lines;
}

/** Avoids a spread: there is one line for each topic, and V8 is slow to create and to sort objects that begin with a spread. */
function lineOf({ name, subject }: SubjectLabel, items: TrafficLine['items']): TrafficLine {
  return { name, subject, weight: sumOf(items, (item) => (isTraffic(item) ? item.records : 0)), items };
}

/**
 * A service links to the page of its largest client. A service with a single client is also named by that client's id, unless the id is a
 * generic one, such as a library's default, that another service has too.
 */
function serviceLabel(
  context: ReportContext,
  service: ClientService<ClientTopicTraffic>,
  services: readonly ClientService<ClientTopicTraffic>[],
): SubjectLabel {
  const { id } = service.clients[0];
  const label = context.label('client', id);
  const isIdAmbiguous = isGenericId(id) && services.some((other) => other !== service && other.clients[0].id === id);
  if (service.clients.length === 1 && !isIdAmbiguous) return label;

  return { ...label, name: context.text(serviceCell(context.model, service)) };
}

export function isTraffic(item: TrafficItem): item is ClientTopicTraffic {
  return 'role' in item;
}
