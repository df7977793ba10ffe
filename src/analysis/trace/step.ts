import type { StepRow } from '../../contract/step-row.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { ExchangePhrases } from '../../wording/exchanges/description.ts';
import type { Transfer } from '../../wording/exchanges/transfer.ts';
import type { Aborts } from './aborts.ts';
import { stateApis } from './api-classes.ts';
import type { StepTiming } from './step-timing.ts';

// An entry is one exchange or connection event, and a step is one line of `trace`. A step absorbs a client's similar entries until another
// entry ends it. For example, 500 Fetches are one step, but after a JoinGroup the next Fetch begins a new one.

/**
 * How disruptive an entry is to the other steps of its client:
 *
 * - `minor`, such as an error, ends steps of queries. So a ListOffsets after an error gets a new line.
 * - `major`, such as a JoinGroup, also ends steps of steady work, such as fetches.
 * - `total`, such as a reconnect, ends all steps, even those of the setup.
 */
export const Disruption = { none: 0, minor: 1, major: 2, total: 3 } as const;
export type Disruption = (typeof Disruption)[keyof typeof Disruption];

/** How an entry is merged into steps: which steps it ends, and which events end its own step. */
export interface MergeRule {
  readonly kind: StepRow['kind'];
  /** The disruption that such an entry causes. Any but `none` also ends the non-disruptive steps of the entry's own API. */
  readonly disruption: Disruption;
  /** The weakest disruption that ends a step of such entries. */
  readonly endedBy: Disruption;
  /**
   * Normally, an entry that recurs in a loop gets a new step in each of the first few rounds, and again after a long quiet time. If this is
   * set, neither applies.
   */
  readonly repeatsRoutinely?: boolean;
}

export const mergeRules = {
  /** Preparation, such as ApiVersions or FindCoordinator. */
  setup: { kind: 'setup', disruption: Disruption.none, endedBy: Disruption.total },
  /** Housekeeping, such as a refresh of metadata. */
  background: { kind: 'routine', disruption: Disruption.none, endedBy: Disruption.total },
  /** Steady work: writes, fetches, commits and heartbeats. */
  run: { kind: 'routine', disruption: Disruption.none, endedBy: Disruption.major },
  /** A query, such as ListOffsets or DescribeConfigs. */
  lookup: { kind: 'routine', disruption: Disruption.none, endedBy: Disruption.minor },
  /** An exchange that was slow, throttled or otherwise unusual. */
  anomaly: { kind: 'change', disruption: Disruption.minor, endedBy: Disruption.major },
  /** A Fetch that got the previous response's records again. */
  refetch: { kind: 'change', disruption: Disruption.minor, endedBy: Disruption.major, repeatsRoutinely: true },
  error: { kind: 'error', disruption: Disruption.minor, endedBy: Disruption.major },
  /** A request that changes state, such as JoinGroup. */
  change: { kind: 'change', disruption: Disruption.major, endedBy: Disruption.minor },
  connect: { kind: 'connection', disruption: Disruption.none, endedBy: Disruption.total },
  close: { kind: 'connection', disruption: Disruption.total, endedBy: Disruption.minor },
  /** The routine close of a connection that had only admin requests. */
  adminClose: { kind: 'setup', disruption: Disruption.total, endedBy: Disruption.minor },
  reconnect: { kind: 'change', disruption: Disruption.total, endedBy: Disruption.minor },
  /** A fault of TCP or TLS. */
  fault: { kind: 'error', disruption: Disruption.none, endedBy: Disruption.total },
} as const satisfies Record<string, MergeRule>;

