import type { Rule } from '../findings/rule.ts';
import { assignmentEmpty } from './assignment-empty.ts';
import { clientsFenced } from './clients-fenced.ts';
import { groupStartedOver } from './group-started-over.ts';
import { groupUnsettled } from './group-unsettled.ts';

/** All rules. Findings of equal harm are shown in this order. */
export const rules: readonly Rule[] = [
  // Brokers and partitions
  // Configs
  // Admin operations and errors
  // Consumers and producers
  groupUnsettled,
  clientsFenced,
  groupStartedOver,
  assignmentEmpty,
  // Connections
  // The capture
];
