import { groupByFields, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { sizeOf } from '../../../protocol/decode/shares.ts';
import { type Message, message } from '../../../wording/message.ts';
import { type SharePartition, shareApis } from '../../entities/consumers/shares.ts';
import { recurrences } from '../../findings/repetitions.ts';
import { type Finding, findingFromRequests, type Rule } from '../../findings/rule.ts';
import { changeBehindDiscard } from '../../inference/configs/group-changes.ts';
import { allDiscards, type Discard, LIMIT_KEY, wasThrottled } from '../../inference/consumers/share-discards.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { groupChangeFields } from '../../wording/configs/group-changes.ts';
import { offsetsIn } from '../../wording/consumers/share-groups.ts';

const THROTTLED_FETCHES = message`a quota kept the records from the application: a throttled ShareFetch acquires records, but returns none`;
const READ_RECORDS = message`read the records at these offsets with an ordinary consumer, as long as the topic retains them`;
const QUOTA_ADVICE =
  "Raise the quota that throttles the group's members, or let them fetch less at a time. " +
  'Then read the records at these offsets with an ordinary consumer, as long as the topic retains them.';

export const deliveryLimitReached: Rule = {
  code: 'delivery-limit-reached',
  docs: {
    title: 'Records of a share group reached the delivery limit',
    what:
      'Records were delivered to a share group as often as share.delivery.count.limit allows, and were not accepted. ' +
      'The broker does not deliver them to that group again, and no request fails. ' +
      'If the capture does not show the limit, the default of 5 is assumed.',
    causes: [
      'The application fails on the record, and releases it.',
      'The record crashes each member that gets it. The broker releases the records of a member whose connection closes.',
      'Processing takes longer than share.record.lock.duration.ms.',
      'Somebody lowered share.delivery.count.limit of the group.',
      'A quota throttles a member. A throttled ShareFetch acquires records but returns none, and that counts as a delivery.',
    ],
    routineWhen: 'The application relies on the limit to discard records that it cannot process.',
    action:
      'Read the records at these offsets with an ordinary consumer, as long as the topic retains them. ' +
      "Look in the application's log for why it could not process them.",
  },
  causedBy: ['lock-expired'],
  *find(model) {
    const keyOf = ({ share, limitKnownFrom, outcome }: Discard) => [
      share.group.serial,
      share.topic.serial,
      limitKnownFrom === 'default',
      outcome === 'unseen',
    ];
    for (const similarDiscards of groupByFields(allDiscards(model), keyOf)) yield findingOf(model, similarDiscards);
  },
};

function findingOf(model: Model, discards: NonEmpty<Discard>): Finding {
  const [first] = discards;
  const { group, topic } = first.share;
  const records = sumOf(discards, ({ acquisition }) => sizeOf(acquisition));
  const isCertain = first.limitKnownFrom !== 'default';
  const haveAllLocksExpired = discards.every(({ outcome }) => outcome === 'expired');
  const requests = discards.flatMap(({ acquisition }) => [acquisition.request, acquisition.lastRequest]);
  const clients = unique(requests, ({ client }) => client);
  const isUnseen = first.outcome === 'unseen';
  const isDueToQuota = isUnseen && discards.some((discard) => wasThrottled(model, discard));

  const cause = changeBehindDiscard(model, first);
  const change = cause && groupChangeFields(model, cause, { inAnyCase: READ_RECORDS });

  return findingFromRequests(requests, {
    title: message`${say.pluralize(records, 'record')} of ${say.topic(topic)} reached the ${isCertain ? '' : 'default '}delivery limit of share ${say.group(group)}`,
    text: [...(isUnseen ? unseenSentences(discards, records) : deliverySentences(discards, records)), ...limitSentences(first, records)],
    ...change?.slots,
    ...(isDueToQuota && { probableCause: THROTTLED_FETCHES, action: QUOTA_ADVICE }),
    about: { groups: [group], topics: [topic], clients: [...clients, ...(change?.clients ?? [])], configKeys: [LIMIT_KEY] },
    count: records,
    resource: group,
    evidence: { view: 'lines', apis: shareApis, resource: group },
    course: recurrences(
      discards.map(({ acquisition }) => acquisition.lastRequest.answeredAt),
      null,
    ),
    harm: { kind: 'records-lost', count: records },
    explainedBy: haveAllLocksExpired ? discards.map(({ share }) => share) : [],
  });
}

function deliverySentences(discards: NonEmpty<Discard>, recordCount: number): Message[] {
  const { group, topic } = discards[0].share;
  const delivered = message`${say.be(recordCount, 'past')} delivered ${deliveryCountText(discards)}`;
  return [
    message`in ${say.topic(topic)}, ${offsetsText(discards)} ${delivered} to share ${say.group(group)}`,
    message`on the last delivery, ${say.list(discards.map((each) => outcomeText(each, recordCount)))}`,
  ];
}

function unseenSentences(discards: NonEmpty<Discard>, recordCount: number): Message[] {
  const { topic } = discards[0].share;
  const them = recordCount === 1 ? 'it' : 'them';
  return [
    message`in ${say.topic(topic)}, the broker archived ${offsetsText(discards)}, but the capture doesn't show that a member received the last delivery`,
    message`the broker had counted ${them} as delivered ${deliveryCountText(discards)}`,
  ];
}

/** Adjacent ranges are joined, since the broker may archive one record at a time. */
function offsetsText(discards: readonly Discard[]): Message {
  const ranges: { readonly share: SharePartition; readonly first: number; next: number }[] = [];
  for (const { share, acquisition } of discards) {
    const previous = ranges.at(-1);
    if (previous?.share === share && previous.next === acquisition.first) previous.next = acquisition.next;
    else ranges.push({ share, first: acquisition.first, next: acquisition.next });
  }
  return say.list(ranges.map((range) => offsetsIn(range.share, range)));
}

function deliveryCountText(discards: readonly Discard[]): Message {
  const deliveryCounts = unique(discards, ({ acquisition }) => acquisition.deliveryCount);
  return message`${deliveryCounts.length > 1 ? 'up to ' : ''}${say.times(Math.max(...deliveryCounts))}`;
}

function outcomeText({ acquisition, outcome }: Discard, recordCount: number): Message {
  const client = say.client(acquisition.request.client);
  const them = recordCount === 1 ? 'it' : 'them';

  if (outcome === 'released') return message`${client} released ${them}`;
  if (outcome === 'session-closed') return message`${client} ended its share session without acknowledging ${them}`;
  if (outcome === 'expired') return message`the lock of ${client} expired`;
  return message`the capture shows no acknowledgement by ${client}`;
}

function limitSentences({ limitKnownFrom }: Discard, recordCount: number): Message[] {
  const key = say.configKey(LIMIT_KEY);
  if (limitKnownFrom === 'default') {
    return [
      message`that is the default delivery limit, and the capture shows no further delivery`,
      message`the capture does not show whether the group overrides ${key}`,
    ];
  }
  return [message`that is the delivery limit (${key}), so the group will not get the ${say.plural(recordCount, 'record')} again`];
}
