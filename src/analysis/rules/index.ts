import type { Rule } from '../findings/rule.ts';
import { loginRanOut } from './access/login-ran-out.ts';
import { loginRefused } from './access/login-refused.ts';
import { loginWanted } from './access/login-wanted.ts';
import { rightMissing } from './access/right-missing/right-missing.ts';
import { secretsReadable } from './access/secrets-readable.ts';
import { throttled } from './access/throttled.ts';
import { clusterChanged } from './admin/cluster-changed.ts';
import { recordsDeleted } from './admin/records-deleted.ts';
import { answerOverdue } from './brokers/answer-overdue.ts';
import { answersSlow } from './brokers/answers-slow/answers-slow.ts';
import { brokerStopped } from './brokers/broker-stopped/broker-stopped.ts';
import { brokerUnresponsive } from './brokers/broker-unresponsive/broker-unresponsive.ts';
import { givenUp } from './brokers/given-up.ts';
import { logDirOffline } from './brokers/log-dir-offline.ts';
import { captureIncomplete } from './capture/capture-incomplete/capture-incomplete.ts';
import { clockOffset } from './capture/clock-offset.ts';
import { brokersDisagree } from './configs/brokers-disagree.ts';
import { changeRedundant } from './configs/change-redundant.ts';
import { changeUndone } from './configs/change-undone.ts';
import { changeWithoutEffect } from './configs/change-without-effect/change-without-effect.ts';
import { configChanged } from './configs/config-changed.ts';
import { configOverridden } from './configs/config-overridden.ts';
import { configStorm } from './configs/config-storm.ts';
import { configsReplaced } from './configs/configs-replaced.ts';
import { configsReset } from './configs/configs-reset.ts';
import { replicasShort } from './configs/replicas-short.ts';
import { retentionCut } from './configs/retention-cut.ts';
import { safetyLowered } from './configs/safety-lowered.ts';
import { topicDiffers } from './configs/topic-differs/topic-differs.ts';
import { addressShared } from './connections/address-shared.ts';
import { advertisedUnreachable } from './connections/advertised-unreachable/advertised-unreachable.ts';
import { apiNotOffered } from './connections/api-not-offered.ts';
import { closedAfterHandshake } from './connections/closed-after-handshake.ts';
import { closedUnanswered } from './connections/closed-unanswered/closed-unanswered.ts';
import { clustersMixed } from './connections/clusters-mixed.ts';
import { connectionChurn } from './connections/connection-churn/connection-churn.ts';
import { connectionLimit } from './connections/connection-limit.ts';
import { connectionRefused } from './connections/connection-refused/connection-refused.ts';
import { healthChecks } from './connections/health-checks.ts';
import { kafka4Refuses } from './connections/kafka4-refuses.ts';
import { notABroker } from './connections/not-a-broker.ts';
import { notAKafkaClient } from './connections/not-a-kafka-client.ts';
import { plainToTls } from './connections/plain-to-tls.ts';
import { proxyHeader } from './connections/proxy-header.ts';
import { responseTooLarge } from './connections/response-too-large.ts';
import { responsesOutOfOrder } from './connections/responses-out-of-order.ts';
import { serverSilent } from './connections/server-silent.ts';
import { tlsRefused } from './connections/tls-refused.ts';
import { tlsToPlain } from './connections/tls-to-plain.ts';
import { versionRefused } from './connections/version-refused.ts';
import { beganAtEnd } from './consumers/began-at-end/began-at-end.ts';
import { commitTooLow } from './consumers/commit-too-low.ts';
import { commitsWentBack } from './consumers/commits-went-back.ts';
import { consumerStopped } from './consumers/consumer-stopped/consumer-stopped.ts';
import { consumerStuck } from './consumers/consumer-stuck/consumer-stuck.ts';
import { deliveryLimitReached } from './consumers/delivery-limit-reached.ts';
import { fetchBusyLoop } from './consumers/fetch-busy-loop.ts';
import { fetchSessionsLost } from './consumers/fetch-sessions-lost.ts';
import { fetchingStopped } from './consumers/fetching-stopped.ts';
import { lagGrowing } from './consumers/lag-growing/lag-growing.ts';
import { lockExpired } from './consumers/lock-expired.ts';
import { recordsPassedOver } from './consumers/records-passed-over/records-passed-over.ts';
import { assignmentEmpty } from './groups/assignment-empty/assignment-empty.ts';
import { assignmentMismatch } from './groups/assignment-mismatch.ts';
import { clientsFenced } from './groups/clients-fenced/clients-fenced.ts';
import { groupStartedOver } from './groups/group-started-over.ts';
import { groupUnsettled } from './groups/group-unsettled/group-unsettled.ts';
import { rebalanceSlow } from './groups/rebalance-slow.ts';
import { checkFailed } from './internal/check-failed.ts';
import { nagleDelay } from './network/nagle-delay.ts';
import { neverAcknowledged } from './network/never-acknowledged.ts';
import { packetLoss } from './network/packet-loss.ts';
import { resetInTransit } from './network/reset-in-transit.ts';
import { windowLimited } from './network/window-limited.ts';
import { zeroWindow } from './network/zero-window.ts';
import { partitionHot } from './producers/partition-hot.ts';
import { producerBacklog } from './producers/producer-backlog.ts';
import { producerStopped } from './producers/producer-stopped.ts';
import { recordsDuplicated } from './producers/records-duplicated.ts';
import { recordsRefused } from './producers/records-refused/records-refused.ts';
import { timestampsSkewed } from './producers/timestamps-skewed.ts';
import { transactionOpen } from './producers/transaction-open/transaction-open.ts';
import { transactionTimedOut } from './producers/transaction-timed-out.ts';
import { transactionsAborted } from './producers/transactions-aborted.ts';
import { followerSlow } from './replication/follower-slow.ts';
import { isrShrunk } from './replication/isr-shrunk.ts';
import { leaderChanged } from './replication/leader-changed/leader-changed.ts';
import { offsetsWentBack } from './replication/offsets-went-back.ts';
import { recordsLost } from './replication/records-lost.ts';
import { changeBrokeRequests } from './requests/change-broke-requests/change-broke-requests.ts';
import { messageMalformed } from './requests/message-malformed.ts';
import { requestRefused } from './requests/request-refused.ts';
import { topicByAsking } from './topics/topic-by-asking.ts';
import { topicReplaced } from './topics/topic-replaced.ts';

// The list of rules. This folder has a subfolder for each subject, and in it one file or folder for each finding code, with the
// documentation of that code. No rule imports another. What several rules need is in ../wording/ or ../inference/.
//
// A rule's own thresholds are in its file, and shared ones in request/timings.ts. Where many facts decide a verdict, the file has a
// table of them, with a test for each row: see inference/network/causes.ts.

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
  transactionsAborted,
  commitsWentBack,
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
  messageMalformed,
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
