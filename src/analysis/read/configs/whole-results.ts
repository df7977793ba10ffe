import type { Decoded } from '../../../protocol/decode/decoded.ts';
import { entryOf, partialViewOf } from '../../../protocol/decode/views.ts';
import { NO_ENTRY } from '../../../protocol/decode/walk.ts';
import type { DescribedResult } from './config-sets.ts';

/** The results of a DescribeConfigs response that have all their configs. If the capture lacks its end, the last one may not. */
export function wholeResults(response: Decoded | null): readonly DescribedResult[] {
  if (response === null) return [];

  const results = partialViewOf<'DescribeConfigsResponse'>(response).results ?? [];
  const last = results.at(-1);
  if (last === undefined) return [];

  // Reading `last.configs` would make a view of each config.
  const lacksConfigs = entryOf(last, 'configs') === NO_ENTRY;
  const isLastCut = lacksConfigs || response.error?.path.startsWith(`results[${results.length - 1}].configs`);
  return (isLastCut ? results.slice(0, -1) : results) as DescribedResult[];
}
