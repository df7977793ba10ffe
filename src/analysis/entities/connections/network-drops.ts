import type { Unread } from '../../../contract/unread.ts';

/** The diagnostics for bytes that are missing from a TCP stream (a gap), and for the messages that can't be read as a result. */
const GAP_CODES: ReadonlySet<Unread['diagnostic']> = new Set(['tcp-gap', 'frames-skipped', 'response-without-request']);

/**
 * The decoder blames every TCP gap on the capture (`not-captured`). This relabels the bytes that the network dropped as `not-delivered`.
 * `totals` are the totals of unreadable data by reason, and `gaps` is the one among them that counts the missing bytes.
 */
export function relabelNetworkDrops(totals: readonly Unread[], gaps: Unread, droppedBytes: number): readonly Unread[] {
  if (droppedBytes === 0) return totals;

  // If the network dropped all the missing bytes, it is also to blame for everything that the gaps made unreadable.
  if (droppedBytes >= gaps.bytes) {
    const isDueToGaps = ({ reason, diagnostic }: Unread) => reason === 'not-captured' && GAP_CODES.has(diagnostic);
    return totals.map((total) => (isDueToGaps(total) ? { ...total, reason: 'not-delivered' } : total));
  }

  // Otherwise the total is split: 1,000 missing bytes, of which the network dropped 300, become 700 not captured and 300 not delivered. The
  // TCP analysis doesn't say how many gaps the dropped bytes make up, so the whole `count` stays with `not-captured`.
  const notCaptured: Unread = { ...gaps, bytes: gaps.bytes - droppedBytes };
  const notDelivered: Unread = { ...gaps, count: 0, bytes: droppedBytes, reason: 'not-delivered' };
  return totals.toSpliced(totals.indexOf(gaps), 1, notCaptured, notDelivered);
}
