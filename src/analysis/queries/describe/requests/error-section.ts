import { groupBy, groupByFields, type NonEmpty } from '../../../../base/collections.ts';
import { spanOf } from '../../../../request/instants.ts';
import type { Client } from '../../../../request/request-info.ts';
import { OTHER_FAILURES, type Section } from '../../../../wording/description.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { countResponses, type FailurePart } from '../../../entities/failures.ts';
import { onlyCapturedSide } from '../../../inference/capture/tcp-coverage.ts';
import { routineFailures } from '../../../inference/requests/routine-failures.ts';
import { reportedErrors } from '../../../inference/requests/triage.ts';
import * as say from '../../../names/say.ts';
import { causedByLeaderChangeTest } from '../../shared/findings/explained-failures.ts';
import { otherFailures } from '../../shared/findings/other-failures.ts';
import { indexedLookup, oncePerCapture } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { lookupKeysOf, type Subjects } from '../../shared/subjects.ts';
import { failedAttempts } from '../connections/attempt-events.ts';
import { closeEvents } from '../connections/close-events.ts';
import { tlsAlerts } from '../connections/tls-alert-events.ts';
import { omittedSection } from '../empty-sections.ts';
import { eventSection, type PageEvent } from '../events.ts';
import { findingsAbout } from '../subject-findings.ts';
import { errorSentences } from './error-sentences.ts';
import { overdueRequests } from './overdue-events.ts';

// The "subjects" are the topics, groups, clients or brokers that a page is about. An "episode" is one error code that one API returned to
// one client for one resource, once or repeatedly. A "failure" (`FailurePart`) is the part of an episode that the user's filter selects.
// The page prints the counts of that part, but whether an error is routine or harmful is judged on the whole episode.

const TITLE = 'Errors and closed connections';

/** With up to this many failures on a page, those with different error messages are listed separately. */
const MAX_FAILURES_SPLIT_BY_MESSAGE = 6;
/** Added to an error's count of responses, so that a list that is too long keeps the harmful errors. */
const HARMFUL_WEIGHT = 1e6;

/** The error responses and connection problems of some subjects, in order of time. `findings` is the page's section of findings. */
export function errorSection(facts: ScopeFacts, subjects: Subjects, findings: Section): Section {
  const failures = failuresOf(facts, subjects);
  const isListed = listingTest(facts, subjects);
  const listedFailures = failures.filter(isListed);
  const splitsByMessage = failures.length <= MAX_FAILURES_SPLIT_BY_MESSAGE;

  const events = [
    ...groupByError(listedFailures, splitsByMessage).map((equalFailures) => errorEvent(facts, subjects, equalFailures)),
    ...subjects.clients.flatMap((client) => shrunkListingEvent(facts, client) ?? []),
    ...closeEvents(facts, subjects),
    ...failedAttempts(facts, subjects),
    ...tlsAlerts(facts, subjects),
    ...overdueRequests(facts, subjects),
  ];
  if (events.length === 0 && onlyCapturedSide(facts.model) === 'requests')
    return { title: 'Errors', note: literal('unknown, since the capture has no responses') };

  const unlistedFailures = failures.filter((failure) => !isListed(failure));
  if (unlistedFailures.length > 0) return eventSection(facts, TITLE, events, unlistedNote(facts, unlistedFailures));
  if (events.length > 0) return eventSection(facts, TITLE, events);

  if (hasLoneRefusals(facts))
    return { title: 'Errors', note: literal('unknown, since some requests are missing; summary lists DescribeConfigs errors') };
  if (onlyCapturedSide(facts.model) === 'responses')
    return { title: 'Errors', note: literal('unknown, since the capture has no requests') };

  // This prints "No unusual errors were seen", or after findings "Apart from these findings, no unusual errors were seen".
  // It says "unusual" because the model doesn't keep errors that are a normal step of the protocol.
  return { title: TITLE, absent: 'unusual errors', followsFindings: Boolean(findings.rows?.length) };
}

const hasLoneRefusals = oncePerCapture(({ model }) => model.loneRefusals.all().length > 0);

