import { groupByFields } from '../../../../base/collections.ts';
import {
  FETCH,
  FIND_COORDINATOR,
  INIT_PRODUCER_ID,
  METADATA,
  PRODUCE,
  SASL_HANDSHAKE,
  SHARE_FETCH,
} from '../../../../protocol/schema/api-keys.ts';
import { elapsed } from '../../../../request/instants.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { countResponses } from '../../../entities/failures.ts';
import { lacksBrokers } from '../../../inference/capture/capture-point.ts';
import { lastingStatuses } from '../../../inference/groups/streams.ts';
import { reportedFailures } from '../../../inference/requests/triage.ts';
import type { Profile } from '../../../model/clients/profile.ts';
import { preparingApis } from '../../../model/clients/start-up-apis.ts';
import { type Model, memoized } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import type { ClientFacts } from './client-facts.ts';
import { lifeCycleLine } from './life-cycle-line.ts';
import { line, type ProfileSentence } from './line.ts';
import { repeats } from './work-lines.ts';

// The sentences of a profile on the client's errors, how far it got, how often it started, and how it ended.

/** A client that is still connected isn't reported as stopped early until this long after its first request. */
const NEXT_STEP_MILLIS = 10_000;
/** A client normally needs two connections: one to bootstrap, and one for its work. A higher number is mentioned. */
const USUAL_CONNECTIONS = 2;
/** The requests that precede producing or consuming, in the order in which a client sends them. */
const SETUP_STEPS = [
  { apiKey: SASL_HANDSHAKE, name: 'the login' },
  { apiKey: METADATA, name: 'asking for metadata' },
  { apiKey: FIND_COORDINATOR, name: 'asking for its coordinator' },
  { apiKey: INIT_PRODUCER_ID, name: 'asking for a producer id' },
];

/**
 * The clients with an unanswered request other than a setup request. A request that is too large or malformed is missing from the client's
 * profile, so the profile alone would suggest that the client never got beyond its setup.
 */
const clientsWithUnansweredWork = memoized(({ connections }) => {
  const unansweredWork = connections.unanswered.all().filter(({ request }) => !preparingApis.has(request.apiKey));
  return new Set(unansweredWork.map(({ request }) => request.client));
});

export function progressLines(model: Model, facts: ClientFacts): ProfileSentence[] {
  const lines = [errorLine(model, facts), statusLine(facts), stoppedEarlyLine(model, facts), lifeCycleLine(model, facts)];
  return lines.filter((each) => each !== null);
}

/**
 * `Got NOT_COORDINATOR for Heartbeat ×3`. The unusual errors, which a finding reports, come before the others. Both parts are sorted by
 * frequency. The empty `brief` leaves the sentence out of the client's page.
 */
function errorLine(model: Model, { failures }: ClientFacts): ProfileSentence | null {
  if (failures.length === 0) return null;

  const errors = groupByFields(failures, ({ code, request }) => [code, request.apiKey]).map((occurrences) => ({
    code: occurrences[0].code,
    apiKey: occurrences[0].request.apiKey,
    count: countResponses(occurrences),
    isUnusual: occurrences.some((failure) => reportedFailures(model).has(failure)),
  }));
  errors.sort((one, other) => other.count - one.count);
  const unusualErrors = errors.filter(({ isUnusual }) => isUnusual);
  const otherErrors = errors.filter(({ isUnusual }) => !isUnusual);

  const texts = [...unusualErrors, ...otherErrors].map(
    ({ code, apiKey, count }) => message`${say.error(code)} for ${say.api(apiKey)}${repeats(count)}`,
  );
  return { text: message`Got ${say.list(texts)}`, traits: unusualErrors.length > 0 ? ['errors'] : [], brief: [] };
}

function statusLine({ members }: ClientFacts): ProfileSentence | null {
  const statuses = members.flatMap(lastingStatuses).map(({ name, detail }) => message`${literal(name)} (${say.quoted(detail)})`);
  return statuses.length === 0 ? null : line(message`Its Streams group reported ${say.list(statuses)}`, 'errors');
}

/** For a client that neither produced nor fetched: the last step that it reached. */
function stoppedEarlyLine(model: Model, facts: ClientFacts): ProfileSentence | null {
  const { profile } = facts;
  if (!isWithoutWork(model, profile)) return null;

  // This setting is known only from a request to join a group, which carries it as the rebalance timeout.
  const isConsumer = profile.settings.has('max.poll.interval.ms');
  const text = isConsumer ? lastGroupStepText(model, facts) : lastSetupStepText(model, profile);
  return text === null ? null : line(text, 'stopped-early');
}

function lastGroupStepText(model: Model, { profile, members, stages }: ClientFacts): Message | null {
  const hasJoined = members.length > 0;
  const hasOnlyEmptyAssignments = members.every(({ assignment, hadPartitions }) => assignment !== null && !hadPartitions);
  if (hasJoined && hasOnlyEmptyAssignments) return message`Joined its group, but was assigned no partition`;

  // The missing step may have happened before the capture began, or at another broker.
  if (profile.lifeCycle.wasRunning || lacksBrokers(model)) return null;
  if (!hasJoined) return message`Tried to join its group, but the capture shows no successful join`;

  const assignment = stages.includes('sync') ? ' and got its assignment' : '';
  return message`Joined its group${assignment}, but the capture shows no Fetch from it`;
}

function lastSetupStepText(model: Model, profile: Profile): Message | null {
  if (lacksBrokers(model) || !hasOnlyPrepared(model, profile)) return null;

  const step = SETUP_STEPS.findLast(({ apiKey }) => profile.requests.has(apiKey))?.name ?? 'connecting';
  const { connections } = profile.lifeCycle;
  const connectionUse = connections > USUAL_CONNECTIONS ? message` used ${say.pluralize(connections, 'connection')} and` : [];
  return message`It${connectionUse} got as far as ${literal(step)}, but the capture shows no Produce or Fetch from it`;
}

/** Whether a client started during the capture, and then sent only the requests that precede producing or consuming. */
export function hasOnlyPrepared(model: Model, profile: Profile): boolean {
  if (profile.lifeCycle.wasRunning || !isWithoutWork(model, profile)) return false;
  if (clientsWithUnansweredWork(model).has(profile.client)) return false;

  return profile.requests.keys().every((apiKey) => preparingApis.has(apiKey));
}

/** Whether a client neither produced nor fetched, although it had time to. */
function isWithoutWork(model: Model, { requests, lifeCycle, client, sharesConnections }: Profile): boolean {
  const isWorking = [PRODUCE, FETCH, SHARE_FETCH].some((apiKey) => requests.has(apiKey));
  const isBroker = client.nodeId !== null;
  // On a shared connection, the work may have followed under another client id.
  if (isWorking || isBroker || sharesConnections) return false;

  return lifeCycle.end !== null || elapsed(lifeCycle.firstRequest.sentAt, model.capture.end) > NEXT_STEP_MILLIS;
}
