import type { FindingRow } from '../../printed/rows.ts';
import { millisBetween, parseIsoTime } from '../../printed/time.ts';
import { advertisedUnreachable } from './advertised.ts';
import { changeBrokeRequests } from './broken-requests.ts';
import { configStorm, rightMissing } from './clients.ts';
import { closedUnanswered, loginRanOut, loginWanted } from './closings.ts';
import { clusterChanged, recordsDeleted, topicReplaced } from './cluster-changes.ts';
import { type FindingCode, findingCodes } from './codes.ts';
import { configsReplaced, configsReset } from './configs-reset.ts';
import { brokerStopped, connectionRefused, healthChecks, serverSilent } from './connections.ts';
import { brokersDisagree } from './disagreements.ts';
import { clientsFenced } from './fences.ts';
import type { Evidence, Rule } from './finding.ts';
import { changeUndone, changeWithoutEffect } from './futile-changes.ts';
import { groupStartedOver, groupUnsettled } from './groups.ts';
import { retentionCut, safetyLowered } from './harmful-changes.ts';
import { captureIncomplete, tlsRefused } from './others.ts';
import { beganAtEnd, recordsPassedOver } from './passed-over.ts';
import { configChanged } from './plain-changes.ts';
import { loginRefused, recordsRefused, requestRefused, throttled } from './refused.ts';
import { replicasShort } from './replicas-short.ts';
import { secretsReadable } from './secrets-readable.ts';
import { topicByAsking } from './topics-by-asking.ts';
import { apiNotOffered, kafka4Refuses, versionRefused } from './versions.ts';
import { answerOverdue, answersSlow, givenUp, neverAcknowledged } from './waiting.ts';
import { notABroker, notAKafkaClient, plainToTls, proxyHeader, tlsToPlain } from './wrong-doors.ts';
import { addressShared, clustersMixed } from './wrong-servers.ts';

const rules: Readonly<Record<FindingCode, Rule>> = {
  'topic-replaced': topicReplaced,
  'retention-cut': retentionCut,
  'change-broke-requests': changeBrokeRequests,
  'records-refused': recordsRefused,
  'records-passed-over': recordsPassedOver,
  'broker-stopped': brokerStopped,
  'safety-lowered': safetyLowered,
  'configs-reset': configsReset,
  'records-deleted': recordsDeleted,
  'server-silent': serverSilent,
  'advertised-unreachable': advertisedUnreachable,
  'connection-refused': connectionRefused,
  'never-acknowledged': neverAcknowledged,
  'plain-to-tls': plainToTls,
  'proxy-header': proxyHeader,
  'not-a-broker': notABroker,
  'login-wanted': loginWanted,
  'secrets-readable': secretsReadable,
  'config-storm': configStorm,
  'right-missing': rightMissing,
  'login-refused': loginRefused,
  'login-ran-out': loginRanOut,
  'tls-to-plain': tlsToPlain,
  'tls-refused': tlsRefused,
  'version-refused': versionRefused,
  'closed-unanswered': closedUnanswered,
  'given-up': givenUp,
  'answer-overdue': answerOverdue,
  'request-refused': requestRefused,
  'group-unsettled': groupUnsettled,
  'clients-fenced': clientsFenced,
  'change-undone': changeUndone,
  'change-without-effect': changeWithoutEffect,
  'config-changed': configChanged,
  'cluster-changed': clusterChanged,
  'brokers-disagree': brokersDisagree,
  throttled,
  'answers-slow': answersSlow,
  'api-not-offered': apiNotOffered,
  'group-started-over': groupStartedOver,
  'began-at-end': beganAtEnd,
  'topic-by-asking': topicByAsking,
  'replicas-short': replicasShort,
  'clusters-mixed': clustersMixed,
  'address-shared': addressShared,
  'configs-replaced': configsReplaced,
  'kafka4-refuses': kafka4Refuses,
  'not-a-kafka-client': notAKafkaClient,
  'health-checks': healthChecks,
  'capture-incomplete': captureIncomplete,
};

const codes = Object.keys(findingCodes) as FindingCode[];
/** What may do harm, but hasn't yet, comes behind failures that go on. */
const URGENT_RANK = codes.indexOf('safety-lowered') - 0.5;
const FEWEST_FAILURES = 3;
/** What failed so shortly before the capture ends still does. */
const END_MILLIS = 10_000;

/** All that the rules find, in the order of the list of codes, but for failures that go on when the capture ends: they come first of all that is no harm yet. */
export function findingRows(evidence: Evidence): FindingRow[] {
  const end = evidence.rows('capture')[0]?.lastTime ?? null;
  const rows = codes.flatMap((code, index) =>
    Array.from(rules[code](evidence), ({ isUrgent = true, ...finding }) => {
      const row: FindingRow = { type: 'finding', code, severity: findingCodes[code].severity, ...finding };
      return { row, rank: isUrgent && isGoingOn(row, end) ? Math.min(URGENT_RANK, index) : index };
    }),
  );
  return rows.sort((one, other) => one.rank - other.rank).map(({ row }) => row);
}

function isGoingOn({ code, count, lastTime }: FindingRow, end: string | null): boolean {
  if (!findingCodes[code as FindingCode].isFailure || count < FEWEST_FAILURES || lastTime === null || end === null) return false;
  return (millisBetween(parseIsoTime(lastTime), parseIsoTime(end)) ?? END_MILLIS) < END_MILLIS;
}
