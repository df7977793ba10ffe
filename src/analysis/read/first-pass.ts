import type { CountingStores } from '../model/counts.ts';
import type { Model } from '../model/model.ts';

/**
 * The first pass over an exchange builds the model, and counts in the model's own stores. With a filter, a second pass counts the exchange
 * again in separate stores (second-pass.ts).
 */
export function isFirstPass(counts: CountingStores, model: Model): boolean {
  return counts === model;
}
