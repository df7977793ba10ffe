import type { Count } from './scalars.ts';

/** One direction of a network path. */
export interface PathDirectionMembers {
  /** TCP payload, each byte once. */
  readonly bytes: Count;
  /** Segments with data, as on the wire, retransmissions included; null without TCP headers, and in extracts. */
  readonly segments: Count | null;
  /** Segments that the network lost: a lower bound. Null where the capture has no ACKs to tell. */
  readonly lost: Count | null;
  /** How often the receiver closed its window. */
  readonly zeroWindows: Count | null;
  /** Bytes in equal parts of the chosen time. */
  readonly bytesOverTime: readonly Count[] | null;
}

/** The network between a client host and a server, from TCP and IP headers. Counts are of the whole capture. */
export interface PathRow {
  readonly type: 'path';
  /** An address without a port. */
  readonly client: string;
  readonly server: string;
  /** Null where Kafka can't be read. */
  readonly clientIds: readonly string[] | null;
  readonly connections: Count;
  /** Connections with a reset. */
  readonly resets: Count;
  /** The least round trip, both sides of the capture point together. */
  readonly rttMs: number | null;
  /** The least MTU that routers reported by ICMP, in either direction; absent where none did. */
  readonly pathMtu?: Count;
  readonly toServer: PathDirectionMembers;
  readonly toClient: PathDirectionMembers;
  /** What findings say of it. */
  readonly faults: readonly PathFaultKind[];
}

/** What went wrong on a network path. `unacknowledged`: data was not acknowledged, and the capture leaves several causes or none. */
export type PathFaultKind =
  | 'cut'
  | 'mtu'
  | 'idle-drop'
  | 'accept-queue'
  | 'unacknowledged'
  | 'idle-reset'
  | 'reset'
  | 'client-window'
  | 'server-window'
  | 'loss'
  | 'window'
  | 'nagle';

/** The faults in which data was not acknowledged for seconds. */
export const unacknowledgedKinds: readonly PathFaultKind[] = ['cut', 'mtu', 'idle-drop', 'accept-queue', 'unacknowledged'];

export const faultNames: Record<PathFaultKind, string> = {
  cut: 'cut',
  mtu: 'MTU',
  'idle-drop': 'idle drop',
  'accept-queue': 'accept queue',
  unacknowledged: 'no ACK',
  'idle-reset': 'idle reset',
  reset: 'reset',
  'client-window': 'zero window',
  'server-window': 'zero window',
  loss: 'loss',
  window: 'buffer',
  nagle: 'Nagle',
};
