import { groupBy, groupByFields, maxOf, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { sizeOf } from '../../../protocol/decode/shares.ts';
import { compareTimes } from '../../../request/instants.ts';
import { type Message, message } from '../../../wording/message.ts';
import { type SharePartition, shareDeliveriesIn, sharePartitionsOf } from '../../entities/shares.ts';
import { type Finding, findingFromRequests, type Rule } from '../../findings/rule.ts';
import { type Model, memoized } from '../../model/model.ts';
import { secondsAt, secondsOf } from '../../model/series.ts';
import { type Acquisition, hasExpired, MIN_DELIVERY_LIMIT } from '../../model/share-partitions.ts';
import * as say from '../../wording/say.ts';
import { groupConfigAt, offsetsIn, shareApis } from './shared/share-groups.ts';

// An acquisition is one delivery of a range of records to a member of a share group. The broker archives records that it will not deliver
// again, either because a member rejected them or because they reached the delivery limit.

const LIMIT_KEY = 'share.delivery.count.limit';
/** `ShareGroupConfig.SHARE_GROUP_DELIVERY_COUNT_LIMIT_DEFAULT` */
const DEFAULT_LIMIT = 5;
/** A member that keeps fetching would have got a released record again within this time. */
const REDELIVERY_SECONDS = 2;

export const deliveryLimitReached: Rule = {
  code: 'delivery-limit-reached',
  docs: {
    title: 'Records of a share group reached the delivery limit',
    what:
      'Records were delivered to a share group as often as share.delivery.count.limit allows, and were not accepted. ' +
      'The broker does not deliver them to that group again, and no request fails.',
    causes: [
      'The application fails on the record, and releases it.',
      'The record crashes each member that gets it. The broker releases the records of a member whose connection closes.',
      'Processing takes longer than share.record.lock.duration.ms.',
    ],
    routineWhen: 'The application relies on the limit to discard records that it cannot process.',
    action:
      'Read the records at these offsets with an ordinary consumer, as long as the topic retains them. ' +
      "Look in the application's log for why it could not process them.",
  },
  causedBy: ['lock-expired'],
  *find(model) {
    const discards = sharePartitionsOf(model)
      .flatMap((share) => share.acquisitions.flatMap((acquisition) => discardOf(model, share, acquisition) ?? []))
      .sort((one, other) => compareTimes(one.acquisition.request.sentAt, other.acquisition.request.sentAt));

    const keyOf = ({ share, knownFrom }: Discarded) => [share.group.serial, share.topic.serial, knownFrom === 'default'];
    yield* groupByFields(discards, keyOf).map(describe);
  },
};

/** Records that the broker will not deliver to the group again. */
interface Discarded {
  readonly share: SharePartition;
  readonly acquisition: Acquisition;
  /** How the last delivery ended: `closed` with the member's share session, or `acquired` if the capture doesn't show how. */
  readonly outcome: Acquisition['state'] | 'closed';
  /** What shows the limit: the group's config, the broker's request that archives the records, or only the broker's default. */
  readonly knownFrom: 'config' | 'archived' | 'default';
}

const deliveriesByGroup = memoized((model) => groupBy(shareDeliveriesIn(model), ({ group }) => group));

/** Null unless the acquired records reached the delivery limit. */
function discardOf(model: Model, share: SharePartition, acquisition: Acquisition): Discarded | null {
  const { deliveryCount, isArchived, lastRequest } = acquisition;
  const outcome = outcomeOf(acquisition);
  const mayStillBeAccepted = outcome === 'acquired' && !isArchived;
  if (deliveryCount < MIN_DELIVERY_LIMIT || mayStillBeAccepted) return null;

  const records = { share, acquisition, outcome };
  const configuredLimit = groupConfigAt(model, share, LIMIT_KEY, lastRequest.sentAt);
  if (configuredLimit !== null) return deliveryCount >= Number(configuredLimit) ? { ...records, knownFrom: 'config' } : null;

  const isAtDefaultLimit = deliveryCount === defaultLimit(model, acquisition);
  if (isArchived) {
    // Records that were archived without an acknowledgement may have been rejected in a request that the capture lacks.
    const mayBeRejected = outcome === 'acquired' && !isAtDefaultLimit;
    return mayBeRejected ? null : { ...records, knownFrom: 'archived' };
  }

  // The capture shows neither the group's limit nor the archiving. The remaining evidence is that deliveries ceased at the default limit.
  if (!isAtDefaultLimit || !wouldHaveBeenRedelivered(records)) return null;

  // A record that was delivered more often shows that the group has a higher limit.
  const highestCount = maxOf(deliveriesByGroup(model).get(share.group) ?? [], (each) => each.highestDeliveryCount);
  return highestCount === deliveryCount ? { ...records, knownFrom: 'default' } : null;
}

/** Whether a member went on fetching for long enough after the records were released. */
function wouldHaveBeenRedelivered({ share, acquisition, outcome }: Omit<Discarded, 'knownFrom'>): boolean {
  const { session, lastRequest } = acquisition;
  // The end of a session, which `knownUntil` holds for a closed one, releases its records. All times here are seconds since 1970.
  const releasedAt = outcome === 'closed' ? session.knownUntil : secondsOf(lastRequest.answeredAt);
  const lastFetchAt = maxOf([session, share.latestSession], (each) => secondsAt(each?.lastRequest.sentAt));
  return lastFetchAt - releasedAt >= REDELIVERY_SECONDS;
}

/** The broker releases the records of a session that ends (`SharePartition.releaseAcquiredRecords`). */
function outcomeOf(acquisition: Acquisition): Discarded['outcome'] {
  const { state, session } = acquisition;
  if (state !== 'acquired') return state;
  if (hasExpired(acquisition, session.lastRequest)) return 'expired';
  return session.isClosed ? 'closed' : state;
}

function defaultLimit({ configs }: Model, { request: { server, sentAt } }: Acquisition): number {
  const broker = configs.ofBrokerAt(server);
  const brokerConfig = broker ? configs.undisputedValueAt(broker, `group.${LIMIT_KEY}`, sentAt, server) : null;
  return Number(brokerConfig?.value ?? DEFAULT_LIMIT);
}

function describe(discards: NonEmpty<Discarded>): Finding {
  const [first] = discards;
  const { group, topic } = first.share;
  const records = sumOf(discards, ({ acquisition }) => sizeOf(acquisition));
  const isCertain = first.knownFrom !== 'default';
  const haveAllLocksExpired = discards.every(({ outcome }) => outcome === 'expired');
  const requests = discards.flatMap(({ acquisition }) => [acquisition.request, acquisition.lastRequest]);

  return findingFromRequests(requests, {
    title: message`${say.pluralize(records, 'record')} of ${say.topic(topic)} reached the ${isCertain ? '' : 'default '}delivery limit of share ${say.group(group)}`,
    text: [
      deliverySentence(discards, records),
      message`on the last delivery, ${say.list(discards.map((each) => outcomeText(each, records)))}`,
      ...limitSentences(first, records),
    ],
    about: { groups: [group], topics: [topic], configKeys: [LIMIT_KEY] },
    count: records,
    resource: group,
    evidence: { view: 'lines', apis: shareApis, resource: group },
    harm: { kind: 'records-lost', count: records },
    explainedBy: haveAllLocksExpired ? discards.map(({ share }) => share) : [],
  });
}

function deliverySentence(discards: NonEmpty<Discarded>, recordCount: number): Message {
  const { group, topic } = discards[0].share;
  const offsets = say.list(discards.map(({ share, acquisition }) => offsetsIn(share, acquisition)));
  const deliveryCounts = unique(discards, ({ acquisition }) => acquisition.deliveryCount);
  const times = message`${deliveryCounts.length > 1 ? 'up to ' : ''}${say.times(Math.max(...deliveryCounts))}`;
  return message`in ${say.topic(topic)}, ${offsets} ${say.be(recordCount, 'past')} delivered ${times} to share ${say.group(group)}`;
}

function outcomeText({ acquisition, outcome }: Discarded, recordCount: number): Message {
  const client = say.client(acquisition.request.client);
  const them = recordCount === 1 ? 'it' : 'them';

  if (outcome === 'released') return message`${client} released ${them}`;
  if (outcome === 'closed') return message`${client} ended its share session without acknowledging ${them}`;
  if (outcome === 'expired') return message`the lock of ${client} expired`;
  return message`the capture shows no acknowledgement by ${client}`;
}

function limitSentences({ knownFrom }: Discarded, recordCount: number): Message[] {
  const key = say.configKey(LIMIT_KEY);
  if (knownFrom === 'default') {
    return [
      message`that is the default delivery limit, and the capture shows no further delivery`,
      message`the capture does not show whether the group overrides ${key}`,
    ];
  }
  return [message`that is the delivery limit (${key}), so the group will not get the ${say.plural(recordCount, 'record')} again`];
}
