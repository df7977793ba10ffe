/** The two longest times between the repetitions of an event; 0 until there were that many. */
export interface Pauses {
  readonly longestMillis: number;
  readonly secondLongestMillis: number;
}

export const NO_PAUSES: Pauses = { longestMillis: 0, secondLongestMillis: 0 };

/** Ignores NaN, which a capture without timestamps gives. */
export function withPause(pauses: Pauses, millis: number): Pauses {
  const { longestMillis, secondLongestMillis } = pauses;
  if (millis > longestMillis) return { longestMillis: millis, secondLongestMillis: longestMillis };
  return millis > secondLongestMillis ? { longestMillis, secondLongestMillis: millis } : pauses;
}
