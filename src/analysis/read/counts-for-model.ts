import type { CountingStores } from '../model/counts.ts';
import type { Model } from '../model/model.ts';

/**
 * A handler reads an exchange once for the model, and counts in the model's own stores. With a filter, it reads the exchange again, and
 * counts in separate stores (filter-counter.ts). Only the first time may it change the model.
 */
export function countsForModel(counts: CountingStores, model: Model): boolean {
  return counts === model;
}
