import type { ResourceDescription } from '../../../configs/messages/facts.ts';

/** What one DescribeConfigs result says about a resource. `absentKeys` were requested by name, but not returned. */
export type DescribeResult = Pick<ResourceDescription, 'configs' | 'isComplete' | 'absentKeys'>;

/** Equal sets of configs are stored as one object (`ConfigSets`), so `===` compares their contents. */
export function isSameResult(one: DescribeResult, other: DescribeResult): boolean {
  return one.configs === other.configs && one.isComplete === other.isComplete && one.absentKeys.join() === other.absentKeys.join();
}

/** Whether two results differ in a key that both have, or in whether a key is listed. */
export function contradicts(one: DescribeResult, other: DescribeResult): boolean {
  if (one.configs.conflicts(other.configs)) return true;
  return lacksKeyOf(one, other) || lacksKeyOf(other, one);
}

/** Whether a result shows the absence of a key that the other one lists. */
function lacksKeyOf(result: DescribeResult, other: DescribeResult): boolean {
  if (result.absentKeys.some((key) => other.configs.get(key))) return true;
  // A complete result lists all keys of the resource, so any key that it omits is absent.
  if (!result.isComplete || result.configs === other.configs) return false;
  return other.configs.entries.some(({ key }) => !result.configs.get(key));
}
