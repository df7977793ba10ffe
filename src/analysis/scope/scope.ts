// This folder applies the user's filter after the model is built, so the handlers and rules that build and analyse the model can ignore it.
// A finding is selected by its time and by the names in its `about` (`chosen-findings.ts`), and its `evidence` is turned into a command
// that shows it (`suggestion.ts`). `read/matcher.ts` records which exchanges match, and counts them a second time. When a store of the
// model is full, it drops the entries that match the filter last (`model/bounded.ts`).

import type { Filter } from '../../filters/filter.ts';
import type { PacketPosition, PacketTime } from '../../pipeline/capture/packet.ts';
import type { Resource } from '../../protocol/decode/resources.ts';
import { BROKER, GROUP, TOPIC } from '../../protocol/schema/enums.ts';
import { elapsed, isKnownBefore } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { Message } from '../../wording/message.ts';
import { type CountingStores, emptyCounts } from '../model/counts.ts';
import type { Coordinator } from '../model/details/details.ts';
import { type CaptureState, Model, maxShiftMillis } from '../model/model.ts';
import type { PrioritizedEntry, Priority } from '../model/store-limits.ts';
import { Matches } from './matches.ts';
import { missingGroupHints } from './missing-group.ts';
import { resourceOf } from './names.ts';

/** A network event that is not an exchange, such as a connection. A missing member matches any filter. */
interface NetworkEvent {
  readonly client?: string;
  readonly server?: string;
  readonly first?: PacketTime | null;
  readonly last?: PacketTime | null;
}

/**
 * Whether the filter asks specifically for clients with this id, or may later prove to. False without a filter, which favours no client.
 */
export function selectsClientId(filter: Filter | null, id: string | null): boolean {
  if (filter === null) return false;
  if (filter.head.clientId) return filter.head.clientId(id);

  // The group or the user of a client is not known at its first request, so a filter for one of those may select any id.
  return filter.asksFor(GROUP) || filter.options.principal !== undefined;
}

/**
 * The part of the model that a filter selects. The model is built from all exchanges, just as Wireshark dissects every packet regardless of
 * its display filter. Sums can't be filtered afterwards, so the matching exchanges are counted a second time, in
 * {@link Scope.filteredCounts}. Without a filter, those are the model's own counts.
 */
export class Scope {
  readonly filter: Filter | null;
  /**
   * The filter without its resource and config options. Those select rows instead of exchanges, because one exchange can name many
   * resources, and the name of a topic id may be learned later.
   */
  readonly exchangeFilter: Filter | null;
  /** The unfiltered model, which is the source of all facts. */
  readonly model: Model;
  readonly filteredCounts: {
    /** Requests and errors of the exchanges that {@link filter} matches. */
    readonly requests: CountingStores;
    /** Records and bytes of the exchanges that {@link exchangeFilter} matches. */
    readonly volumes: CountingStores;
    /** Watermarks and committed offsets of all exchanges before `--until`. */
    readonly offsets: CountingStores;
  };
  readonly matches: Matches;
  /** The first packet that has a timestamp. Offsets such as `+30s` count from it. */
  start: PacketPosition | null = null;

  /** `builtModel` is the model of another scope, to be queried without that scope's filter. */
  constructor(filter: Filter | null, builtModel?: Model) {
    this.model = builtModel ?? new Model();
    this.matches = new Matches(this.model.limits, this.model.brokers);
    this.filter = filter;
    this.exchangeFilter = filter?.withoutResourceAndConfigOptions() ?? null;
    this.filteredCounts = {
      requests: filter === null ? this.model : emptyCounts(this.model),
      volumes: this.exchangeFilter === null ? this.model : emptyCounts(this.model),
      offsets: filter?.options.until === undefined ? this.model : emptyCounts(this.model),
    };
    if (builtModel) return;

    if (filter !== null) this.model.limits.priorityOf = (item) => this.#priorityOf(item);
    this.model.clients.isSelected = (id) => selectsClientId(filter, id);
    this.model.topics.isInWindow = (at) => this.isBeforeWindowEnd(at);
  }

  /** How many entries of each kind were dropped at a limit, by the model or else by a filtered count. */
  get dropped(): ReadonlyMap<string, number> {
    return new Map([...Object.values(this.filteredCounts), this.model].flatMap(({ limits }) => [...limits.dropped]));
  }

  /** The part of the capture's time that `--since` and `--until` select; both are null if that part is empty or unknown. */
  get span(): Pick<CaptureState, 'start' | 'end'> {
    const { capture } = this.model;
    const { since = null, until = null } = this.filter?.window?.bounds(this.start) ?? {};
    const start = isKnownBefore(capture.start, since) ? since : capture.start;
    const end = isKnownBefore(until, capture.end) ? until : capture.end;
    if (elapsed(start, end) >= 0) return { start, end };

    // The window begins after the capture's end, but it may still select packets. If one file's clock is 2 s ahead of the others, its last
    // packet at 62 s is aligned to 60 s. `--since` tests the time in the file, so a window from 61 s on includes that packet.
    const startsWithinClockShift = end === capture.end && elapsed(end, start) <= maxShiftMillis(capture);
    return startsWithinClockShift ? { start: end, end } : { start: null, end: null };
  }

