// This folder applies the user's filter after the model is built, so the handlers and rules that build and analyse the model can ignore it.
// A finding is selected by its time and by the names in its `about` (`chosen-findings.ts`), and its `evidence` is turned into a command
// that shows it (`suggestion.ts`). `read/matcher.ts` records which exchanges match, and counts them a second time. When a store of the
// model is full, it drops the entries that match the filter last (`model/memory/bounded.ts`).

import type { Filter } from '../../filters/filter.ts';
import type { PacketPosition, PacketTime } from '../../pipeline/capture/packet.ts';
import type { Resource } from '../../protocol/decode/resources.ts';
import { GROUP, TOPIC } from '../../protocol/schema/enums.ts';
import { elapsed, isKnownBefore } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { Message } from '../../wording/message.ts';
import { type CountingStores, emptyCounts } from '../model/counts.ts';
import type { Coordinator } from '../model/details/details.ts';
import { type CaptureState, Model, maxShiftMillis } from '../model/model.ts';
import { priorityOf } from './entry-priority.ts';
import { Matches } from './matches.ts';
import { missingGroupHints } from './missing-group.ts';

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
    if (builtModel === undefined) this.#tellModelWhatToKeep();
  }

  #tellModelWhatToKeep(): void {
    const { filter } = this;
    if (filter !== null) this.model.limits.priorityOf = (entry) => priorityOf(entry, this);
    this.model.clients.isSelected = (id) => selectsClientId(filter, id);
    this.model.topics.isBeforeWindowEnd = (at) => this.isBeforeWindowEnd(at);
  }

  /** Whether `--topic`, `--group` or `--resource` was given. Each of them sets `filter.topics`. */
  get hasResourceOptions(): boolean {
    return Boolean(this.filter?.topics);
  }

  /** How many entries of each kind were dropped at a limit. The model's number replaces that of a filtered count. */
  get dropped(): ReadonlyMap<string, number> {
    const droppedByFilteredCounts = Object.values(this.filteredCounts).flatMap(({ limits }) => [...limits.dropped]);
    return new Map([...droppedByFilteredCounts, ...this.model.limits.dropped]);
  }

  /** The part of the capture's time that `--since` and `--until` select; both are null if that part is empty or unknown. */
  get span(): Pick<CaptureState, 'start' | 'end'> {
    const { capture } = this.model;
    const { since = null, until = null } = this.filter?.window?.bounds(this.start) ?? {};
    const start = isKnownBefore(capture.start, since) ? since : capture.start;
    const end = isKnownBefore(until, capture.end) ? until : capture.end;
    const overlapsCapture = elapsed(start, end) >= 0;
    if (overlapsCapture) return { start, end };

    // A window just after `capture.end` can still select packets: `--since` tests their original times, whereas `capture.end` may have
    // been shifted back to align the files' clocks.
    const startsJustAfterCapture = end === capture.end && elapsed(capture.end, start) <= maxShiftMillis(capture);
    return startsJustAfterCapture ? { start: capture.end, end: capture.end } : { start: null, end: null };
  }

  /**
   * Whether the filter matched no packet, exchange or name. Read this only after the command's rows are built: each option for names
   * remembers whether it has ever matched, and some names are first tested for those rows.
   */
  get matchesNothing(): boolean {
    const { filter, exchangeFilter, matches, model } = this;
    if (filter === null) return false;

    const isWindowOutsideCapture = filter.window !== null && this.span.start === null;
    if (isWindowOutsideCapture) return true;

    // A filter of only addresses and times can also match a connection that has no exchange.
    const matchesConnection =
      filter.isNetworkOnly && model.connections.watched.facts().some((connection) => this.selectsNetworkEvent(connection));
    if (matchesConnection) return false;

    // Each matching exchange adds its server to `matches`.
    const matchesNoExchange = exchangeFilter !== null && matches.servers.size === 0;
    const nameOptions = filter.misses;
    const hasUnmatchedOption = nameOptions.some(({ hasMatched }) => !hasMatched);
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

  /** Whether a time span lies wholly within the selected time window. */
  isSpanInWindow(first: PacketTime | null, last: PacketTime | null): boolean {
    const openStart = null;
    const beginsAtOrAfterSince = this.overlapsWindow(openStart, first);
    return beginsAtOrAfterSince && this.isBeforeWindowEnd(last);
  }

  /** Whether a time is before `--until`, regardless of `--since`. */
  isBeforeWindowEnd(at: PacketTime | null): boolean {
    const openEnd = null;
    return this.overlapsWindow(at, openEnd);
  }

  /** A topic may be given by its name or its id. */
  selectsResource({ type, name: nameOrId }: Resource): boolean {
    const { filter, model } = this;
    // Without `--topic`, `--group` and `--resource`, every resource is selected.
    if (!filter?.topics) return true;
    if (type !== TOPIC) return filter.resource(type, nameOrId);
    if (model.isUnnamedTopic(nameOrId)) return filter.topics.has(/* name */ null, nameOrId);

    const name = model.topics.name(nameOrId);
    const id = nameOrId === name ? model.topics.id(name) : nameOrId;
    return filter.topics.has(name, id);
  }

  selectsKey(key: string): boolean {
    return this.filter?.key(key) ?? true;
  }

  selectsConfig({ resource, key }: { readonly resource: Resource; readonly key: string }): boolean {
    return this.selectsKey(key) && this.selectsResource(resource);
  }
}
