// The failed connection attempts on a page of `describe`. The subjects of a page are the clients, hosts, brokers, topics or groups that it
// is about.

import { groupByFields } from '../../../../base/collections.ts';
import { spanOf } from '../../../../request/instants.ts';
import { brokerAt } from '../../../entities/brokers/brokers.ts';
import { isExpectedToBeKafka } from '../../../entities/brokers/kafka-servers.ts';
import { connectionCount } from '../../../entities/connections/connection-counts.ts';
import { brokersOnHost, type CapturedConnection } from '../../../entities/connections/connections.ts';
import { lacksOneDirection } from '../../../inference/capture/tcp-coverage.ts';
import { failedConnections, isHelloGivenUp } from '../../../inference/connections/failed-attempts.ts';
import { closingStageText, wasIdle } from '../../../wording/connections/attempts.ts';
import { indexedLookup, oncePerCapture } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { lookupKeysOf, type Subjects } from '../../shared/subjects.ts';
import type { PageEvent } from '../events.ts';
import { failedAttemptSentences } from './attempt-sentences.ts';

/** When a list of events is too long, a failed attempt counts half as much as an error response or a closed connection. */
const WEIGHT_PER_ATTEMPT = 0.5;

/** One event for each set of connections that failed in the same way before they carried a Kafka request. */
export function failedAttempts(facts: ScopeFacts, subjects: Subjects): PageEvent[] {
  const attempts = attemptsAbout(facts, lookupKeysOf(subjects))
    .map((attempt) => markIfUnanswered(facts, attempt))
    .filter((attempt) => hasFailed(attempt) && isWorthListing(facts, subjects, attempt));

  const isBrokerPage = subjects.brokers.length > 0;
  const kindOf = (attempt: CapturedConnection) => [
    `${attempt.server}`,
    attempt.outcome,
    closingStageText(attempt),
    isBrokerPage ? 'any host' : attempt.host,
  ];
  return groupByFields(attempts, kindOf).map((similarAttempts) => ({
    ...spanOf(similarAttempts.map(({ first }) => first)),
    weight: connectionCount(similarAttempts) * WEIGHT_PER_ATTEMPT,
    text: () => failedAttemptSentences(facts, subjects, similarAttempts),
  }));
}

/** Finds the connections without a Kafka request by their subjects. */
const attemptsAbout = indexedLookup((facts) => facts.connections.filter((each) => facts.clientOf(each) === null), subjectsOfAttempt);

/** The subjects whose pages may list an attempt. An attempt has no client id, so only its host relates it to a client. */
function subjectsOfAttempt(attempt: CapturedConnection, { model }: ScopeFacts) {
  const { host, broker, server } = attempt;
  // A known failure also appears on the pages of the brokers on the connecting host, since one of them may have made the attempt.
  if (failedConnections(model).has(attempt)) return [host, broker, ...brokersOnHost(model, host)];
  return isExpectedToBeKafka(model, server) ? [host, broker] : [];
}

/** The servers that ignored a SYN and its retransmissions. */
const silentServers = oncePerCapture(
  ({ connections }) => new Set(connections.flatMap(({ outcome, server }) => (outcome === 'unanswered' ? server : []))),
);

/** Even a single SYN counts as unanswered if the same server has ignored retransmitted SYNs on another connection. */
function markIfUnanswered(facts: ScopeFacts, attempt: CapturedConnection): CapturedConnection {
  const { server, synCount, answer, clientBytes, serverBytes } = attempt;
  const hasOnlySyns = synCount > 0 && answer === null && clientBytes + serverBytes === 0;
  return hasOnlySyns && silentServers(facts).has(server) ? { ...attempt, outcome: 'unanswered' } : attempt;
}

/**
 * A connection without a Kafka request has failed if the server sent nothing, if the server closed it, or if the client gave up waiting for
 * a reply to its TLS ClientHello.
 */
function hasFailed(attempt: CapturedConnection): boolean {
  if (attempt.outcome === 'open') return false;
  return attempt.serverBytes === 0 || attempt.outcome === 'closed-by-server' || isHelloGivenUp(attempt);
}

function isWorthListing(facts: ScopeFacts, subjects: Subjects, attempt: CapturedConnection): boolean {
  const isBrokerPage = subjects.brokers.length > 0;
  if (attempt.outcome === 'closed-by-client') {
    // A client that closes an idle connection has not failed.
    if (wasIdle(attempt)) return false;
    // A broker's page has the health checks among its findings.
    if (isBrokerPage && isHealthCheck(facts, attempt)) return false;
  }

  // Only brokers and controllers connect to a controller, so such an attempt is from another process on the client's host.
  if (!isBrokerPage && brokerAt(facts.model, attempt.server).isController) return false;
  // If the capture has only one direction, the connection may merely seem to have failed.
  return !lacksOneDirection(facts.model, attempt);
}

/** Finds the routine `health-checks` findings by server. */
const healthChecksAt = indexedLookup(
  ({ findings }) => findings.filter(({ row, wording }) => row.code === 'health-checks' && wording.routine !== null),
  ({ linked }) => linked.finding.about.servers ?? [],
);

function isHealthCheck(facts: ScopeFacts, { host, server, clientBytes }: CapturedConnection): boolean {
  if (clientBytes !== 0) return false;
  const findings = healthChecksAt(facts, [server]).map(({ linked }) => linked.finding);
  return findings.some(({ about }) => about.hosts?.includes(host));
}
