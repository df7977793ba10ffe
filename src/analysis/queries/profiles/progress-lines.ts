import { groupByFields } from '../../../base/collections.ts';
import {
  FETCH,
  FIND_COORDINATOR,
  INIT_PRODUCER_ID,
  METADATA,
  PRODUCE,
  SASL_HANDSHAKE,
  SHARE_FETCH,
} from '../../../protocol/schema/api-keys.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { connectionsOf } from '../../entities/connections.ts';
import { countResponses } from '../../entities/failures.ts';
import { onlyBrokerOf, wouldShowAllBrokers } from '../../inference/capture-point.ts';
import { proxyFailures } from '../../inference/connections/proxy-failures.ts';
import { capturedUntil, wouldShow, wouldShowClosing } from '../../inference/coverage.ts';
import { lastingStatuses } from '../../inference/groups/streams.ts';
import { reportedFailures } from '../../inference/requests/triage.ts';
import { preparingApis } from '../../model/life-cycle.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { Profile } from '../../model/profiles.ts';
import * as say from '../../wording/say.ts';
import type { ClientFacts } from './client-facts.ts';
import { type Line, line } from './line.ts';
import { repeats } from './work-lines.ts';

// The sentences of a profile on the client's errors, how far it got, how often it started, and how it ended.

/** A close within this time after the last fetched records is reported relative to that response. */
const RIGHT_AFTER_MILLIS = 2000;
/** A client that is still connected isn't reported as stopped early until this long after its first request. */
const NEXT_STEP_MILLIS = 10_000;
/** A longer silence is reported. A consumer sends a request every few seconds, but a producer need not, so the text draws no conclusion. */
const SILENCE_MILLIS = 60_000;
/** The requests that precede producing or consuming, from the last step to the first. */
const LAST_STEPS = [
  [INIT_PRODUCER_ID, 'asking for a producer id'],
  [FIND_COORDINATOR, 'asking for its coordinator'],
  [METADATA, 'asking for metadata'],
  [SASL_HANDSHAKE, 'the login'],
] as const;

/** Clients with an unanswered request other than a setup request. A request that is too large or malformed appears in no profile. */
const withUnansweredWork = memoized(
  ({ connections }) =>
    new Set(connections.unanswered.all().flatMap(({ request }) => (preparingApis.has(request.apiKey) ? [] : request.client))),
);

export function progressLines(model: Model, facts: ClientFacts): Line[] {
  return [errorLine(model, facts), statusLine(facts), lastStepLine(model, facts), lifeCycleLine(model, facts)].filter(
    (each) => each !== null,
  );
}

function errorLine(model: Model, { failures }: ClientFacts): Line | null {
  if (failures.length === 0) return null;
  const byError = groupByFields(failures, ({ code, request }) => [code, request.apiKey]).map((same) => ({
    ...same[0],
    count: countResponses(same),
    isUnusual: same.some((failure) => reportedFailures(model).has(failure)),
  }));
  const texts = byError
    .sort((one, other) => Number(other.isUnusual) - Number(one.isUnusual) || other.count - one.count)
    .map(({ code, request, count }) => message`${say.error(code)} for ${say.api(request.apiKey)}${repeats(count)}`);
  return { ...line(message`Got ${say.list(texts)}`, byError.some(({ isUnusual }) => isUnusual) && 'errors'), brief: [] };
}

function statusLine({ members }: ClientFacts): Line | null {
  const statuses = members.flatMap(lastingStatuses).map(({ name, detail }) => message`${literal(name)} (${say.quoted(detail)})`);
  return statuses.length === 0 ? null : line(message`Its Streams group reported ${say.list(statuses)}`, 'errors');
}

/** Whether a client neither produced nor fetched, although it had time to. */
function isWithoutWork(model: Model, { requests, lifeCycle, client, sharesConnections }: Profile): boolean {
  const isWorking = [PRODUCE, FETCH, SHARE_FETCH].some((apiKey) => requests.has(apiKey));
  if (isWorking || sharesConnections || client.nodeId !== null) return false;
  return lifeCycle.end !== null || elapsed(lifeCycle.firstRequest.sentAt, model.capture.end) > NEXT_STEP_MILLIS;
}

/** Whether a client started during the capture, and then sent only the requests that precede producing or consuming. */
export function hasOnlyPrepared(model: Model, profile: Profile): boolean {
  if (profile.lifeCycle.wasRunning || !isWithoutWork(model, profile) || withUnansweredWork(model).has(profile.client)) return false;
  return profile.requests.keys().every((apiKey) => preparingApis.has(apiKey));
}

