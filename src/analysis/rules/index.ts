import type { Rule } from '../findings/rule.ts';
import { answerOverdue } from './brokers/answer-overdue.ts';
import { answersSlow } from './brokers/answers-slow.ts';
import { brokerStopped } from './brokers/broker-stopped.ts';
import { brokerUnresponsive } from './brokers/broker-unresponsive.ts';
import { followerSlow } from './brokers/follower-slow.ts';
import { givenUp } from './brokers/given-up.ts';
import { isrShrunk } from './brokers/isr-shrunk.ts';
import { leaderChanged } from './brokers/leader-changed.ts';
import { logDirOffline } from './brokers/log-dir-offline.ts';
import { brokersDisagree } from './configs/brokers-disagree.ts';
import { changeRedundant } from './configs/change-redundant.ts';
import { changeUndone } from './configs/change-undone.ts';
import { changeWithoutEffect } from './configs/change-without-effect.ts';
import { configChanged } from './configs/config-changed.ts';
import { configOverridden } from './configs/config-overridden.ts';
import { configStorm } from './configs/config-storm.ts';
import { configsReplaced } from './configs/configs-replaced.ts';
import { configsReset } from './configs/configs-reset.ts';
import { replicasShort } from './configs/replicas-short.ts';
import { retentionCut } from './configs/retention-cut.ts';
import { safetyLowered } from './configs/safety-lowered.ts';
import { topicDiffers } from './configs/topic-differs.ts';
import { addressShared } from './connections/address-shared.ts';
import { advertisedUnreachable } from './connections/advertised-unreachable.ts';
import { apiNotOffered } from './connections/api-not-offered.ts';
import { closedAfterHandshake } from './connections/closed-after-handshake.ts';
import { closedUnanswered } from './connections/closed-unanswered.ts';
import { clustersMixed } from './connections/clusters-mixed.ts';
import { connectionChurn } from './connections/connection-churn.ts';
import { connectionLimit } from './connections/connection-limit.ts';
import { connectionRefused } from './connections/connection-refused.ts';
import { healthChecks } from './connections/health-checks.ts';
import { kafka4Refuses } from './connections/kafka4-refuses.ts';
import { loginRanOut } from './connections/login-ran-out.ts';
import { loginWanted } from './connections/login-wanted.ts';
import { notABroker } from './connections/not-a-broker.ts';
import { notAKafkaClient } from './connections/not-a-kafka-client.ts';
import { plainToTls } from './connections/plain-to-tls.ts';
import { proxyHeader } from './connections/proxy-header.ts';
import { responseTooLarge } from './connections/response-too-large.ts';
import { responsesOutOfOrder } from './connections/responses-out-of-order.ts';
import { secretsReadable } from './connections/secrets-readable.ts';
import { serverSilent } from './connections/server-silent.ts';
import { tlsRefused } from './connections/tls-refused.ts';
import { tlsToPlain } from './connections/tls-to-plain.ts';
import { versionRefused } from './connections/version-refused.ts';
import { beganAtEnd } from './consumers/began-at-end.ts';
import { commitTooLow } from './consumers/commit-too-low.ts';
import { consumerStopped } from './consumers/consumer-stopped.ts';
import { consumerStuck } from './consumers/consumer-stuck.ts';
import { deliveryLimitReached } from './consumers/delivery-limit-reached.ts';
import { fetchBusyLoop } from './consumers/fetch-busy-loop.ts';
import { fetchSessionsLost } from './consumers/fetch-sessions-lost.ts';
import { fetchingStopped } from './consumers/fetching-stopped.ts';
import { lagGrowing } from './consumers/lag-growing.ts';
import { lockExpired } from './consumers/lock-expired.ts';
import { recordsPassedOver } from './consumers/records-passed-over.ts';
import { transactionOpen } from './consumers/transaction-open.ts';
import { assignmentEmpty } from './groups/assignment-empty.ts';
import { assignmentMismatch } from './groups/assignment-mismatch.ts';
import { clientsFenced } from './groups/clients-fenced.ts';
import { groupStartedOver } from './groups/group-started-over.ts';
import { groupUnsettled } from './groups/group-unsettled.ts';
import { rebalanceSlow } from './groups/rebalance-slow.ts';
import { checkFailed } from './internal/check-failed.ts';
import { captureIncomplete } from './network/capture-incomplete.ts';
import { clockOffset } from './network/clock-offset.ts';
import { nagleDelay } from './network/nagle-delay.ts';
import { neverAcknowledged } from './network/never-acknowledged.ts';
import { packetLoss } from './network/packet-loss.ts';
import { resetInTransit } from './network/reset-in-transit.ts';
import { windowLimited } from './network/window-limited.ts';
import { zeroWindow } from './network/zero-window.ts';
import { offsetsWentBack } from './producers/offsets-went-back.ts';
import { partitionHot } from './producers/partition-hot.ts';
import { producerBacklog } from './producers/producer-backlog.ts';
import { producerStopped } from './producers/producer-stopped.ts';
import { recordsDuplicated } from './producers/records-duplicated.ts';
import { recordsLost } from './producers/records-lost.ts';
import { timestampsSkewed } from './producers/timestamps-skewed.ts';
import { transactionTimedOut } from './producers/transaction-timed-out.ts';
import { changeBrokeRequests } from './requests/change-broke-requests.ts';
import { clusterChanged } from './requests/cluster-changed.ts';
import { loginRefused } from './requests/login-refused.ts';
import { recordsDeleted } from './requests/records-deleted.ts';
import { recordsRefused } from './requests/records-refused.ts';
import { requestRefused } from './requests/request-refused.ts';
import { rightMissing } from './requests/right-missing.ts';
import { throttled } from './requests/throttled.ts';
import { topicByAsking } from './requests/topic-by-asking.ts';
import { topicReplaced } from './requests/topic-replaced.ts';

