import type { Filter } from '../../filters/filter.ts';
import type { PacketPosition, PacketTime } from '../../pipeline/capture/packet.ts';
import type { Resource } from '../../protocol/decode/resources.ts';
import { BROKER, GROUP, TOPIC } from '../../protocol/schema/enums.ts';
import { elapsed } from '../instants.ts';
import type { Owned, Priority } from '../model/bounded.ts';
import type { Origin } from '../model/clients.ts';
import { type CaptureState, Cluster } from '../model/cluster.ts';
import { Traffic } from '../model/traffic.ts';
import { Matches } from './matches.ts';
import { resourceOf } from './names.ts';

/** Nearly all exchanges take less. */
export const QUICK_MILLIS = 100;

/** Something that happened on the network and is no exchange. What it doesn't say can't exclude it. */
interface Occurrence {
  readonly client?: string;
  readonly server?: string;
  readonly first?: PacketTime | null;
  readonly last?: PacketTime | null;
}

/**
 * What a filter chooses of a model that has seen everything, as Wireshark dissects every packet whatever its display filter.
 * Sums can't be filtered afterwards, so the chosen exchanges are counted a second time, in {@link Scope.filteredCounts}. Without a filter these are the model.
 */
export class Scope {
  readonly filter: Filter | null;
  /** The filter without resources and keys. Those choose rows: one exchange has many, and the name of a topic id may come later. */
  readonly exchanges: Filter | null;
  /** The source of all facts. */
  readonly cluster = new Cluster();
  readonly filteredCounts: {
    /** Requests and errors of the exchanges that {@link filter} matches. */
    readonly requests: Cluster;
    /** Records and bytes of those that {@link exchanges} matches. */
    readonly volumes: Cluster;
    /** Watermarks and committed offsets of all exchanges before `--until`. */
    readonly offsets: Cluster;
  };
  readonly matches = new Matches(this.cluster.limits);
  /** When the request of a response began, unless it was quick: `--since` compares the times of requests. */
  readonly slowRequests = new WeakMap<PacketTime, PacketTime>();
  /** The first packet that has a time, from which `+30s` counts. */
  start: PacketPosition | null = null;
  /** How many the filter left out when findings were last chosen. */
  hiddenProblems = 0;

  constructor(filter: Filter | null) {
    this.filter = filter;
    this.exchanges = filter?.withoutRows() ?? null;
    const counts = (isNeeded: boolean) => (isNeeded ? emptyCounts(this.cluster) : this.cluster);
    this.filteredCounts = {
      requests: counts(filter !== null),
      volumes: counts(this.exchanges !== null),
      offsets: counts(filter?.options.until !== undefined),
    };
    if (filter !== null) this.cluster.limits.priorityOf = (item) => this.#priorityOf(item);
  }

  /** The filtered counts, and last the model. */
  get models(): Cluster[] {
    return [...Object.values(this.filteredCounts).filter((counts) => counts !== this.cluster), this.cluster];
  }

  /** The chosen part of the capture's time; nulls where there is none. */
  get span(): Pick<CaptureState, 'start' | 'end'> {
    const { capture } = this.cluster;
    const { since = null, until = null } = this.filter?.window?.bounds(this.start) ?? {};
    const start = elapsed(capture.start, since) > 0 ? since : capture.start;
    const end = elapsed(until, capture.end) > 0 ? until : capture.end;
    return elapsed(start, end) >= 0 ? { start, end } : { start: null, end: null };
  }

  /** No packet, exchange or name matched. To be asked after the queries, which match names too. */
  get matchesNothing(): boolean {
    const { filter, exchanges, matches, cluster } = this;
    if (filter === null) return false;
    if (filter.window !== null && this.span.start === null) return true;
    if (filter.isNetworkOnly && cluster.connections.watched.facts().some((each) => this.hasOccurrence(each))) return false;
    return (exchanges !== null && matches.servers.size === 0) || filter.misses.some(({ hasMatched }) => !hasMatched);
  }

  /** Whether a position in the model is of a chosen exchange. */
  hasPacket(at: PacketTime): boolean {
    return this.exchanges === null || this.matches.packets.has(at);
  }

  /** The same for a row without a resource of its own: its exchange must name one that was chosen. */
  hasExchange(at: PacketTime): boolean {
    return this.filter?.choosesRows ? this.matches.namingPackets.has(at) : this.hasPacket(at);
  }

  hasRequest({ first, endpoint, server }: Origin): boolean {
    return this.hasPacket(first) || (this.matches.twins.has(`${endpoint} ${server}`) && this.overlaps(first));
  }

  hasOccurrence({ client, server, first = null, last = first }: Occurrence): boolean {
    if (client !== undefined && this.filter?.head.client?.(client) === false) return false;
    return (server === undefined || this.filter?.head.server?.(server) !== false) && this.overlaps(first, last);
  }

  /** Whether some of a span lies in the chosen time. A missing time is an open end. */
  overlaps(first: PacketTime | null, last = first): boolean {
    return this.filter?.window?.overlaps(first, last, this.start) ?? true;
  }

  /** A topic may be given by its name or its id. */
  hasResource({ type, name }: Resource): boolean {
    if (!this.filter?.topics) return true;
    if (type !== TOPIC) return this.filter.resource(type, name);
    const { topics } = this.cluster;
    const known = topics.name(name);
    return this.#isUnnamed(name)
      ? this.filter.topics.has(null, name)
      : this.filter.topics.has(known, known === name ? topics.id(name) : name);
  }

  hasKey(key: string): boolean {
    return this.filter?.key(key) ?? true;
  }

  hasConfig({ resource, key }: { readonly resource: Resource; readonly key: string }): boolean {
    return this.hasKey(key) && this.hasResource(resource);
  }

  #isUnnamed(topic: string): boolean {
    return this.cluster.traffic.isId(topic) && this.cluster.topics.name(topic) === topic;
  }

  #priorityOf({ origin, topic, group, resource }: Owned): Priority {
    const isOfChosen = origin ? this.hasPacket(origin.first) : this.exchanges === null;
    const priority = isOfChosen ? 'chosen' : 'context';
    if (!this.filter?.topics) return origin ? priority : 'context';
    const named: Resource[] = [];
    if (typeof topic === 'string') named.push({ type: TOPIC, name: topic });
    if (typeof group === 'string') named.push({ type: GROUP, name: group });
    if (resource) named.push(resourceOf(resource));
    // Brokers' configs are the defaults of the chosen ones, and a group's lag needs the topics that it reads.
    const isNeeded = ({ type, name }: Resource) => type === BROKER || (this.filter?.asksFor(GROUP) && this.matches.topics.has(name));
    if (named.some((each) => this.hasResource(each) || isNeeded(each))) return priority;
    const mayBeNeeded =
      typeof topic === 'string' && (this.filter.asksFor(GROUP) || this.filter.topics.mayBeId(this.cluster.topics.name(topic)));
    return named.length === 0 || mayBeNeeded ? 'context' : 'unrelated';
  }
}

/** An empty model that shares the names and the transactions of the whole one. */
function emptyCounts({ limits, directory, brokers, clients, servers, topics, transactions }: Cluster): Cluster {
  const counts = new Cluster();
  counts.limits.priorityOf = (item) => limits.priorityOf(item);
  return Object.assign(counts, { directory, brokers, clients, servers, topics, transactions, traffic: new Traffic(counts.limits, topics) });
}