/** For an overview: the errors and failed connection attempts that its findings don't report. */
export function otherFailureSection(facts: ScopeFacts): Section {
  const events = otherFailures(facts.scope, facts.findings).map((each) => ({ ...each, weight: each.count }));
  return events.length === 0 ? omittedSection(OTHER_FAILURES) : eventSection(facts, OTHER_FAILURES, events);
}

const keysOfFailure = ({ topic, group, broker, request }: FailurePart) =>
  lookupKeysOf({ topics: [topic], groups: [group], brokers: [broker], clients: [request.client] });
const findFailuresAcrossServers = indexedLookup(({ failures }) => failures, keysOfFailure);
const findFailuresPerServer = indexedLookup(({ failuresByServer }) => failuresByServer, keysOfFailure);

/** A broker's page counts only the responses of that broker. */
function failuresOf(facts: ScopeFacts, subjects: Subjects): FailurePart[] {
  const keys = lookupKeysOf(subjects);
  return subjects.brokers.length > 0 ? findFailuresPerServer(facts, keys) : findFailuresAcrossServers(facts, keys);
}

/** The episodes that a finding reports. */
const reportsByEpisode = oncePerCapture(({ model }) => new Map(reportedErrors(model).map((report) => [report.failure, report])));

/**
 * Returns a test of whether a failure gets a line. A failure that a finding reports always does. Any other failure is only counted in a
 * note if it is routine (a retry soon succeeded), or if it just told the client of a leader change.
 */
function listingTest(facts: ScopeFacts, subjects: Subjects): (failure: FailurePart) => boolean {
  const isOfLeaderChange = causedByLeaderChangeTest(facts.model, findingsAbout(facts, subjects));
  return ({ episode }) => {
    const isReported = reportsByEpisode(facts).has(episode);
    if (isReported) return true;
    return !routineFailures(facts.model).has(episode) && !isOfLeaderChange(episode);
  };
}

function groupByError(failures: readonly FailurePart[], splitsByMessage: boolean): NonEmpty<FailurePart>[] {
  return groupByFields(failures, ({ effectiveCode, request, details }) => [
    effectiveCode,
    request.apiKey,
    details.login?.user,
    details.login?.mechanism,
    splitsByMessage ? details.message : null,
  ]);
}

function errorEvent(facts: ScopeFacts, subjects: Subjects, failures: NonEmpty<FailurePart>): PageEvent {
  const isHarmful = failures.some(({ episode }) => reportsByEpisode(facts).get(episode)?.isHarmful);
  return {
    ...spanOf(failures),
    weight: countResponses(failures) + (isHarmful ? HARMFUL_WEIGHT : 0),
    text: () => errorSentences(facts, subjects, failures),
  };
}

/**
 * An event if a client's latest Metadata response for all topics lists at most half as many topics as its first one. That may be the only
 * trace of a lost permission: a broker leaves out the topics that a client may not describe, and returns no error.
 */
function shrunkListingEvent(facts: ScopeFacts, client: Client): PageEvent | null {
  const listings = facts.details.requests.listings.get(client);
  if (listings === undefined) return null;

  const { first, latest } = listings;
  const hasHalved = first !== latest && latest.topics * 2 <= first.topics;
  if (!hasHalved) return null;

  const before = message`it had listed ${say.number(first.topics)} at ${facts.timeText(first.request.answeredAt)}`;
  const text = () => [message`Metadata for all topics listed ${say.pluralize(latest.topics, 'topic')} to ${say.client(client)}; ${before}`];
  return { first: latest.request.answeredAt, last: latest.request.answeredAt, weight: 1, text };
}

function unlistedNote({ model }: ScopeFacts, failures: readonly FailurePart[]): Message {
  const areAllRoutine = failures.every(({ episode }) => routineFailures(model).has(episode));
  const reason = areAllRoutine ? 'a retry soon succeeded' : 'a retry soon succeeded or the leader changed';

  const byCode = groupBy(failures, ({ code }) => code);
  const counts = Array.from(byCode, ([code, equalFailures]) => message`${say.error(code)} (${say.number(countResponses(equalFailures))})`);
  return message`not listed, since ${reason}: ${say.joined(', ', ...counts)}`;
}
