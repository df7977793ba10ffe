import { groupBy, groupByFields, maxOf, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { isCaveat, isSecurityRisk } from '../../../contract/findings.ts';
import { spanOf } from '../../../request/instants.ts';
import { OTHER_FAILURES, type Section } from '../../../wording/description.ts';
import { literal, type Message, message, typed } from '../../../wording/message.ts';
import { routineLine } from '../../../wording/routine.ts';
import { brokersOf, countResponses, type Failure, type FailurePart } from '../../entities/failures.ts';
import type { Linked } from '../../findings/link.ts';
import type { Sentences } from '../../findings/rule.ts';
import { aclMessage, explainRefusal, furtherAclSentence, refusalOf } from '../../findings/wording/acl-sentences.ts';
import { batchSizeSentence } from '../../findings/wording/batch-sizes.ts';
import { errorConfigSentences } from '../../findings/wording/config-values.ts';
import { hintOf } from '../../findings/wording/hints.ts';
import { outcomeSentence } from '../../findings/wording/recoveries.ts';
import { onlyCapturedSide } from '../../inference/coverage.ts';
import { missingAcl } from '../../inference/requests/acl-decisions.ts';
import { reportedErrors, routineFailures } from '../../inference/requests/triage.ts';
import { THROTTLED } from '../../model/errors.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import { type Found, foldedFindings } from '../findings.ts';
import { leaderChangeCoverage, otherFailures } from '../other-failures.ts';
import { ANY_SUBJECT, lookup, oncePerCapture } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { keysOf, type Mentioned, NO_SUBJECTS, type Subjects, soleClient } from '../shared/subjects.ts';
import { table } from '../shared/table.ts';
import { failedAttempts, tlsAlerts } from './attempt-events.ts';
import { closeEvents } from './close-events.ts';
import { type Event, eventSection } from './events.ts';
import { overdueRequests } from './overdue-events.ts';
import { contextOf } from './request-context.ts';

/** The topics or brokers whose users are all affected by a finding, whether it names them or not. */
function affectedIn({ rule: { code }, finding: { about } }: Linked): Mentioned {
  if (code === 'records-lost' || code === 'topic-replaced') return { topics: about.topics };
  return code === 'broker-stopped' || code === 'broker-unresponsive' ? { brokers: about.brokers } : {};
}

/** A client id without a host, as a quota names it. */
const idKey = (id: string | null) => `id ${JSON.stringify(id)}`;

const findingsNaming = lookup(
  ({ findings }) => findings,
  ({ linked: { rule, finding } }) => {
    if (isCaveat(rule)) return [ANY_SUBJECT];
    const { servers = [], clientIds = [], clients, hosts } = finding.about;
    // A host may run many clients, so it counts only where the finding can't name one.
    return [...keysOf({ ...finding.about, hosts: clients?.length ? [] : hosts }), ...servers, ...clientIds.map(idKey)];
  },
);

const findingsAffecting = lookup(
  ({ findings }) => findings,
  ({ linked }) => keysOf(affectedIn(linked)),
);

const foundAs = lookup(
  ({ findings }) => findings,
  ({ linked }) => [linked],
);

/** The findings about some subjects, and their causes; all findings if `subjects` is null. `used` is what the subjects depend on. */
export function findingsAbout(facts: ScopeFacts, subjects: Subjects | null, used = NO_SUBJECTS): readonly Found[] {
  if (subjects === null) return facts.findings;
  const keys = [...keysOf(subjects), ...subjects.brokers.flatMap(({ servers }) => servers), ...subjects.clients.map(({ id }) => idKey(id))];
  const kept = new Set<Linked>();
  for (const { linked } of [...findingsNaming(facts, keys), ...findingsAffecting(facts, keysOf(used))])
    for (let each: Linked | null = linked; each !== null; each = each.cause) kept.add(each);
  return foundAs(facts, [...kept]);
}

export function findingSection(facts: ScopeFacts, subjects: Subjects | null, used?: Subjects): Section {
  // The section on changes says more than a notice of a change does.
  const isListed = ({ row }: Found) => subjects === null || row.code !== 'config-changed' || row.severity === 'problem';
  const own = findingsAbout(facts, subjects, used);
  const found = (facts.style.listsAllFindings ? own : foldedFindings(own, facts.scope, facts.options.packets)).filter(isListed);
  if (found.length === 0)
    return { title: 'Findings', note: literal('none, which does not rule out a problem: only known faults are checked') };
  const routineOf = ({ wording }: Found) => (facts.style.listsAllFindings ? null : wording.routine);
  const lines = found.filter((each) => routineOf(each) === null).map((each) => findingLine(facts, each));
  const routine = routineLine(found.map(routineOf).filter((event) => event !== null));
  return table(
    facts,
    'Findings',
    routine === null ? lines : [...lines, { mark: '•', words: routine } as const],
    [
      { heading: '', of: ({ mark }) => literal(mark) },
      { heading: '', of: ({ words }) => words },
    ],
    {
      note: facts.scope.filter ? literal('each is judged on the whole capture') : literal('with the times at which the capture shows them'),
      prose: true,
      weightOf: ({ mark }) => FINDING_WEIGHTS[mark],
      toneOf: ({ mark }) => (mark === '✖' ? 'bad' : undefined),
    },
  );
}

/** By mark. A list that is too long loses its symptoms first. */
const FINDING_WEIGHTS = { '✖': 2, '!': 2, '•': 1, '└': 0 };

function findingLine(facts: ScopeFacts, { row, wording, linked: { finding } }: Found) {
  const mark = markOf(row);
  const time = finding.first && message`(${facts.when(finding.first, finding.last ?? finding.first)})`;
  return { mark, words: say.joined(' ', wording.title, time) } as const;
}

function markOf(row: Found['row']) {
  if (row.causedBy) return '└';
  if (isSecurityRisk(row)) return '!';
  return row.severity === 'problem' ? '✖' : '•';
}

/** For an overview: the errors and failed connection attempts that its findings don't report. */
export function otherFailureSection(facts: ScopeFacts): Section {
  const events = otherFailures(facts.scope, facts.findings).map((each) => ({ ...each, weight: each.count }));
  return events.length === 0 ? { title: OTHER_FAILURES } : eventSection(facts, OTHER_FAILURES, events);
}

const keysOfFailure = ({ topic, group, broker, request }: FailurePart) =>
  keysOf({ topics: [topic], groups: [group], brokers: [broker], clients: [request.client] });
const failuresAbout = lookup(({ failures }) => failures, keysOfFailure);
const serverFailuresAbout = lookup(({ failuresByServer }) => failuresByServer, keysOfFailure);

/** Whether each error that has a finding is harmful. */
const harmOfReported = oncePerCapture(({ model }) => new Map(reportedErrors(model).map(({ failure, isHarmful }) => [failure, isHarmful])));

/** `findings` is the section above it. */
export function errorSection(facts: ScopeFacts, subjects: Subjects, findings: Section): Section {
  const reported = harmOfReported(facts);
  const own = (subjects.brokers.length > 0 ? serverFailuresAbout : failuresAbout)(facts, keysOf(subjects));
  const isOfLeaderChange = leaderChangeCoverage(facts.model, findingsAbout(facts, subjects));
  const isRoutine = ({ episode }: FailurePart) => routineFailures(facts.model).has(episode);
  const isShown = (part: FailurePart) => reported.has(part.episode) || !(isRoutine(part) || isOfLeaderChange(part.episode));
  const kinds = groupByFields(own.filter(isShown), ({ effectiveCode, request, details: { login, message: text } }) => [
    effectiveCode,
    request.apiKey,
    login?.user,
    login?.mechanism,
    own.length <= 6 && text,
  ]);
  const errors = kinds.map((alike) => ({
    ...spanOf(alike),
    weight: countResponses(alike) + (alike.some(({ episode }) => reported.get(episode)) ? 1e6 : 0),
    text: () => (alike[0].code === THROTTLED ? [throttleSentence(subjects, alike)] : errorSentences(facts, subjects, alike)),
  }));
  const unlisted = own.filter((failure) => !isShown(failure));
  const reason = unlisted.every(isRoutine) ? 'a retry soon succeeded' : 'a retry soon succeeded or the leader changed';
  const routine = routineCounts(unlisted);
  const events = [
    ...errors,
    ...[shrunkListings, closeEvents, failedAttempts, tlsAlerts, overdueRequests].flatMap((eventsOf) => eventsOf(facts, subjects)),
  ];
  const title = 'Errors and closed connections';
  if (events.length === 0 && onlyCapturedSide(facts.model) === 'requests')
    return { title: 'Errors', note: literal('unknown, since the capture has no responses') };
  // The model keeps no failure for an error that is a normal step of the protocol.
  if (events.length + routine.length === 0) return { title, absent: 'unusual errors', followsFindings: Boolean(findings.rows?.length) };
  const note = message`not listed, since ${reason}: ${say.joined(', ', ...routine)}`;
  return eventSection(facts, title, events, routine.length > 0 ? note : undefined);
}

/** A broker leaves the topics that a client may not describe out of a list of all topics, without an error. */
function shrunkListings(facts: ScopeFacts, { clients }: Subjects): Event[] {
  return clients.flatMap((client) => {
    const { first, latest } = facts.details.requests.listings.get(client) ?? {};
    if (!first || !latest || latest.topics * 2 > first.topics) return [];
    const before = message`it had listed ${say.number(first.topics)} at ${facts.when(first.request.answeredAt)}`;
    const text = () => [
      message`Metadata for all topics listed ${say.pluralize(latest.topics, 'topic')} to ${say.client(client)}; ${before}`,
    ];
    return first === latest ? [] : { first: latest.request.answeredAt, last: latest.request.answeredAt, weight: 1, text };
  });
}

function routineCounts(failures: readonly Failure[]): Message[] {
  const byCode = groupBy(failures, ({ code }) => code);
  return Array.from(byCode, ([code, same]) => message`${say.error(code)} (${say.number(countResponses(same))})`);
}

/** ` to client "a" (User:ann)`; nothing on the page of that client. */
function recipients(subjects: Subjects, failures: NonEmpty<Failure>): Message {
  if (soleClient(subjects) !== undefined) return [];
  const clients = unique(failures, ({ request }) => request.client);
  return message` to ${clients.length === 1 ? say.actor(failures[0].request) : say.clients(clients)}`;
}

function throttleSentence(subjects: Subjects, failures: NonEmpty<Failure>): Message {
  const responses = message`${say.number(countResponses(failures))} ${say.api(failures[0].request.apiKey)} ${say.plural(countResponses(failures), 'response')}`;
  const longest = say.duration(maxOf(failures, ({ longestThrottleMillis }) => longestThrottleMillis));
  return message`${responses}${recipients(subjects, failures)} had a throttle time, of up to ${longest}`;
}

/** `MESSAGE_TOO_LARGE for Produce v13 of topic "a": 30 responses from broker 1 to client "b"`, without the page's own subject. */
function errorHeadline(model: Model, subjects: Subjects, failures: NonEmpty<Failure>): Message {
  const [{ code, request, details }] = failures;
  const topics = failures.flatMap(({ topic }) => topic ?? []);
  const others = failures.flatMap(({ topic, resource }) => (!topic && resource ? [say.resource(resource.typeName, resource.name)] : []));
  const resources = topics.length > 0 && subjects.topics.length !== 1 ? [say.topics(topics), ...others] : others;
  const requestText = say.joined(
    ' ',
    say.api(request.apiKey),
    details.apiVersion !== null && message`v${details.apiVersion}`,
    resources.length > 0 && message`of ${say.list(resources)}`,
  );
  const responses = say.pluralize(countResponses(failures), 'response');
  const senders = subjects.brokers.length > 0 ? [] : message` from ${say.brokers(brokersOf(model, failures))}`;
  return message`${say.error(code)} for ${requestText}: ${responses}${senders}${recipients(subjects, failures)}`;
}

/** Says nothing if each response refused one record. */
function refusedRecordsSentence(failures: NonEmpty<Failure>): Message | false {
  const records = sumOf(failures, (failure) => failure.records);
  const responses = countResponses(failures);
  if (records === 0 || records === responses) return false;
  return responses === 1
    ? message`it refused ${say.pluralize(records, 'record')}`
    : message`they refused ${say.pluralize(records, 'record')}, including any retries`;
}

function errorSentences({ model, details: log, end }: ScopeFacts, subjects: Subjects, failures: NonEmpty<Failure>): Sentences {
  const [first] = failures;
  const { details } = first;
  const acl = missingAcl(model, first);
  const refusal = refusalOf(model, first);
  const [sentRequest, ...otherRequests] = unique(failures, (failure) => log.requests.failed.get(failure.request.sentAt)).filter(
    (each) => each !== undefined,
  );
  const messages = failures.flatMap(({ details: { message: text } }) => (text === null ? [] : [say.quoted(text.replace(/\.$/, ''))]));
  const explanation = refusal && explainRefusal(model, refusal);
  const hint = hintOf(model, first, spanOf(failures).last);
  // The hint says in words that such a commit came from outside the group.
  const fields = details.fields
    .filter(([field, value]) => !(hint?.sentence && field === 'generationIdOrMemberEpoch' && value === -1))
    .map(([field, value]) => message`${literal(field)} ${typeof value === 'number' ? value : say.quoted(value)}`);
  const probableCause = explanation?.probableCause || hint?.probableCause;
  const batchSizes = batchSizeSentence(failures);
  return [
    errorHeadline(model, subjects, failures),
    refusedRecordsSentence(failures),
    messages.length > 0 && message`the broker said ${say.list(messages)}`,
    ...loginSentences(model, first),
    fields.length > 0 && message`the request had ${say.list(fields)}`,
    acl && message`the request needs ${aclMessage(acl)}`,
    acl && furtherAclSentence(first.request.apiKey, acl),
    ...(explanation?.sentences ?? []),
    hint?.sentence,
    probableCause && message`probably ${probableCause}`,
    batchSizes,
    ...errorConfigSentences(model, failures),
    ...(sentRequest && batchSizes === null ? contextOf(model, [sentRequest, ...otherRequests], 'errors') : []),
    outcomeSentence(model, failures, end),
  ];
}

function loginSentences({ logins }: Model, { details: { login, hasOtherNonce } }: Failure): Sentences {
  if (!login?.mechanism) return [];
  const accepted = [...logins.all()].find(({ user }) => user !== null && user === login.user);
  const software = accepted?.software ? message` (${say.quoted(`${accepted.software.name} ${accepted.software.version}`)})` : [];
  return [
    message`the login was by ${typed('text', login.mechanism, login.mechanism)}${login.user === null ? '' : message` as user ${typed('user', login.user)}`}`,
    hasOtherNonce && literal('the SCRAM nonce that the client sent back differs from the one that it got'),
    accepted &&
      message`${say.client(accepted.request.client)}${software} logged in as that user by ${typed('text', accepted.mechanism ?? '?', accepted.mechanism ?? '?')}`,
  ];
}
