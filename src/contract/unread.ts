// The account of unread data. Everything that says how complete a capture is derives from it.

import { sumOf } from '../base/collections.ts';
import type { UnreadCode, UnreadReason } from '../diagnostics.ts';
import type { UndecryptedReason } from '../pipeline/tls/tls-facts.ts';
import type { Count } from './scalars.ts';

/** The total of the data that was not read for one reason, and was reported under one diagnostic code. */
export interface Unread {
  readonly reason: UnreadReason;
  /**
   * `not-kafka`, `connection-unreadable`, `requests-not-captured` and `responses-not-captured` count connections. Every other code stands
   * for parts of a connection or file.
   */
  readonly diagnostic: UnreadCode;
  /** Why these TLS connections were not decrypted. */
  readonly tlsReason?: UndecryptedReason;
  /** With `no-key-log`: how many of these connections have no handshake in the capture. Absent if all have one. */
  readonly withoutHandshake?: Count;
  /** With `limit`: what there were too many of, in words for people. Absent if the diagnostic already says that. */
  readonly limits?: readonly string[];
  /** With `body-malformed` and `trailing-bytes`: the names of the APIs of the malformed messages, in the order of their first occurrence. */
  readonly apiNames?: readonly string[];
  readonly count: Count;
  /** 0 if the number of bytes is unknown. */
  readonly bytes: Count;
}

const HARMLESS_REASONS = [
  'capture-edge',
  'connection-closed',
  'not-delivered',
  'other-protocol',
  'consumer-data',
] as const satisfies UnreadReason[];
export type HarmlessReason = (typeof HARMLESS_REASONS)[number];

/** Whether the data may hold Kafka requests or responses that were delivered during the capture. Only such data makes a result incomplete. */
export function hidesTraffic(unread: Unread): unread is Unread & { readonly reason: Exclude<UnreadReason, HarmlessReason> } {
  return !HARMLESS_REASONS.some((reason) => reason === unread.reason);
}

/** The TLS connections of which nothing was decrypted, with one total for each `tlsReason`. */
export function undecryptedConnections(unread: readonly Unread[]): Unread[] {
  return unread.filter(({ reason, diagnostic }) => reason === 'not-decrypted' && diagnostic === 'not-kafka');
}

/** Whether a capture could not be opened, was no capture, or failed while it was read. */
export function hasUnreadableCapture(unread: readonly Unread[]): boolean {
  return unread.some(({ diagnostic }) => diagnostic === 'capture-unreadable');
}

/** Whether the total counts connections of which the capture has only one direction. */
export function isOneWay({ diagnostic }: Unread): boolean {
  return diagnostic === 'requests-not-captured' || diagnostic === 'responses-not-captured';
}

/** The whole connections that may hold Kafka requests, but were not read. With any of them, "there is no such request" is unproven. */
export function unreadConnections(unread: readonly Unread[]): Unread[] {
  const others = unread.filter(({ diagnostic }) => diagnostic === 'connection-unreadable' || diagnostic === 'connection-evicted');
  return [...undecryptedConnections(unread), ...others];
}

export function totalOf(unread: readonly Unread[]): Pick<Unread, 'count' | 'bytes'> {
  return { count: sumOf(unread, ({ count }) => count), bytes: sumOf(unread, ({ bytes }) => bytes) };
}
