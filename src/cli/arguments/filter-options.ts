import { FILTER_KINDS, FILTER_NAMES, filterWords, type OptionWords, withPlaceholders } from '../../base/text/filter-words.ts';
import type { Filter } from '../../filters/filter.ts';
import type { FilterOptions } from '../../filters/filter-options.ts';
import type { Parsed } from './command.ts';
import type { filterOptions, timeOptions } from './options.ts';

type FilterArguments = Parsed<typeof filterOptions & typeof timeOptions>;

/** Converts the parsed options to the library's `FilterOptions`. */
export function filterOptionsOf(parsed: FilterArguments): FilterOptions {
  return { ...Object.fromEntries(Object.entries(parsed).filter(([name]) => name in FILTER_KINDS)), localTime: parsed.local };
}

/** The filter that the options describe; null without filter options. Throws a `FilterError` if they are invalid or can never match. */
export async function filterOf(parsed: FilterArguments): Promise<Filter | null> {
  if (!FILTER_NAMES.some((name) => name in parsed)) return null;
  const { Filter } = await import('../../filters/filter.ts');
  return Filter.of(filterOptionsOf(parsed));
}

/** The options that select parts of an exchange, which `show` takes too. With `isRedacted`, names become placeholders. */
export function contentFilterWords({ resource, topic, group, key, nonDefault }: FilterOptions, isRedacted: boolean): OptionWords[] {
  const words = filterWords({ resource, topic, group, key, nonDefault });
  return isRedacted ? withPlaceholders(words) : words;
}
