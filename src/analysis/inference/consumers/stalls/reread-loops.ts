import { elapsed } from '../../../../request/instants.ts';
import type { Model } from '../../../model/model.ts';
import { MIN_LOOP_MILLIS, type RereadLoop } from './loop-criteria.ts';
import { restartLoops } from './restart-loops.ts';
import { seekLoops } from './seek-loops.ts';

// Finds consumers that read the same offset again and again, because they seek back to it or keep restarting there.

export function rereadLoopsOf(model: Model): RereadLoop[] {
  return [...seekLoops(model), ...restartLoops(model)].filter(({ first, last }) => elapsed(first, last) >= MIN_LOOP_MILLIS);
}
