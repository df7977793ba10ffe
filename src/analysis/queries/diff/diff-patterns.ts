// With patterns as its sides, `diff` compares each topic or group with its "partner": the one on the other side for which every `*` matches
// the same text.

/** The patterns of the two sides, such as `staging.*` and `prod.*`. */
export interface SidePatterns {
  readonly own: string;
  readonly other: string;
  /** Both sides are in one cluster, so a name may match both patterns. */
  readonly isSameCluster: boolean;
}

/** The texts before, between and after the stars of a pattern. */
export function fixedParts(pattern: string): string[] {
  return pattern.split(/\*+/);
}

/** The name of the partner; null if the name doesn't belong to this side. */
export function partnerName({ own, other, isSameCluster }: SidePatterns, name: string): string | null {
  const texts = starTexts(own, name);
  if (texts === null) return null;

  // With `*` and `mirror.*`, the topic `mirror.orders` is the partner of `orders`, and not of `mirror.mirror.orders` too.
  const isOtherMoreSpecific = fixedParts(other).join('').length > fixedParts(own).join('').length;
  if (isSameCluster && isOtherMoreSpecific && starTexts(other, name) !== null) return null;

  return fixedParts(other).reduce((partner, part, index) => partner + texts[index - 1] + part);
}

/** What each `*` matches; null if the name doesn't match. Each but the last matches as little as it can. */
function starTexts(pattern: string, name: string): string[] | null {
  const [prefix = '', ...middleParts] = fixedParts(pattern);
  const suffix = middleParts.pop() ?? '';
  if (!name.startsWith(prefix) || !name.slice(prefix.length).endsWith(suffix)) return null;

  const texts: string[] = [];
  let rest = name.slice(prefix.length, name.length - suffix.length);
  for (const part of middleParts) {
    const index = rest.indexOf(part);
    if (index < 0) return null;
    texts.push(rest.slice(0, index));
    rest = rest.slice(index + part.length);
  }
  return [...texts, rest];
}
