/** APIs whose responses have no throttle time, or not as their first field. */
const NO_LEADING_THROTTLE_TIME: ReadonlySet<number> = new Set([
  0, 4, 5, 6, 7, 17, 18, 27, 36, 38, 39, 40, 41, 47, 52, 53, 54, 55, 58, 83, 84, 85, 86, 87,
]);
/** The first version whose response begins with the throttle time, by API key, if that version isn't 0. */
const FIRST_VERSIONS: ReadonlyMap<number, number> = new Map([
  [1, 1],
  [2, 2],
  [3, 3],
  [8, 3],
  [9, 3],
  [10, 1],
  [11, 2],
  [12, 1],
  [13, 1],
  [14, 1],
  [15, 1],
  [16, 1],
  [19, 2],
  [20, 1],
  [23, 2],
]);

/**
 * Whether a response's body begins with its throttle time in milliseconds. `test/protocol/schema/throttle-time.test.ts` checks this against
 * Kafka's definitions.
 */
export function beginsWithThrottleTime(apiKey: number, version: number): boolean {
  return !NO_LEADING_THROTTLE_TIME.has(apiKey) && version >= (FIRST_VERSIONS.get(apiKey) ?? 0);
}