/** An event that is not a decoded exchange, such as a TCP connect, a close, a stall or a TLS alert. */
export interface ConnectionEvent {
  /**
   * The text for `count` such events, given the notes of all of them. For reconnects, `restarts` is how often the client had restarted.
   * `hasForeignResets` says that a firewall or proxy reset connections of the client's host.
   */
  text(count: number, facts: { readonly notes: readonly string[]; readonly restarts: number; readonly hasForeignResets: boolean }): string;
  readonly notes: readonly string[];
  /** For the close of a connection that a group member may have used: its stream number. */
  readonly memberStream?: number;
  /** The client opened a connection on which it sent requests. */
  readonly isOpening?: boolean;
  /** The text states how long the connection stalled. */
  readonly isStall?: boolean;
}

/** An exchange or an event, before merging. */
export interface TraceEntry {
  /** Entries are merged only if they have the same API and the same key. */
  readonly key: string;
  readonly mergeRule: MergeRule;
  readonly first: PacketPosition;
  readonly last: PacketPosition;
  readonly client: string;
  readonly server: string;
  readonly apiKey: number | null;
  readonly errorCode: number;
  readonly latencyMillis: number | null;
  /** The exchange would be routine, except that its response was slow. */
  readonly isLate: boolean;
  /** The capture ended before the response was complete. */
  readonly isPending: boolean;
  /** The request was still waiting when the capture ended, and its response should have arrived by then. */
  readonly isOverdue: boolean;
  /** Text on any other anomaly, such as a response out of order; usually empty. */
  readonly remark: string;
  readonly aborts?: Aborts;
  /** The records or offsets of a Produce, Fetch, commit or acknowledgement; null for other APIs. */
  readonly transfer: Transfer | null;
  /** Null for a transfer that succeeded. */
  readonly description: ExchangePhrases | null;
  readonly connectionEvent: ConnectionEvent | null;
}

export interface TraceStep {
  /** The step's first entry. Its `transfer` accumulates the transfers of all entries. */
  readonly entry: TraceEntry;
  first: PacketPosition;
  last: PacketPosition;
  count: number;
  maxLatencyMillis: number | null;
  readonly servers: Set<string>;
  /** The last description of each distinct request. */
  readonly descriptions: Map<string, ExchangePhrases>;
  readonly notes: Set<string>;
  /** Whether the same request got different responses. */
  hasVaried: boolean;
  /** Whether the step continues past events that would have ended it, because those events repeat in a loop. */
  isRecurring: boolean;
  /** The pause that ended the previous step; null if there was none. */
  readonly pauseMillis: number | null;
  /** The longest gap between two entries of this step. */
  longestGapMillis: number;
  /** The end of the latest exchange that carried records. */
  lastRecordsAt: PacketPosition | null;
  aborts: Aborts | null;
  /** Null until the step has a second exchange. */
  timing: StepTiming | null;
  /** For closes: the {@link ConnectionEvent.memberStream} of each. */
  memberStreams: number[] | null;
  /** For reconnects: how many of them followed a restart of the client. */
  restarts: number;
  /** The connection was closed after a request of this step had waited long for its response. */
  wasAbandoned: boolean;
}

export function isSuccessfulTransfer({ transfer, description }: TraceEntry): boolean {
  return transfer !== null && description === null;
}

/** Whether the entry is a successful lookup whose response stays the same until the cluster's state changes. */
export function reportsState(entry: TraceEntry): entry is TraceEntry & { description: ExchangePhrases } {
  const { apiKey, description } = entry;
  return apiKey !== null && description !== null && !description.isBad && stateApis.has(apiKey);
}

export function connectionEventEntry(
  key: string,
  mergeRule: MergeRule,
  { client, server, first, last }: Pick<TraceEntry, 'client' | 'server' | 'first' | 'last'>,
  connectionEvent: ConnectionEvent,
): TraceEntry {
  return {
    key,
    mergeRule,
    first,
    last,
    client,
    server,
    apiKey: null,
    errorCode: 0,
    latencyMillis: null,
    isLate: false,
    remark: '',
    isPending: false,
    isOverdue: false,
    transfer: null,
    description: null,
    connectionEvent,
  };
}
