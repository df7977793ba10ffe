import { isNonEmpty, unique } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { PRODUCE } from '../../../protocol/schema/api-keys.ts';
import { elapsed } from '../../../request/instants.ts';
import { type Message, message } from '../../../wording/message.ts';
import { committedOffsetsOf } from '../../entities/consumers/offsets.ts';
import type { Topic } from '../../entities/topics/topics.ts';
import { type Course, UNDECIDED } from '../../findings/course.ts';
import { countClients } from '../../findings/harm.ts';
import { lastRequestAt } from '../../findings/rule.ts';
import { successorOf } from '../../inference/brokers/outages/controllers.ts';
import { lastMissingAtLeaders } from '../../inference/brokers/outages/missing-followers.ts';
import { brokerOf, type Outage } from '../../inference/brokers/outages/outage.ts';
import { ISR_REMOVAL_MILLIS } from '../../inference/brokers/outages/outage-delays.ts';
import { newAddressOf } from '../../inference/brokers/outages/outage-ends.ts';
import { cutOffOnlyOneFetch, waitsByCause } from '../../inference/brokers/outages/outage-waits.ts';
import { mayHost } from '../../inference/brokers/outages/outages.ts';
import { isSeenAgain } from '../../inference/brokers/outages/stop-impact.ts';
import { type ResponseWait, withQueued } from '../../inference/brokers/waits.ts';
import { capturedUntil } from '../../inference/capture/captured-spans.ts';
import { SILENCE_MILLIS } from '../../model/brokers/servers.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { failedConnections } from '../connections/per-server.ts';
import { describeWaits, pendingWaits } from './wait-finding.ts';

export type OutageDescription = ReturnType<typeof describeOutage>;

/** Returns the phrases for an outage, its impact on clients, and the fields that all findings about outages share. */
export function describeOutage(model: Model, outage: Outage) {
  const { first, recoveredAt } = outage;
  const broker = brokerOf(model, outage);
  const server = outage.servers[0] ?? broker.servers[0];

  const waits = waitsByCause(model).get(outage) ?? [];
  const waitingClients = unique(waits, ({ request }) => request.client);
  const cutOffRequests = outage.stops.flatMap((stop) => stop.cutOff);
  const delayHarm = harmOfWaits(model, outage, waits);
  const harmedClients = delayHarm ? waitingClients : [];
  const isrRemovalAt = { ...first, seconds: first.seconds + ISR_REMOVAL_MILLIS / 1000 };

  return {
    broker: say.broker(broker),
    /** The broker with its address. */
    listener: server && broker.nodeId !== null ? message`${say.broker(broker)} (${say.server(server)})` : say.broker(broker),
    /** `the broker` or `the controller`. */
    theNode: message`the ${broker.role}`,
    successorSentence: successorSentence(model, outage),
    newAddressSentence: newAddressSentence(model, outage),
    clientCount: countClients([...waits.map(({ request }) => request), ...cutOffRequests]),
    /** How long the outage lasted within the capture. */
    millis: elapsed(first, recoveredAt ?? capturedUntil(model, outage.observedServer)),
    /** Null unless clients had to wait for so long that they may have timed out. */
    delayHarm,
    fields: {
      first,
      last: recoveredAt ?? first,
      // A broker that stays down can cause other findings until it has been removed from the ISR.
      until: recoveredAt ?? isrRemovalAt,
      course: courseOf(model, outage, waits),
      proof: provingPacket(outage, waits),
      ...(server && { server }),
      about: { brokers: [broker], servers: server ? [server, ...outage.servers] : [], clients: harmedClients },
      subjects: [outage, ...outage.servers, ...affectedTopics(model, outage), ...waitingClients],
    },
  };
}

/**
 * What shows that the broker has not come back unseen: clients that still wait for it or fail to connect, and leaders that get no Fetch
 * from it. Clients stop trying once Metadata no longer lists the broker.
 */
function courseOf(model: Model, outage: Outage, waits: readonly ResponseWait[]): Course {
  if (outage.recoveredAt !== null) return [{ confirmedAt: outage.recoveredAt, isOver: true }];

  const waitSigns = outage.kind === 'unresponsive' ? pendingWaits(waits) : [];
  if (isSeenAgain(model, outage)) return waitSigns;

  const attempts = outage.stops.flatMap(({ failedAttempts }) => failedAttempts);
  const leaderSigns = lastMissingAtLeaders(model, outage).map((confirmedAt) => ({ confirmedAt, isOver: false }));
  return [UNDECIDED, ...waitSigns, ...failedConnections(model, attempts), ...leaderSigns];
}

function harmOfWaits(model: Model, outage: Outage, waits: readonly ResponseWait[]) {
  const reportedWaits = preferProduce(waits);
  const longWaits = reportedWaits.filter(isLong);
  if (!isNonEmpty(longWaits)) return null;
  // A single Fetch that a controlled shutdown left unanswered is harmless, since its client fetches from the new leader instead.
  if (cutOffOnlyOneFetch(model, outage)) return null;

  const allDelayedResponses = withQueued(model, reportedWaits);
  return describeWaits(model, longWaits, allDelayedResponses).fields.harm;
}

/** If Produce requests had to wait, a finding names only those. */
function preferProduce(waits: readonly ResponseWait[]): readonly ResponseWait[] {
  const produceWaits = waits.filter(({ request }) => request.apiKey === PRODUCE);
  return produceWaits.length > 0 ? produceWaits : waits;
}

function isLong({ overdueMillis }: ResponseWait): boolean {
  return overdueMillis >= SILENCE_MILLIS;
}

function successorSentence(model: Model, outage: Outage): Message | null {
  const successor = successorOf(model, outage);
  if (successor === undefined) return null;

  const failoverTime = say.duration(elapsed(outage.first, successor.at));
  return message`it was the active controller, and ${say.broker(successor.node)} had taken over that role ${failoverTime} later`;
}

function newAddressSentence(model: Model, outage: Outage): Message | null {
  const connection = newAddressOf(model, outage);
  return connection ? message`it came back at another address, ${say.server(connection.server)}` : null;
}

/** The packet of a request that the outage cut off or delayed. Null for a controlled shutdown, which `outage.first` already proves. */
function provingPacket(outage: Outage, waits: readonly ResponseWait[]): PacketPosition | null {
  if (outage.kind === 'shutdown') return null;

  const lastCutOffAt = lastRequestAt(outage.stops.flatMap((stop) => stop.cutOff));
  if (lastCutOffAt) return lastCutOffAt;

  const wait = preferProduce(waits).find(isLong) ?? waits[0];
  return wait?.request.sentAt ?? null;
}

const consumedTopics = memoized((model) => unique(committedOffsetsOf(model), ({ topic }) => topic));

/** The topics whose consumers the outage may have held up. */
function affectedTopics(model: Model, outage: Outage): Topic[] {
  if (outage.kind === 'shutdown') return [];

  const { clusterId } = brokerOf(model, outage);
  return consumedTopics(model).filter((topic) => topic.clusterId === clusterId && mayHost(outage, topic));
}
