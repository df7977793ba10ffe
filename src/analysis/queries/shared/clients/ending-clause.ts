import { elapsed, isBefore } from '../../../../request/instants.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Broker } from '../../../entities/brokers/brokers.ts';
import { connectionsOf } from '../../../entities/connections/connections.ts';
import { showsAllBrokers } from '../../../inference/capture/capture-point.ts';
import { onlyCapturedBrokerFor } from '../../../inference/capture/captured-broker.ts';
import { capturedUntil } from '../../../inference/capture/captured-spans.ts';
import { wouldShowTraffic } from '../../../inference/capture/coverage.ts';
import { wouldShowClosing } from '../../../inference/capture/tcp-coverage.ts';
import { proxyFailures } from '../../../inference/connections/proxy-failures.ts';
import type { LifeCycle } from '../../../model/clients/life-cycle.ts';
import type { Profile } from '../../../model/clients/profile.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import type { ClientFacts } from './client-facts.ts';
import { line, type ProfileSentence } from './line.ts';

/** A close within this time after the last fetched records is reported relative to that response. */
const RIGHT_AFTER_MILLIS = 2000;
/** A close is reported relative to the end of the capture if it came at least this much earlier. */
const MIN_MILLIS_BEFORE_END = 1000;
/** A longer silence is reported. A consumer sends a request every few seconds, but a producer need not, so the text draws no conclusion. */
const SILENCE_MILLIS = 60_000;

/** When the client's last connection was closed, and by which side. */
type LastClose = NonNullable<LifeCycle['end']>;

/** How a client's activity ended; null if it kept running. The tags `ended` and `silent` mark the client as unusual. */
export function endingClause(model: Model, facts: ClientFacts): ProfileSentence | null {
  const lastClose = facts.profile.lifeCycle.end;
  return lastClose === null ? silenceClause(model, facts) : closeClause(model, facts, lastClose);
}

/** For a client that is still connected, but has sent nothing for a long time. */
function silenceClause(model: Model, facts: ClientFacts): ProfileSentence | null {
  const { lastRequest } = facts.profile.lifeCycle;
  const captureEnd = capturedUntil(model, lastRequest.server);
  const silenceMillis = elapsed(lastRequest.answeredAt, captureEnd);
  const isLongSilence = silenceMillis > SILENCE_MILLIS;
  if (!isLongSilence) return null;

  const wouldShowCloseOrRequest = wouldShowClosing(model) && wouldShowTraffic(model, lastRequest, lastRequest.answeredAt, captureEnd);
  if (!wouldShowCloseOrRequest) return null;

  const duration = say.duration(silenceMillis);
  const broker = possiblyAbandonedBroker(model, facts);
  if (broker) return line(message`sent nothing to ${say.broker(broker)} in the last ${duration}; it may have used other brokers`);

  const destination = showsAllBrokers(model) ? '' : ' to the captured brokers';
  return line(message`sent nothing${destination} in the last ${duration} of the capture`, 'silent');
}

/**
 * If the capture shows the client at only one broker of the cluster, returns that broker. A silence or a close there doesn't prove that the
 * client stopped, since it may have gone on with other brokers. Null for a group member, which always needs its coordinator.
 */
function possiblyAbandonedBroker(model: Model, { profile, members }: ClientFacts): Broker | null {
  return members.length === 0 ? onlyCapturedBrokerFor(model, profile.client) : null;
}

/** Who closed the client's last connection, and when: `left its group and closed its connections 5 s before the capture ended`. */
function closeClause(model: Model, facts: ClientFacts, close: LastClose): ProfileSentence {
  const { profile, members } = facts;
  const { lifeCycle } = profile;
  const millisBeforeEnd = elapsed(close.at, capturedUntil(model, lifeCycle.lastRequest.server));
  const when = millisBeforeEnd >= MIN_MILLIS_BEFORE_END ? message` ${say.duration(millisBeforeEnd)} before the capture ended` : [];

  const closeByOthers = closeByOthersText(model, profile, close);
  if (closeByOthers !== null) return line(message`${closeByOthers}${when}`, 'ended');

  const connections = lifeCycle.connections === 1 ? 'its connection' : 'its connections';
  if (members.at(-1)?.end?.how === 'left') return line(message`left its group and closed ${connections}${when}`, 'ended');

  const broker = possiblyAbandonedBroker(model, facts);
  if (broker) return line(message`closed ${connections} to ${say.broker(broker)}${when}`);

  if (!endsWithoutLeaving(facts)) return line(message`closed ${connections}${when}`, 'ended');
  return line(message`closed ${connections}${rightAfterRecordsText(profile, close) ?? when}, without leaving its group`, 'ended');
}

/** Null if the client itself closed its last connection. */
function closeByOthersText(model: Model, { client, lifeCycle }: Profile, close: LastClose): Message | null {
  const lastClosedConnections = connectionsOf(model, client).filter(({ ended }) => ended && !isBefore(ended, close.at));
  const connection = lifeCycle.connections === 1 ? 'its connection' : 'its last connection';

  if (lastClosedConnections.some(({ outcome }) => outcome === 'reset-by-network')) return message`a firewall or proxy reset ${connection}`;
  if (lastClosedConnections.some((each) => proxyFailures(model).has(each))) return message`a local proxy closed ${connection}`;
  if (close.by === 'server') return message`the broker closed ${connection}`;
  return null;
}

/** Whether the client closed its last connection while it was still a member of its group. */
export function endsWithoutLeaving({ profile, members, departures }: ClientFacts): boolean {
  return profile.lifeCycle.end?.by === 'client' && departures.some(({ member }) => member === members.at(-1));
}

function rightAfterRecordsText({ latestDelivery }: Profile, close: LastClose): Message | null {
  if (latestDelivery === null) return null;

  const millis = elapsed(latestDelivery.answeredAt, close.at);
  const isRightAfter = millis >= 0 && millis < RIGHT_AFTER_MILLIS;
  return isRightAfter ? message` ${say.duration(millis)} after it last got records` : null;
}
