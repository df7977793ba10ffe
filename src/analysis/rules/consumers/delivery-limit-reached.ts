import { groupBy, groupByFields, maxOf, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { sizeOf } from '../../../protocol/decode/shares.ts';
import { compareTimes } from '../../../request/instants.ts';
import { type Message, message } from '../../../wording/message.ts';
import { type SharePartition, shareDeliveriesIn, sharePartitionsOf } from '../../entities/shares.ts';
import { type Finding, findingFrom, type Rule } from '../../findings/rule.ts';
import { type Model, memoized } from '../../model/model.ts';
import { secondsAt, secondsOf } from '../../model/series.ts';
import { type Acquisition, hasExpired, MIN_DELIVERY_LIMIT } from '../../model/share-partitions.ts';
import * as say from '../../wording/say.ts';
import { groupConfigAt, offsetsIn, shareApis } from './shared/share-groups.ts';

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
    const all = sharePartitionsOf(model)
      .flatMap((share) => share.acquisitions.flatMap((acquisition) => atLimit(model, share, acquisition) ?? []))
      .sort((one, other) => compareTimes(one.acquisition.request.sentAt, other.acquisition.request.sentAt));
    for (const same of groupByFields(all, ({ share, knownFrom }) => [share.group.serial, share.topic.serial, knownFrom === 'default']))
      yield describe(same);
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

function atLimit(model: Model, share: SharePartition, acquisition: Acquisition): Discarded | null {
  const { deliveryCount, isArchived, session, lastRequest } = acquisition;
  const outcome = outcomeOf(acquisition);
  if (deliveryCount < MIN_DELIVERY_LIMIT || (outcome === 'acquired' && !isArchived)) return null;
  const limit = groupConfigAt(model, share, LIMIT_KEY, lastRequest.sentAt);
  if (limit !== null) return deliveryCount >= Number(limit) ? { share, acquisition, outcome, knownFrom: 'config' } : null;
  const isAtDefault = deliveryCount === defaultLimit(model, acquisition);
  // Records that were archived without an acknowledgement may have been rejected in a request that the capture lacks.
  if (isArchived) return outcome !== 'acquired' || isAtDefault ? { share, acquisition, outcome, knownFrom: 'archived' } : null;
  const releasedAt = outcome === 'closed' ? session.knownUntil : secondsOf(lastRequest.answeredAt);
  const fetchedAt = maxOf([session, share.latestSession], (each) => secondsAt(each?.lastRequest.sentAt));
  if (!isAtDefault || !(fetchedAt - releasedAt >= REDELIVERY_SECONDS)) return null;
  const highest = maxOf(deliveriesByGroup(model).get(share.group) ?? [], (each) => each.highestDeliveryCount);
  return highest === deliveryCount ? { share, acquisition, outcome, knownFrom: 'default' } : null;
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
  return Number((broker && configs.undisputedValueAt(broker, `group.${LIMIT_KEY}`, sentAt, server))?.value ?? DEFAULT_LIMIT);
}

function describe(all: NonEmpty<Discarded>): Finding {
  const [first] = all;
  const { group, topic } = first.share;
  const records = sumOf(all, ({ acquisition }) => sizeOf(acquisition));
  const isOne = records === 1;
  const isCertain = first.knownFrom !== 'default';
  const counts = unique(all, ({ acquisition }) => acquisition.deliveryCount);
  const times = counts.length === 1 ? say.times(first.acquisition.deliveryCount) : message`up to ${say.times(Math.max(...counts))}`;
  const expired = all.filter(({ outcome }) => outcome === 'expired');
  const requests = all.flatMap(({ acquisition }) => [acquisition.request, acquisition.lastRequest]);
  return findingFrom(requests, {
    title: message`${say.pluralize(records, 'record')} of ${say.topic(topic)} reached the ${isCertain ? '' : 'default '}delivery limit of share ${say.group(group)}`,
    text: [
      message`in ${say.topic(topic)}, ${say.list(all.map(({ share, acquisition }) => offsetsIn(share, acquisition)))} ${isOne ? 'was' : 'were'} delivered ${times} to share ${say.group(group)}`,
      message`on the last delivery, ${say.list(all.map((each) => outcomeText(each, isOne)))}`,
      isCertain
        ? message`that is the delivery limit (${say.configKey(LIMIT_KEY)}), so the group will not get ${isOne ? 'the record' : 'the records'} again`
        : message`that is the default delivery limit, and the capture shows no further delivery`,
      !isCertain && message`the capture does not show whether the group overrides ${say.configKey(LIMIT_KEY)}`,
    ],
    about: { groups: [group], topics: [topic], configKeys: [LIMIT_KEY] },
    count: records,
    resource: group,
    evidence: { view: 'lines', apis: shareApis, resource: group },
    harm: { kind: 'records-lost', count: records },
    explainedBy: expired.length === all.length ? expired.map(({ share }) => share) : [],
  });
}

function outcomeText({ acquisition, outcome }: Discarded, isOne: boolean): Message {
  const client = say.client(acquisition.request.client);
  if (outcome === 'released') return message`${client} released ${isOne ? 'it' : 'them'}`;
  if (outcome === 'closed') return message`${client} ended its share session without acknowledging ${isOne ? 'it' : 'them'}`;
  return outcome === 'expired' ? message`the lock of ${client} expired` : message`the capture shows no acknowledgement by ${client}`;
}
