/** An ACL or quota that mismatches in more parts than this was not meant for the client. */
const MAX_MISMATCHES = 2;

interface Comparison {
  readonly mismatches: number;
  /** Pairs of a name in the entry and the corresponding name of the client. */
  readonly names: readonly (readonly [string | null, string | null])[];
}

/** The ACL or quota that comes closest to applying: the one with the fewest mismatches, then the one with the most similar names. */
export function nearestBy<Entry>(entries: readonly Entry[], compare: (entry: Entry) => Comparison): Entry | undefined {
  const scored = entries.flatMap((entry) => {
    const { mismatches, names } = compare(entry);
    if (mismatches > MAX_MISMATCHES) return [];
    return { entry, mismatches, difference: names.reduce((sum, [one, other]) => sum + differenceOf(one, other), 0) };
  });
  return scored.sort((one, other) => one.mismatches - other.mismatches || one.difference - other.difference)[0]?.entry;
}

/** From 0 to 1: the fraction of the longer name that is in neither the common prefix nor the common suffix, ignoring case. */
function differenceOf(one: string | null, other: string | null): number {
  if (one === null || other === null || one === other) return 0;

  const left = one.toLowerCase();
  const right = other.toLowerCase();
  const shorterLength = Math.min(left.length, right.length);

  let prefixLength = 0;
  let suffixLength = 0;
  while (prefixLength < shorterLength && left[prefixLength] === right[prefixLength]) prefixLength++;
  while (prefixLength + suffixLength < shorterLength && left.at(-1 - suffixLength) === right.at(-1 - suffixLength)) suffixLength++;
  return 1 - (prefixLength + suffixLength) / Math.max(left.length, right.length);
}
