/** Its multiples, modulo 1, are spread evenly and never repeat. */
const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;

/** Chooses about this `share` of the indexes from 0 on. Unlike every nth index, the choice can't fall into step with periodic data. */
export function isSampled(index: number, share: number): boolean {
  return (index * GOLDEN_RATIO) % 1 < share;
}
