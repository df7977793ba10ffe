import { unique } from '../../../../base/collections.ts';
import { PRODUCE } from '../../../../protocol/schema/api-keys.ts';
import { elapsed } from '../../../../request/instants.ts';
import { message } from '../../../../wording/message.ts';
import { committedOffsetsOf } from '../../../entities/offsets.ts';
import { countClients } from '../../../findings/harm.ts';
import { lastRequestAt } from '../../../findings/rule.ts';
import { successorOf } from '../../../inference/brokers/controllers.ts';
import {
  brokerOf,
  cutOffOnlyOneFetch,
  ISR_MILLIS,
  mayHost,
  newAddressOf,
  type Outage,
  waitsByCause,
} from '../../../inference/brokers/outages.ts';
import { withQueued } from '../../../inference/brokers/waits.ts';
import { capturedUntil } from '../../../inference/coverage.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { SILENCE_MILLIS } from '../../../model/servers.ts';
import * as say from '../../../wording/say.ts';
import { describeWaits } from './wait-finding.ts';

const consumedTopics = memoized((model) => unique(committedOffsetsOf(model), ({ topic }) => topic));

/** Returns the phrases for an outage, its impact on clients, and the fields that all findings about outages share. */
export function describeOutage(model: Model, outage: Outage) {
  const { first, back } = outage;
  const broker = brokerOf(model, outage);
  const server = outage.servers[0] ?? broker.servers[0];
  const waits = waitsByCause(model).get(outage) ?? [];
  const ofRecords = waits.filter(({ request }) => request.apiKey === PRODUCE);
  const described = ofRecords.length > 0 ? ofRecords : waits;
  const [wait, ...others] = described.filter(({ millis }) => millis >= SILENCE_MILLIS);
  const hasDelayed = wait !== undefined && !cutOffOnlyOneFetch(model, outage);
  const delay = hasDelayed ? describeWaits(model, [wait, ...others], withQueued(model, described)).fields.harm : null;
  const cutOff = outage.stops.flatMap((stop) => stop.cutOff);
  const waitingClients = unique(waits, ({ request }) => request.client);
  const topics =
    outage.kind === 'shutdown'
      ? []
      : consumedTopics(model).filter((topic) => topic.clusterId === broker.clusterId && mayHost(outage, topic));
  const successor = successorOf(model, outage);
  const moved = newAddressOf(model, outage)?.server;
  return {
    broker: say.broker(broker),
    /** `the broker` or `the controller`. */
    theNode: message`the ${broker.role}`,
    succession:
      successor &&
      message`it was the active controller, and ${say.broker(successor.node)} had taken over that role ${say.duration(elapsed(first, successor.at))} later`,
    newAddress: moved && message`it came back at another address, ${say.server(moved)}`,
    /** The broker with its address. */
    listener: server && broker.nodeId !== null ? message`${say.broker(broker)} (${say.server(server)})` : say.broker(broker),
    clientCount: countClients([...waits.map(({ request }) => request), ...cutOff]),
    millis: elapsed(first, back ?? capturedUntil(model, outage.seenAt)),
    delay,
    fields: {
      first,
      last: back ?? first,
      until: back ?? { ...first, seconds: first.seconds + ISR_MILLIS / 1000 },
      proof: outage.kind === 'shutdown' ? null : (lastRequestAt(cutOff) ?? (wait ?? waits[0])?.request.sentAt ?? null),
      ...(server && { server }),
      about: { brokers: [broker], servers: server ? [server, ...outage.servers] : [], clients: delay ? waitingClients : [] },
      subjects: [outage, ...outage.servers, ...topics, ...waitingClients],
    },
  };
}