/** For a client that neither produced nor fetched: the last step that it reached. */
function lastStepLine(model: Model, { profile, members, stages }: ClientFacts): Line | null {
  const { requests, lifeCycle } = profile;
  if (!isWithoutWork(model, profile)) return null;
  const stopped = (text: Message) => line(text, 'stopped-early');
  const isConsumer = profile.settings.has('max.poll.interval.ms');
  if (isConsumer && members.length > 0 && members.every(({ assignment, hadPartitions }) => assignment !== null && !hadPartitions))
    return stopped(message`Joined its group, but was assigned no partition`);
  if (lifeCycle.wasRunning || !wouldShowAllBrokers(model)) return null;
  if (isConsumer && members.length === 0) return stopped(message`Tried to join its group, but the capture shows no successful join`);
  const synced = stages.includes('sync') ? ' and got its assignment' : '';
  if (isConsumer) return stopped(message`Joined its group${synced}, but the capture shows no Fetch from it`);
  if (!hasOnlyPrepared(model, profile)) return null;
  const [, step = 'connecting'] = LAST_STEPS.find(([apiKey]) => requests.has(apiKey)) ?? [];
  const used = lifeCycle.connections > 2 ? message` used ${say.pluralize(lifeCycle.connections, 'connection')} and` : [];
  return stopped(message`It${used} got as far as ${literal(step)}, but the capture shows no Produce or Fetch from it`);
}

function lifeCycleLine(model: Model, facts: ClientFacts): Line | null {
  const { profile, members, departures, writes, reads } = facts;
  const { starts, restarts, quickRuns, end } = profile.lifeCycle;
  const removals = members.filter((member) => member.end?.how === 'removed').length;
  const joins = members.filter(({ isNew }) => isNew).length;
  const endsWithoutLeaving = end?.by === 'client' && departures.some(({ member }) => member === members.at(-1));
  const earlier = departures.length - Number(endsWithoutLeaving);
  const ending = endingOf(model, facts, endsWithoutLeaving);
  const clauses = say.joined(
    '; ',
    restarts > 0 && message`restarted ${say.times(restarts)}`,
    quickRuns > 0 && message`bootstrapped again ${say.times(quickRuns)} right after closing its connections`,
    removals > 0 && message`was removed from its group ${say.times(removals)}`,
    joins > Math.max(1, starts) && message`joined as a new member ${say.times(joins)}`,
    earlier > 0 && message`disconnected ${say.times(earlier)} without leaving its group`,
    ending?.text,
  );
  if (clauses.length === 0) return null;
  // Restarts and closes are unusual only for applications. They are normal for tools and scripts, and brokers don't count either.
  if (profile.client.nodeId !== null || writes.length + reads.length + members.length === 0) return line(clauses);
  // Kafka Streams stays in its group on purpose, so that a restart moves no tasks (`internal.leave.group.on.close`).
  const isStreams = profile.settings.get('partition.assignment.strategy')?.includes('stream') === true;
  const isUnusualDeparture = departures.length > 0 && !isStreams;
  const endingTraits = endsWithoutLeaving && isUnusualDeparture ? [] : (ending?.traits ?? []);
  return line(clauses, restarts > 0 && 'restarted', isUnusualDeparture && 'closed-without-leaving', ...endingTraits);
}

function endingOf(model: Model, { profile, members }: ClientFacts, isWithoutLeaving: boolean): Line | null {
  const { client, lifeCycle, latestDelivery } = profile;
  const { end, lastRequest } = lifeCycle;
  const until = capturedUntil(model, lastRequest.server);
  // A client may go on with the other brokers, and close a connection that it no longer uses. But a member needs its coordinator.
  const broker = members.length === 0 ? onlyBrokerOf(model, client) : null;
  if (end === null) {
    const silence = elapsed(lastRequest.answeredAt, until);
    if (!(silence > SILENCE_MILLIS && wouldShowClosing(model) && wouldShow(model, lastRequest, lastRequest.answeredAt, until))) return null;
    if (broker)
      return line(message`sent nothing to ${say.broker(broker)} in the last ${say.duration(silence)}; it may have used other brokers`);
    const where = wouldShowAllBrokers(model) ? '' : ' to the captured brokers';
    return line(message`sent nothing${where} in the last ${say.duration(silence)} of the capture`, 'silent');
  }
  const rest = elapsed(end.at, until);
  const when: Message = rest >= 1000 ? message` ${say.duration(rest)} before the capture ended` : [];
  const last = lifeCycle.connections === 1 ? 'its connection' : 'its last connection';
  const endedLast = connectionsOf(model, client).filter(({ ended }) => ended && !isAfter(end.at, ended));
  if (endedLast.some(({ outcome }) => outcome === 'reset-by-network'))
    return line(message`a firewall or proxy reset ${last}${when}`, 'ended');
  if (endedLast.some((each) => proxyFailures(model).has(each))) return line(message`a local proxy closed ${last}${when}`, 'ended');
  if (end.by === 'server') return line(message`the broker closed ${last}${when}`, 'ended');
  const all = lifeCycle.connections === 1 ? 'its connection' : 'its connections';
  if (members.at(-1)?.end?.how === 'left') return line(message`left its group and closed ${all}${when}`, 'ended');
  if (broker) return line(message`closed ${all} to ${say.broker(broker)}${when}`);
  if (!isWithoutLeaving) return line(message`closed ${all}${when}`, 'ended');
  const sinceRecords = elapsed(latestDelivery?.answeredAt ?? null, end.at);
  const isRightAfter = sinceRecords >= 0 && sinceRecords < RIGHT_AFTER_MILLIS;
  const moment = isRightAfter ? message` ${say.duration(sinceRecords)} after it last got records` : when;
  return line(message`closed ${all}${moment}, without leaving its group`, 'ended');
}
