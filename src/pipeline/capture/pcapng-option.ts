/** Options of every block (draft-ietf-opsawg-pcapng, section 3.5). */
const END_OF_OPTIONS = 0;
const COMMENT = 1;

/** The comments among the options at `[start, end)`. Stops at an option that overruns the range. */
export function commentsIn(bytes: Uint8Array, view: DataView, start: number, end: number, littleEndian: boolean): string[] {
  const comments: string[] = [];
  for (let at = start; at + 4 <= end; ) {
    const code = view.getUint16(at, littleEndian);
    const length = view.getUint16(at + 2, littleEndian);
    const value = at + 4;
    if (code === END_OF_OPTIONS || value + length > end) break;
    if (code === COMMENT) comments.push(new TextDecoder().decode(bytes.subarray(value, value + length)));
    at = value + ((length + 3) & ~3);
  }
  return comments;
}

/** Option codes of an Interface Statistics Block: packets dropped by the interface, and by the operating system. */
export const STATISTICS_DROPS: readonly number[] = [5, 7];
/** Option code of a packet block: packets dropped since the previous packet of the interface. */
export const PACKET_DROPS: readonly number[] = [4];

/** The sum of the drop counts in the options at `[start, end)` that have one of the `codes`. */
export function droppedPackets(view: DataView, start: number, end: number, littleEndian: boolean, codes: readonly number[]): number {
  let dropped = 0;
  for (let at = start; at + 4 <= end; ) {
    const code = view.getUint16(at, littleEndian);
    const length = view.getUint16(at + 2, littleEndian);
    if (code === END_OF_OPTIONS || at + 4 + length > end) break;
    if (codes.includes(code) && length === 8) dropped += Number(view.getBigUint64(at + 4, littleEndian));
    at += 4 + ((length + 3) & ~3);
  }
  return dropped;
}
