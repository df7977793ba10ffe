import { groupByFields, maxOf, unique } from '../../../base/collections.ts';
import { PRODUCE } from '../../../protocol/schema/api-keys.ts';
import { TIMEOUT_MILLIS } from '../../../request/timings.ts';
import { type Message, message } from '../../../wording/message.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import { findingFrom, type Rule } from '../../findings/rule.ts';
import { isStreamsClient } from '../../inference/groups/streams.ts';
import { networkCauses } from '../../inference/network/path-faults.ts';
import { exceedsError, heightOf, MIN_RISE_SECONDS, type Rise, riseOf, risesIn } from '../../inference/trend.ts';
import type { Sender } from '../../model/producers.ts';
import { instantAt, type Point, secondsAt } from '../../model/series.ts';
import * as say from '../../wording/say.ts';
import { byService } from '../../wording/services.ts';

const MIN_GROWTH_MILLIS = 3000;
const MIN_STEP_MILLIS = 2000;
/** Older records would have expired in the producer (`message.timeout.ms` of librdkafka), so their timestamps must be event times. */
const MAX_QUEUED_MILLIS = 300_000;
const MAX_NAMED_SERVICES = 5;

export const producerBacklog: Rule = {
  code: 'producer-backlog',
  docs: {
    title: 'Producer backlog',
    what: 'A producer creates records faster than it can send them. The time from the timestamp of a record to its request keeps growing.',
    causes: [
      'A quota throttles the producer.',
      'The brokers or the network are slow.',
      'The batches are too small for the rate of records.',
    ],
    routineWhen: 'A bulk load writes as fast as it can.',
    action:
      'Check quotas and Produce latency. Raise batch.size and linger.ms, or enable compression, before records expire at ' +
      "delivery.timeout.ms. Keep batch.size below the topic's max.message.bytes. The Java producer will not start if its " +
      'delivery.timeout.ms is set lower than linger.ms plus request.timeout.ms.',
  },
  causedBy: ['change-broke-requests', 'throttled', 'broker-unresponsive', 'broker-stopped', ...networkCauses, 'answers-slow'],
  isUnspecific: true,
  *find(model) {
    const backlogs = [...model.producers.senders.values()]
      .flatMap((sender) => backlogOf(sender) ?? [])
      .sort((one, other) => other.growth - one.growth);
    for (const same of groupByFields(backlogs, ({ request }) => [clusterIdOf(model, request.server), request.client.id])) {
      const [{ request, growth, from, onset, peak, end, latest }] = same;
      const requests = same.map((each) => each.request);
      const clients = unique(requests, ({ client }) => client);
      const effect = message`${say.clients(clients)} built up a backlog`;
      yield findingFrom(requests, {
        title: titleFor(say.client(request.client)),
        text: [
          effect,
          message`the age of the records when they were sent grew by ${say.duration(growth)} within ${say.duration((peak.time - from.time) * 1000)}`,
          end && same.every(hasCleared) && message`the backlog cleared ${say.duration((end.time - peak.time) * 1000)} after its peak`,
        ],
        action: message`send larger batches (batch.size and linger.ms, or your library's equivalents) or compress them, before records expire in the producer. Keep batches below the topic's max.message.bytes`,
        peak: growth,
        first: instantAt(from.time),
        beganBy: instantAt(onset.time),
        last: instantAt((end ?? latest).time),
        proof: request.sentAt,
        evidence: { view: 'lines', apis: [PRODUCE], clients, since: instantAt(onset.time) },
        harm: end || growth < TIMEOUT_MILLIS ? null : { kind: 'blocked', clients: same.length, millis: growth, effect },
        subjects: [...clients, ...unique(requests, ({ server }) => server)],
      });
    }
  },
  sumUp(findings, model) {
    const clients = findings.flatMap(({ about }) => about.clients ?? []).map(({ id, host }) => model.clients.of(id, host));
    const services = byService(model, clients, (client) => client);
    const [first, ...others] = services;
    const who = first && others.length === 0 ? first.id : say.pluralize(new Set(clients).size, 'producer');
    const names = say.clientList(
      services.map((service) => service.clients),
      (_, index) => services[index]?.name ?? [],
      MAX_NAMED_SERVICES,
    );
    const growth = say.duration(maxOf(findings, ({ peak = 0 }) => peak));
    return {
      title: titleFor(who),
      text: [message`the age of the records when they were sent grew by up to ${growth}`, message`this affected ${names}`],
    };
  },
};

function titleFor(producers: Message): Message {
  return message`${producers} fell behind: records waited longer and longer to be sent`;
}

/** Whether the age fell back, and stayed low. */
function hasCleared({ from, peak, end, latest }: Rise): boolean {
  return end !== null && latest.value < (from.value + peak.value) / 2;
}

/**
 * Detects that records are older and older when they are sent. Only growth counts, because clocks differ. A producer that hardly
 * waits for the broker has no queue; their age grows because it copies timestamps from its input.
 */
function backlogOf(sender: Sender) {
  const { request, age } = sender;
  // Kafka Streams gives its output the timestamps of its input, so their age is not the time in the producer's queue.
  if (isStreamsClient(request.client)) return null;

  const ages = age.samples();
  const rise = risesIn(ages, (points) => riseOf(points) ?? riseInSteps(points)).find(
    (each) =>
      heightOf(each) >= MIN_GROWTH_MILLIS &&
      Math.abs(each.from.value) <= MAX_QUEUED_MILLIS &&
      exceedsError(each, age.error(each.from.time, each.peak.time)) &&
      wasBusy(sender, each),
  );
  if (rise === undefined) return null;
  const onset = ages.find(({ time, value }) => time > rise.from.time && value - rise.from.value >= MIN_GROWTH_MILLIS) ?? rise.peak;
  return { ...rise, request, growth: heightOf(rise), onset };
}

/** Whether the producer waited for the broker for half as long as the rise took, while the records of the rise may have been queued. */
function wasBusy({ waited, waitedMillis, lastRequest }: Sender, rise: Rise): boolean {
  const { from, peak } = rise;
  const waitedUntil = (time: number) => (time >= secondsAt(lastRequest?.answeredAt) ? waitedMillis : (waited?.at(time) ?? 0));
  const margin = heightOf(rise) / 1000;
  return (waitedUntil(peak.time + margin) - waitedUntil(from.time - margin)) / 1000 >= (peak.time - from.time) / 2;
}

/** A throttled producer sends too rarely to show a gradual rise. Two large steps in a row are still more than one pause. */
function riseInSteps(points: readonly Point[]): Rise | null {
  const highest = maxOf(points, ({ value }) => value);
  const at = points.findIndex(({ value }) => value === highest);
  const [from, middle, peak] = at < 2 ? [] : points.slice(at - 2);
  if (from === undefined || middle === undefined || peak === undefined || peak.time - from.time < MIN_RISE_SECONDS) return null;
  if (Math.min(middle.value - from.value, peak.value - middle.value) < MIN_STEP_MILLIS) return null;
  const end = points.slice(at).find(({ value }) => value <= from.value) ?? null;
  return { from, peak, end, latest: points.at(-1) ?? peak };
}
