// Sequence numbers are signed 32-bit integers here, and wrap around (RFC 9293, section 3.4). Two of them are ordered by their difference,
// which is right while they are less than 2 GiB apart. TCP timestamps are compared in the same way (RFC 7323, section 5.2).

/** The number that comes `bytes` after `seq`, or before it if `bytes` is negative. */
export function seqAdd(seq: number, bytes: number): number {
  return (seq + bytes) | 0;
}

/** How many bytes `a` is after `b`; negative if it is before. */
export function seqDiff(a: number, b: number): number {
  return (a - b) | 0;
}

export function seqLt(a: number, b: number): boolean {
  return ((a - b) | 0) < 0;
}

export function seqLe(a: number, b: number): boolean {
  return ((a - b) | 0) <= 0;
}

export function seqGt(a: number, b: number): boolean {
  return ((a - b) | 0) > 0;
}

export function seqGe(a: number, b: number): boolean {
  return ((a - b) | 0) >= 0;
}

export function seqMin(a: number, b: number): number {
  return seqLt(a, b) ? a : b;
}

export function seqMax(a: number, b: number): number {
  return seqGt(a, b) ? a : b;
}
