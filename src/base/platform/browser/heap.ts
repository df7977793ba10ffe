/** A worker can't ask for its heap limit, so this assumes a modest one. */
export function heapLimitBytes(): number {
  return 2 ** 31;
}
