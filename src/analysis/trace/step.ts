import type { StepRow } from '../../contract/step-row.ts';
import type { Description } from '../../phrases/description.ts';
import type { Transfer } from '../../phrases/transfer.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Aborts } from './aborts.ts';
import type { Membership } from './memberships.ts';
import type { Pace } from './pace.ts';

/** How far an event reaches into a client's other activity. Each ends what the ones before it end. */
export const Reach = { none: 0, lookups: 1, runs: 2, session: 3 } as const;
export type Reach = (typeof Reach)[keyof typeof Reach];

/** How steps of one sort fold. */
export interface Folding {
  readonly kind: StepRow['kind'];
  /** Anything but `none` also ends the steps of its own API. */
  readonly ends: Reach;
  readonly endedBy: Reach;
  /** Its returns are no news. */
  readonly isHabit?: boolean;
}

export const foldings = {
  setup: { kind: 'setup', ends: Reach.none, endedBy: Reach.session },
  background: { kind: 'routine', ends: Reach.none, endedBy: Reach.session },
  run: { kind: 'routine', ends: Reach.none, endedBy: Reach.runs },
  lookup: { kind: 'routine', ends: Reach.none, endedBy: Reach.lookups },
  anomaly: { kind: 'change', ends: Reach.lookups, endedBy: Reach.runs },
  refetch: { kind: 'change', ends: Reach.lookups, endedBy: Reach.runs, isHabit: true },
  error: { kind: 'error', ends: Reach.lookups, endedBy: Reach.runs },
  change: { kind: 'change', ends: Reach.runs, endedBy: Reach.lookups },
  connect: { kind: 'connection', ends: Reach.none, endedBy: Reach.session },
  close: { kind: 'connection', ends: Reach.session, endedBy: Reach.lookups },
  adminClose: { kind: 'setup', ends: Reach.session, endedBy: Reach.lookups },
  return: { kind: 'change', ends: Reach.session, endedBy: Reach.lookups },
  fault: { kind: 'error', ends: Reach.none, endedBy: Reach.session },
} as const satisfies Record<string, Folding>;

/** An event of TCP or TLS. */
export interface ConnectionEvent {
  /** The text for so many of them, with the notes of all. */
  text(count: number, notes: readonly string[], hasForeignResets: boolean): string;
  readonly notes: readonly string[];
  /** Of a close by the client: the group member that used the connection. */
  readonly member?: Membership | null;
}

/** An exchange or an event, before folding. */
export interface Entry {
  /** Only entries of one API with the same key fold. */
  readonly key: string;
  readonly folding: Folding;
  readonly first: PacketPosition;
  readonly last: PacketPosition;
  readonly client: string;
  readonly server: string;
  readonly apiKey: number | null;
  readonly errorCode: number;
  readonly latencyMillis: number | null;
  /** Routine but for its latency. */
  readonly isLate: boolean;
  /** The capture ended before its response did. */
  readonly isPending: boolean;
  /** What else is odd about it. */
  readonly remark: string;
  readonly aborts?: Aborts;
  readonly transfer: Transfer | null;
  /** Null for a transfer that succeeded. */
  readonly description: Description | null;
  readonly happening: ConnectionEvent | null;
}

export interface Step {
  /** Its transfer is the sum of all. */
  readonly entry: Entry;
  first: PacketPosition;
  last: PacketPosition;
  count: number;
  maxLatencyMillis: number | null;
  readonly servers: Set<string>;
  /** The last description of each distinct request. */
  readonly descriptions: Map<string, Description>;
  readonly notes: Set<string>;
  /** Responses to one request differed. */
  hasVaried: boolean;
  /** It goes on past events that would have ended it, because they come in a loop. */
  isRecurring: boolean;
  /** The pause that ended the run before it, and the longest inside it. */
  readonly pauseMillis: number;
  longestGapMillis: number;
  lastRecords: PacketPosition | null;
  aborts: Aborts | null;
  /** From its second exchange on. */
  pace: Pace | null;
  /** Of closes: the group members that used the connections, and when each was closed. */
  members: Map<Membership, PacketPosition> | null;
}

export function happeningEntry(
  key: string,
  folding: Folding,
  { client, server, first, last }: Pick<Entry, 'client' | 'server' | 'first' | 'last'>,
  happening: ConnectionEvent,
): Entry {
  return {
    key,
    folding,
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
    transfer: null,
    description: null,
    happening,
  };
}
