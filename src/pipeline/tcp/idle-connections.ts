// Decides which open connections the reassembler may stop following.

import { SILENT_CONNECTION_SECONDS } from '../../limits.ts';
import type { PacketTime } from '../capture/packet.ts';
import { isResumable } from './evicted-connections.ts';
import type { FlowEntry } from './flow-entry.ts';

/** In a capture of one direction, only an ACK or a retransmission follows the FIN. This is how long they are awaited. */
const LAST_PACKETS_SECONDS = 4;

/**
 * Whether a connection is over, although the capture lacks the packets that would close it: its SYN got no response, or only one side's
 * FIN was captured.
 */
export function isAbandoned(entry: FlowEntry, now: PacketTime): boolean {
  const { connection } = entry;
  const { lifetime, delivery } = connection;
  const isOneWay = !connection.half(0).hasPackets || !connection.half(1).hasPackets;
  if (lifetime.end !== null) return silentSeconds(entry, now) > (isOneWay ? LAST_PACKETS_SECONDS : SILENT_CONNECTION_SECONDS);
  const isUnansweredSyn = isOneWay && lifetime.opened !== null && delivery.sink === null;
  return isUnansweredSyn && silentSeconds(entry, now) > SILENT_CONNECTION_SECONDS;
}

/** Whether a connection may be evicted for a new one: it loses nothing by that, or has long been silent. */
export function isIdle(entry: FlowEntry, now: PacketTime): boolean {
  const { sink, isWaiting } = entry.connection.delivery;
  if (silentSeconds(entry, now) > SILENT_CONNECTION_SECONDS) return true;
  // The TCP analysis reads the headers of an ignored connection too.
  if (sink?.ignoring) return entry.analysis === null;
  if (isWaiting) return false;
  return sink === null || (isResumable(entry) && sink.suspend?.()?.isIdle === true);
}

function silentSeconds({ connection }: FlowEntry, now: PacketTime): number {
  return now.seconds - Math.max(connection.lastDataSeconds, connection.lifetime.end?.at.seconds ?? 0);
}
