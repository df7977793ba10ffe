import type { Decoded } from '../../../protocol/decode/decoded.ts';
import { partialViewOf } from '../../../protocol/decode/views.ts';
import type { DescribedResult } from './config-sets.ts';

/** The results of a DescribeConfigs response that have all their configs. If the capture lacks its end, the last one may not. */
export function wholeResults(response: Decoded | null): readonly DescribedResult[] {
  if (response === null) return [];

  const results = partialViewOf<'DescribeConfigsResponse'>(response).results ?? [];
  const last = results.length - 1;
  const isLastCut = results[last]?.configs === undefined || response.error?.path.startsWith(`results[${last}].configs`);
  return (isLastCut ? results.slice(0, -1) : results) as DescribedResult[];
}
