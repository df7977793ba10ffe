import { viewOf } from './bytes.ts';

/**
 * The ones' complement sum of RFC 1071 over the 16-bit big-endian words of `bytes[start, end)`, folded to 16 bits. An odd last byte is
 * padded with a zero. Sums of parts that begin at even offsets can be added: see {@link foldInternetSum}.
 */
export function internetSum(bytes: Uint8Array, start: number, end: number): number {
  return internetSumOfView(viewOf(bytes), start, end);
}

/** {@link internetSum} for code that runs for every packet, since a view is slow to make. Words are read faster than single bytes. */
export function internetSumOfView(view: DataView, start: number, end: number): number {
  let sum = 0;
  let offset = start;
  for (const last = end - 7; offset < last; offset += 8) {
    const front = view.getInt32(offset);
    const back = view.getInt32(offset + 4);
    sum += (front >>> 16) + (front & 0xffff) + (back >>> 16) + (back & 0xffff);
  }
  for (; offset < end - 1; offset += 2) sum += view.getUint16(offset);
  if (offset < end) sum += view.getUint8(offset) << 8;
  return foldInternetSum(sum);
}

/** Folds a sum of 16-bit words to 16 bits by adding the carries back in (RFC 1071). `sum` is a safe integer, not negative. */
export function foldInternetSum(sum: number): number {
  let folded = sum;
  while (folded > 0xffff) {
    // Avoids `%`, which is a slow call for numbers beyond int32 and would take half the time of a short sum.
    const carries = Math.floor(folded / 0x10000);
    folded += carries - carries * 0x10000;
  }
  return folded;
}