// The list of rules. This folder has a subfolder for each subject, and in it one file for each finding code, with the documentation of
// that code. No rule imports another. What several rules need is in the subject's `shared/` folder or in `inference/`, for example:
//
// - inference/requests/triage.ts: which errors are routine
// - inference/requests/blame.ts: which change caused an error
// - inference/brokers/outages.ts: when a broker was down
//
// A rule's own thresholds are in its file, and shared ones in request/timings.ts. Where many facts decide a verdict, the file has a
// table of them, with a test for each row: see outages.ts and inference/network/causes.ts.

/** All rules. Findings of equal harm are shown in this order. */
export const rules: readonly Rule[] = [
  // Brokers and partitions
  brokerStopped,
  brokerUnresponsive,
  logDirOffline,
  isrShrunk,
  leaderChanged,
  followerSlow,
  answersSlow,
  givenUp,
  answerOverdue,
  replicasShort,
  // Configs
  retentionCut,
  safetyLowered,
  configsReset,
  changeUndone,
  changeWithoutEffect,
  topicDiffers,
  configOverridden,
  configChanged,
  changeRedundant,
  brokersDisagree,
  configsReplaced,
  // Admin operations and errors
  changeBrokeRequests,
  topicReplaced,
  recordsDeleted,
  clusterChanged,
  recordsRefused,
  rightMissing,
  loginRefused,
  requestRefused,
  throttled,
  topicByAsking,
  configStorm,
  // Consumers and producers
  recordsLost,
  offsetsWentBack,
  recordsPassedOver,
  deliveryLimitReached,
  lockExpired,
  consumerStuck,
  transactionOpen,
  consumerStopped,
  fetchingStopped,
  commitTooLow,
  lagGrowing,
  producerBacklog,
  timestampsSkewed,
  recordsDuplicated,
  transactionTimedOut,
  producerStopped,
  partitionHot,
  fetchBusyLoop,
  fetchSessionsLost,
  beganAtEnd,
  groupUnsettled,
  clientsFenced,
  groupStartedOver,
  rebalanceSlow,
  assignmentMismatch,
  assignmentEmpty,
  // The network
  neverAcknowledged,
  resetInTransit,
  packetLoss,
  zeroWindow,
  windowLimited,
  nagleDelay,
  // Connections
  serverSilent,
  connectionRefused,
  advertisedUnreachable,
  connectionLimit,
  closedAfterHandshake,
  connectionChurn,
  plainToTls,
  tlsToPlain,
  tlsRefused,
  proxyHeader,
  notABroker,
  loginWanted,
  loginRanOut,
  closedUnanswered,
  versionRefused,
  responseTooLarge,
  responsesOutOfOrder,
  secretsReadable,
  addressShared,
  clustersMixed,
  apiNotOffered,
  kafka4Refuses,
  notAKafkaClient,
  healthChecks,
  // The capture
  captureIncomplete,
  clockOffset,
  // Last, because it reports on the rules before it
  checkFailed,
];
