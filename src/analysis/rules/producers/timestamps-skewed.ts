import { groupByFields, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { message } from '../../../wording/message.ts';
import { skewedRecordsOf } from '../../entities/producers/producers.ts';
import { type Finding, findingFromRequests, type Rule } from '../../findings/rule.ts';
import { ageWhenSentMillis, isSkewed } from '../../model/producers/producers.ts';
import * as say from '../../names/say.ts';

/** The units that a producer may use by mistake, each with its length in milliseconds. */
const WRONG_UNITS = [
  { name: 'seconds', millis: 1e3 },
  { name: 'microseconds', millis: 1e-3 },
  { name: 'nanoseconds', millis: 1e-6 },
] as const;

export const timestampsSkewed: Rule = {
  code: 'timestamps-skewed',
  docs: {
    title: 'Skewed record timestamps',
    what:
      "Records have timestamps more than a day before the capture's clock, or more than an hour after it. Retention is measured from " +
      'these timestamps. They are not reported if a response shows that the topic uses LogAppendTime.',
    causes: [
      'The producer sets timestamps in another unit than milliseconds.',
      "The producer's clock is wrong.",
      'The producer copies the timestamps of old events.',
    ],
    routineWhen:
      "Old events are replayed or mirrored, or the capturing host's clock is wrong. With acks=0, the topic may use LogAppendTime even if no response shows it.",
    action: "Check the producer's clock, and check that the producer sets timestamps in milliseconds.",
  },
  find(model) {
    const identityOf = (writes: SkewedWrites) => [
      writes.topic.clusterId,
      writes.request.client.id,
      wrongUnitOf(writes),
      isInFuture(writes),
    ];
    return groupByFields(skewedRecordsOf(model), identityOf).map(findingOf);
  },
};

/** The skewed records that one client wrote to one topic, with the `request` and the `timestamp` of the first. */
type SkewedWrites = ReturnType<typeof skewedRecordsOf>[number];

function findingOf(writes: NonEmpty<SkewedWrites>): Finding {
  const [example] = writes;
  const records = sumOf(writes, (each) => each.records);
  const topics = unique(writes, (each) => each.topic);
  const requests = writes.flatMap((each) => [each.request, each.lastRequest]);
  const clients = requests.map(({ client }) => client);

  const commonFields = { about: { topics }, count: records, resource: example.topic };
  const titleStart = message`${say.client(example.request.client)} wrote records with timestamps`;
  const wrote = message`${say.clients(clients)} wrote ${say.pluralize(records, 'record')} to ${say.topics(topics)}`;

  const unit = wrongUnitOf(example);
  if (unit === null) {
    const skew = say.duration(Math.abs(ageWhenSentMillis(example.request, example.timestamp)));
    const relation = isInFuture(example) ? 'after' : 'before';
    return findingFromRequests(requests, {
      ...commonFields,
      title: message`${titleStart} ${skew} in the ${isInFuture(example) ? 'future' : 'past'}`,
      text: [message`${wrote} with skewed timestamps, the first of them ${skew} ${relation} the capture's clock`],
      action: message`unless these timestamps are intended, check the clocks of ${say.clientsInBrief(clients)} and of the capturing host`,
      harm: null,
    });
  }

  // A timestamp in seconds reads as a date in 1970, so retention deletes its record early. The deletion of other old records doesn't count
  // as a loss, since Kafka Streams deletes old events from its repartition topics on purpose.
  const isLost = unit === 'seconds' && writes.some(({ isDeleted }) => isDeleted);
  const wrongDate = isInFuture(example) ? 'far in the future' : 'in 1970';
  return findingFromRequests(requests, {
    ...commonFields,
    title: message`${titleStart} ${wrongDate}`,
    text: [
      message`${wrote} with timestamps such as ${example.timestamp}, which is ${wrongDate}`,
      isLost && message`retention counts from the timestamp, and the log start offset shows that some of these records are already deleted`,
    ],
    probableCause: message`the timestamps are in ${unit} instead of milliseconds`,
    action: message`make ${say.clientsInBrief(clients)} set timestamps in milliseconds instead of ${unit}, or leave them to its library`,
    // Records stand in for requests here, which can only shorten the time until the next one is overdue.
    course: writes.map((each) => ({ first: each.request.sentAt, last: each.lastRequest.sentAt, count: each.records, successes: null })),
    harm: isLost ? { kind: 'records-lost', count: records } : null,
  });
}

/** The time unit in which the timestamp would be plausible, if there is one. */
function wrongUnitOf({ request, timestamp }: SkewedWrites) {
  return WRONG_UNITS.find(({ millis }) => !isSkewed(request, timestamp * millis))?.name ?? null;
}

function isInFuture({ request, timestamp }: SkewedWrites): boolean {
  return ageWhenSentMillis(request, timestamp) < 0;
}
