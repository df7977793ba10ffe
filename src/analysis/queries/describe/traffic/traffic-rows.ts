import { groupBy, type NonEmpty, unique } from '../../../../base/collections.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import type { ClientTopicTraffic } from '../../../entities/topics/topics.ts';
import { codecsText, sumOfTraffic } from '../../../entities/traffic.ts';
import { type ActivitySubject, blindSpotOf } from '../../../inference/capture/blind-spots.ts';
import * as say from '../../../names/say.ts';
import { type ClientService, serviceCell } from '../../../names/services.ts';
import { oncePerCapture } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { clientIdCell, clientNames, hostsCell, namesOnOwnPage } from '../../shared/tables/cells.ts';
import { isInReport } from '../../shared/tables/section-style.ts';
import { type Column, prefixedWith, topicColumn } from '../../shared/tables/table-column.ts';
import { trafficByService } from '../../traffic/service-traffic.ts';
import { emptySection } from '../empty-sections.ts';

// What the tables of writes and reads have in common. A "service" is one application, and its "instances" are the clients that run it.

/** The writes and reads of a page. */
export interface TrafficView {
  readonly traffic: readonly ClientTopicTraffic[];
  /**
   * What the page is about, which its tables needn't name. Two kinds of page have several clients:
   * - `clients` lists them one by one.
   * - `services` sums them by application, because many applications share the page's client id.
   */
  readonly about: 'topic' | 'group' | 'client' | 'clients' | 'services';
  /** The page's topics or group. A section without traffic uses them to say whether the capture may hide their traffic. */
  readonly subject?: ActivitySubject;
}

/** Where {@link sumsByService} allows sums, a topic with more clients than this gets a row for each service instead of each client. */
const MAX_INSTANCE_ROWS = 3;

/** A row of a table: the traffic of one client, or the sum of a service's `instances`. */
export interface TrafficTableRow extends ClientTopicTraffic {
  readonly instances: NonEmpty<ClientTopicTraffic>;
  /** The name of the service, in a row that is a sum. */
  readonly service?: Message;
}

export function trafficRows(facts: ScopeFacts, traffic: readonly ClientTopicTraffic[], view: TrafficView): TrafficTableRow[] {
  if (!sumsByService(facts, view, traffic.length)) return traffic.map(singleClientRow);

  return [...groupBy(traffic, ({ topic }) => topic).values()].flatMap((topicTraffic) => {
    const services = trafficByService(facts.model, topicTraffic, MAX_INSTANCE_ROWS);
    const hasTooFewClients = services === null;
    if (hasTooFewClients) return topicTraffic.map(singleClientRow);
    return services.map((service) => serviceRow(facts, view, service));
  });
}

function sumsByService({ isFull, style }: ScopeFacts, { about }: TrafficView, clientCount: number): boolean {
  if (about === 'topic') return clientCount > style.maxRows;
  if (about === 'services') return !isFull;
  // The page of a group or of one service is about its instances, so it has a row for each.
  return false;
}

function singleClientRow(clientTraffic: ClientTopicTraffic): TrafficTableRow {
  return { ...clientTraffic, instances: [clientTraffic] };
}

function serviceRow({ model }: ScopeFacts, { about }: TrafficView, service: ClientService<ClientTopicTraffic>): TrafficTableRow {
  const sum = sumOfTraffic(service.items);
  // The title of a client's page has the id, so the hosts are enough there.
  const label = about === 'topic' ? serviceCell(model, service, sum.topic.name, sum.group?.id) : hostsCell(service.clients);
  return { ...sum, instances: service.items, service: label };
}

type NameColumn = Column<ClientTopicTraffic & Pick<TrafficTableRow, 'service'>>;

/** The columns for the client and the topic, without the one that the page is about. */
export function nameColumns({ traffic, about }: TrafficView): NameColumn[] {
  const clients = traffic.map(({ request }) => request.client);
  const nameOf = about === 'clients' || about === 'services' ? namesOnOwnPage(clients) : clientNames(clients);
  const client: NameColumn = {
    heading: 'client',
    of: (row) => row.service ?? nameOf(row.request.client),
    isName: true,
    titleNoteIfAllEqual: prefixedWith('client'),
  };
  const topic = topicColumn((each: ClientTopicTraffic) => each.topic);

  switch (about) {
    case 'topic':
      return [client];
    case 'group':
      return [client, topic];
    case 'client':
      return [topic];
    case 'clients':
    case 'services':
      return [topic, client];
  }
}

/** Like {@link nameColumns}, but a topic's page has each client's host beside it, unless all have the same host. */
export function nameAndHostColumns(view: TrafficView, rows: readonly TrafficTableRow[]): Column<TrafficTableRow>[] {
  const isHostInNote = commonHostNote(view, rows) !== undefined;
  const needsHosts = view.about === 'topic' && !hasServiceRows(rows) && !isHostInNote;
  if (!needsHosts) return nameColumns(view);

  return [
    { heading: 'client', of: ({ request }) => clientIdCell(request.client.id), titleNoteIfAllEqual: prefixedWith('client') },
    { heading: 'host', of: ({ request }) => say.host(request.client.host) },
  ];
}

export function commonHostNote({ about }: TrafficView, rows: readonly TrafficTableRow[]): Message | undefined {
  if (about !== 'topic') return undefined;

  const traffic = rows.flatMap(({ instances }) => instances);
  const hosts = unique(traffic, ({ request }) => request.client.host);
  return hosts.length === 1 ? message`on ${say.hosts(hosts)}` : undefined;
}

export function hostsHint({ style }: ScopeFacts, { about }: TrafficView, rows: readonly TrafficTableRow[]): Message | null {
  if (isInReport(style)) return null;
  return about === 'topic' && hasServiceRows(rows) ? literal('To see the host of each client, run describe with --full') : null;
}

function hasServiceRows(rows: readonly TrafficTableRow[]): boolean {
  return rows.some(({ service }) => service !== undefined);
}

export const compressionColumn: Column<ClientTopicTraffic> = {
  heading: 'compression',
  of({ codecs }) {
    const text = codecsText(codecs);
    return text === null ? null : literal(text);
  },
  omitIfNarrow: true,
  titleNoteIfAllEqual: prefixedWith('compression'),
};

const trafficOfUnnamedTopics = oncePerCapture(({ traffic }) => traffic.filter(({ topic }) => topic.isUnnamed));

/**
 * The section for a page that has no reads, or no writes. Newer requests identify a topic only by its id. If the id of the page's topic is
 * unknown, the traffic of any id without a known name may belong to this topic, so the section names the clients of that traffic.
 */
export function sectionWithoutTraffic(
  facts: ScopeFacts,
  title: string,
  noun: 'reads' | 'writes',
  { about, subject = {} }: TrafficView,
): Section {
  const blindSpot = blindSpotOf(facts.model, noun, subject);
  const isTopicIdUnknown = about === 'topic' && subject.topics?.[0]?.id === null;
  const mayBeUsedById = isTopicIdUnknown && blindSpot === 'topic-id';
  if (!mayBeUsedById) return emptySection(title, noun, blindSpot);

  const role = noun === 'reads' ? 'consumer' : 'producer';
  const traffic = trafficOfUnnamedTopics(facts).filter((each) => each.role === role);
  if (traffic.length === 0) return emptySection(title, noun, blindSpot);

  const clients = say.clientOrCount(traffic.map(({ request }) => request.client));
  return { title, note: message`unknown: the ${noun} of ${clients} have only a topic id` };
}
