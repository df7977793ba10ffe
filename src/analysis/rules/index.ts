import type { Rule } from '../findings/rule.ts';

/** All rules. Findings of equal harm are shown in this order. */
export const rules: readonly Rule[] = [
  // Brokers and partitions
  // Configs
  // Admin operations and errors
  // Consumers and producers
  // Connections
  // The capture
];
