import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { CapturedConnection } from '../entities/connections/connections.ts';
import { connectionEventEntry, type MergeRule, type TraceEntry } from './step.ts';

/** An event of TCP or TLS in `trace`, before it is merged with similar ones. */
export interface NetworkEntry extends TraceEntry {
  readonly stream: number;
}

export type ConnectionEnds = Pick<CapturedConnection, 'stream' | 'client' | 'server'>;

interface NetworkEvent {
  /** Events in which all these values are equal may be merged into one step, which is one line of `trace`. */
  readonly mergeKey: readonly unknown[];
  readonly mergeRule: MergeRule;
  readonly first: PacketPosition;
  /** Absent for an event of one packet. */
  readonly last?: PacketPosition;
  /** Whether the text states how long the connection stalled. */
  readonly isStall?: boolean;
  /** The text of a step with `count` such events. */
  readonly text: (count: number) => string;
}

export function entryOn(
  { stream, client, server }: ConnectionEnds,
  { mergeKey, mergeRule, first, last, isStall = false, text }: NetworkEvent,
): NetworkEntry {
  const location = { client, server: server.address, first, last: last ?? first };
  return { ...connectionEventEntry(mergeKey.join(' '), mergeRule, location, { text, notes: [], isStall }), stream };
}
