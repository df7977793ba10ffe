import { Random } from '../bench/random.ts';

/** The random choices of a story. The same seed gives the same choices. */
export class Dice extends Random {
  /** An integer from `min` to `max`, both included. */
  between(min: number, max: number): number {
    return min + this.below(max - min + 1);
  }

  chance(probability: number): boolean {
    return this.next() < probability;
  }
}
