import { nonBreaking } from '../../base/text/no-break.ts';
import { countText } from '../../base/text/quantities.ts';
import type { ExchangeView } from './view.ts';

/** A resource with up to this many configs has all of them listed: with the heading, they fit on a screen. */
export const FEW_CONFIGS = 10;
/** From this many topics on, a row for each value is shorter than a table for each topic. */
export const GROUPED_RESOURCES = 4;
/** Lists of up to this many resources are printed in full. Longer ones are shortened. */
export const MANY_RESOURCES = 20;
/** The names that are printed of a list that is shortened. */
const NAMED_RESOURCES = 6;

/** `a, b, c and 197 more`. `count` is needed if `names` has only the first of them. */
export function namesText(names: readonly string[], { full, listsAll }: ExchangeView, count = names.length): string {
  const named = full || listsAll || count <= MANY_RESOURCES ? names : names.slice(0, NAMED_RESOURCES);
  return named.map(nonBreaking).join(', ') + (named.length < count ? ` ${nonBreaking(`and ${countText(count - named.length)} more`)}` : '');
}