  /**
   * Whether the filter matched no packet, exchange or name. Read this only after the command's rows are built: each option for names
   * remembers whether it has ever matched, and some names are first tested for those rows.
   */
  get matchesNothing(): boolean {
    const { filter, exchangeFilter, matches, model } = this;
    if (filter === null) return false;
    if (filter.window !== null && this.span.start === null) return true;
    if (filter.isNetworkOnly && model.connections.watched.facts().some((each) => this.selectsNetworkEvent(each))) return false;

    // Each matching exchange adds its server to `matches`.
    const matchesNoExchange = exchangeFilter !== null && matches.servers.size === 0;
    const hasUnmatchedOption = filter.misses.some(({ hasMatched }) => !hasMatched);
    return matchesNoExchange || hasUnmatchedOption;
  }

  /** Why the filter's group may be missing. This is a method so that the CLI can call it without importing the analysis at startup. */
  missingGroupHints(reportedCoordinators: readonly Coordinator[] = []): Message[] {
    return missingGroupHints(this.model, reportedCoordinators);
  }

  /** Whether a packet position from the model belongs to a matching exchange. */
  selectsPacket(at: PacketTime): boolean {
    return this.exchangeFilter === null || this.matches.packets.has(at);
  }

  /** Like {@link selectsPacket}, for a row without a resource of its own: the exchange must also name a resource that matches the filter. */
  selectsPacketAndItsResource(at: PacketTime): boolean {
    return this.filter?.hasResourceOrConfigOptions ? this.matches.namingPackets.has(at) : this.selectsPacket(at);
  }

  /** A request also matches if its connection was captured a second time after NAT, and the filter matches that copy. */
  selectsRequest({ sentAt, endpoint, server }: RequestInfo): boolean {
    return this.selectsPacket(sentAt) || (this.matches.duplicateConnections.has(`${endpoint} ${server}`) && this.isInWindow(sentAt));
  }

  selectsNetworkEvent({ client, server, first = null, last = first }: NetworkEvent): boolean {
    if (client !== undefined && this.filter?.head.client?.(client) === false) return false;
    if (server !== undefined && this.filter?.head.server?.(server) === false) return false;
    return this.overlapsWindow(first, last);
  }

  /** Whether a time span overlaps the selected time window. A null time is an open end. */
  overlapsWindow(first: PacketTime | null, last: PacketTime | null): boolean {
    return this.filter?.window?.overlaps(first, last, this.start) ?? true;
  }

  /** Whether `--since` and `--until` select a time. An unknown time is selected. */
  isInWindow(at: PacketTime | null): boolean {
    return this.overlapsWindow(at, at);
  }

  /** Whether a time is before `--until`, regardless of `--since`. */
  isBeforeWindowEnd(at: PacketTime | null): boolean {
    const openEnd = null;
    return this.overlapsWindow(at, openEnd);
  }

  /** A topic may be given by its name or its id. */
  selectsResource({ type, name }: Resource): boolean {
    // `filter.topics` is set by `--group` and `--resource` too, so without it no resource is excluded.
    if (!this.filter?.topics) return true;
    if (type !== TOPIC) return this.filter.resource(type, name);
    if (this.model.isUnnamedTopic(name)) return this.filter.topics.has(null, name);

    const topicName = this.model.topics.name(name);
    const isGivenByName = topicName === name;
    const topicId = isGivenByName ? this.model.topics.id(name) : name;
    return this.filter.topics.has(topicName, topicId);
  }

  selectsKey(key: string): boolean {
    return this.filter?.key(key) ?? true;
  }

  selectsConfig({ resource, key }: { readonly resource: Resource; readonly key: string }): boolean {
    return this.selectsKey(key) && this.selectsResource(resource);
  }

  /**
   * How much an entry is worth keeping when its store in the model is full.
   *
   * - `chosen`: it matches the filter, and is dropped last.
   * - `context`: it may matter to the result, so the user is told if it is dropped.
   * - `unrelated`: it is about other resources, and is dropped silently.
   */
  #priorityOf(entry: PrioritizedEntry): Priority {
    const { request, topic } = entry;
    const matchesExchange = request ? this.selectsPacket(request.sentAt) : this.exchangeFilter === null;
    // `filter.topics` is null unless the filter selects resources of some type.
    if (!this.filter?.topics) return request && matchesExchange ? 'chosen' : 'context';

    const resources = resourcesOf(entry);
    if (resources.length === 0) return 'context';
    if (resources.some((resource) => this.#needsResource(resource))) return matchesExchange ? 'chosen' : 'context';
    if (typeof topic !== 'string') return 'unrelated';

    // The selected group may yet read this topic, or a topic id may yet turn out to have a selected name.
    const mayMatchLater = this.filter.asksFor(GROUP) || this.filter.topics.mayBeId(this.model.topics.name(topic));
    return mayMatchLater ? 'context' : 'unrelated';
  }

  #needsResource(resource: Resource): boolean {
    // Broker configs are the defaults of the selected resources.
    if (this.selectsResource(resource) || resource.type === BROKER) return true;
    // A group's lag needs the topics that the group reads.
    return this.filter?.asksFor(GROUP) === true && this.matches.topics.has(resource.name);
  }
}

function resourcesOf({ topic, group, resource }: PrioritizedEntry): Resource[] {
  const resources: Resource[] = [];
  if (typeof topic === 'string') resources.push({ type: TOPIC, name: topic });
  if (typeof group === 'string') resources.push({ type: GROUP, name: group });
  if (resource) resources.push(resourceOf(resource));
  return resources;
}
