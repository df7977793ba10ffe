import type { Rule } from '../findings/rule.ts';
import { assignmentEmpty } from './assignment-empty.ts';
import { beganAtEnd } from './began-at-end.ts';
import { brokersDisagree } from './brokers-disagree.ts';
import { changeRedundant } from './change-redundant.ts';
import { changeUndone } from './change-undone.ts';
import { changeWithoutEffect } from './change-without-effect.ts';
import { clientsFenced } from './clients-fenced.ts';
import { configChanged } from './config-changed.ts';
import { configsReplaced } from './configs-replaced.ts';
import { configsReset } from './configs-reset.ts';
import { consumerStopped } from './consumer-stopped.ts';
import { consumerStuck } from './consumer-stuck.ts';
import { fetchBusyLoop } from './fetch-busy-loop.ts';
import { fetchSessionsLost } from './fetch-sessions-lost.ts';
import { groupStartedOver } from './group-started-over.ts';
import { groupUnsettled } from './group-unsettled.ts';
import { lagGrowing } from './lag-growing.ts';
import { partitionHot } from './partition-hot.ts';
import { producerBacklog } from './producer-backlog.ts';
import { recordsPassedOver } from './records-passed-over.ts';
import { retentionCut } from './retention-cut.ts';
import { safetyLowered } from './safety-lowered.ts';
import { transactionOpen } from './transaction-open.ts';

/** All rules. Findings of equal harm are shown in this order. */
export const rules: readonly Rule[] = [
  // Brokers and partitions
  // Configs
  retentionCut,
  safetyLowered,
  configsReset,
  changeUndone,
  changeWithoutEffect,
  configChanged,
  changeRedundant,
  brokersDisagree,
  configsReplaced,
  // Admin operations and errors
  // Consumers and producers
  recordsPassedOver,
  consumerStuck,
  transactionOpen,
  consumerStopped,
  lagGrowing,
  producerBacklog,
  partitionHot,
  fetchBusyLoop,
  fetchSessionsLost,
  beganAtEnd,
  groupUnsettled,
  clientsFenced,
  groupStartedOver,
  assignmentEmpty,
  // Connections
  // The capture
];
