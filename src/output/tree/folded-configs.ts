import { type Decoded, Word } from '../../protocol/decode/decoded.ts';
import { resourceEntries } from '../../protocol/decode/resources.ts';
import { auxAt, childEntries, memberEntry, NO_ENTRY } from '../../protocol/decode/walk.ts';
import { DESCRIBE_CONFIGS } from '../../protocol/schema/api-keys.ts';
import type { PlanNode } from '../../protocol/schema/plan.ts';

/** A config takes ten lines of a tree, and five more for each synonym: more configs than this fill a large screen. */
const FEW_CONFIGS = 4;

/** Whether a message is a DescribeConfigs response with too many configs to print field by field. Filtered-out configs don't count. */
export function hasManyConfigs(message: Decoded, leftOut?: ReadonlySet<number> | null): boolean {
  return configCount(message, leftOut) > FEW_CONFIGS;
}

/** The configs of a DescribeConfigs response that aren't left out, by themselves or with their resource; 0 for other messages. */
export function configCount(message: Decoded, leftOut?: ReadonlySet<number> | null): number {
  if (message.plan.apiKey !== DESCRIBE_CONFIGS || message.plan.side !== 'response') return 0;
  let count = 0;
  for (const { index } of resourceEntries(message)) {
    const list = memberEntry(message, index, 'configs');
    if (list === NO_ENTRY || leftOut?.has(index)) continue;
    count += auxAt(message, list);
    if (leftOut) for (const config of childEntries(message, list)) if (leftOut.has(config)) count--;
  }
  return count;
}

/** Whether a tape entry is a config of a DescribeConfigs response, and was decoded to its end. */
export function isWholeConfig(message: Decoded, node: PlanNode, index: number): boolean {
  if (node.name !== 'DescribeConfigsResourceResult') return false;
  return message.error === null || (message.tape[index + Word.end] as number) < message.error.offset;
}
