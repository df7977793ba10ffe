import { groupByFields, type NonEmpty, sumOf } from '../../../base/collections.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import { elapsed, isAfter, spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { message } from '../../../wording/message.ts';
import { type FetchPosition, type GroupStart, groupStartsOf } from '../../entities/positions.ts';
import { type SharePartition, sharePartitionsOf } from '../../entities/shares.ts';
import { type Finding, findingFrom, type Rule } from '../../findings/rule.ts';
import { clientSetting } from '../../findings/wording/client-settings.ts';
import { positionsOfConsumer } from '../../inference/consumers/partition-consumers.ts';
import type { Model } from '../../model/model.ts';
import { secondsOf } from '../../model/series.ts';
import * as say from '../../wording/say.ts';
import { groupConfigAt } from './shared/share-groups.ts';
import { aboutConsumers, fullNames, shortName } from './shared/wording.ts';

const RESET_KEY = 'share.auto.offset.reset';
/** A broker that has records for a new share group delivers them within this time, though its first response may be empty. */
const SHARE_START_MILLIS = 2000;
/** A new group's first member begins to fetch within a few heartbeats. After that, other members may have been there first. */
const FIRST_FETCH_MILLIS = 20_000;

export const beganAtEnd: Rule = {
  code: 'began-at-end',
  docs: {
    title: 'Consumer began at the log end',
    what: "A consumer's group had no committed offset, or a share group was new, so reading began at the log end. The earlier records are not read.",
    causes: [
      'The consumer has auto.offset.reset=latest, or the share group has share.auto.offset.reset=latest. Both are defaults.',
      'The application seeks to the end.',
    ],
    routineWhen: 'The application wants only new records.',
    action:
      'If the group needs the older records and can process the newer ones twice, stop it. ' +
      'Then reset only its offsets in that topic with kafka-consumer-groups or kafka-share-groups (--dry-run first). ' +
      'For the future, set auto.offset.reset=earliest, or the group config share.auto.offset.reset of a share group.',
  },
  *find(model) {
    const all = groupStartsOf(model).filter((start) => skipsRecords(model, start));
    const keyOf = (start: GroupStart) => [start.group ?? start.request.client.serial, start.topic];
    for (const starts of groupByFields(all, keyOf)) yield describe(model, starts);
    const shareStarts = sharePartitionsOf(model).flatMap((share) => shareStartAtEnd(model, share) ?? []);
    for (const starts of groupByFields(shareStarts, ({ group, topic }) => [group, topic])) yield describeShareGroup(starts);
  },
};

/**
 * Whether the consumer skipped existing records. `endOffsets` and `currentLag` also ask for the end offset, without seeking to it, so only
 * its fetches show where the consumer began, and whether it went back later.
 */
function skipsRecords(model: Model, start: GroupStart): boolean {
  const { request, partition, end } = start;
  if (end === null || end <= (partition.log?.logStartOffset ?? 0)) return false;
  const positions = positionsOfConsumer(model, start).filter((each) => isAfter(each.request.sentAt, request.sentAt));
  return (positions[0]?.firstOffset ?? -1) >= end && !positions.some((position) => hasReadBelow(position, end));
}

function hasReadBelow({ firstOffset, offset, furthest, reread, longestReread }: FetchPosition, end: number): boolean {
  return [firstOffset, offset, furthest - 1, reread?.offset, longestReread?.offset].some((each = -1) => each >= 0 && each < end);
}

function describe(model: Model, starts: NonEmpty<GroupStart>): Finding {
  const [start] = starts;
  const { topic } = start;
  const requests = starts.map(({ request }) => request);
  const partitions = starts.map((each) => each.partition);
  const clients = requests.map(({ client }) => client);
  const about = { ...aboutConsumers(starts), topics: [topic] };
  return findingFrom(requests, {
    title: message`${shortName(start)} skipped the existing records of ${say.topic(topic)}`,
    text: [
      message`${fullNames(starts)} had no committed offset in ${say.partitions(partitions)}`,
      message`reading began at the log end, so the earlier records were skipped`,
    ],
    probableCause: message`the consumer has auto.offset.reset=latest`,
    action: message`if the earlier records are needed, stop the group and reset only its offsets in ${say.topic(topic)} to the earliest; it then reads the newer ones twice. For new groups, set ${clientSetting(model, clients, 'auto.offset.reset=earliest')}`,
    about,
    ...spanOf(requests.map(({ answeredAt }) => answeredAt)),
    resource: topic,
    evidence: { view: 'lines', apis: apiKeysOf('Fetch', 'ListOffsets', 'OffsetFetch'), clients },
  });
}

/** A new share group that began at the end of a partition. `request` is its first ShareFetch. */
interface ShareStart extends Pick<SharePartition, 'request' | 'group' | 'topic' | 'partition'> {
  /** The first ShareFetch that got records, or else the latest one. */
  readonly shownBy: RequestInfo;
  readonly offset: number;
  /** Otherwise `offset` is only the last known end, or the first offset that a captured member got. */
  readonly isExact: boolean;
  /** The capture shows that the log had records below that offset. */
  readonly hadRecords: boolean;
  /** The group's `share.auto.offset.reset` is known to be `latest`. */
  readonly isLatest: boolean;
  /** The capture has the share coordinator's state, so no member that it lacks can have got the earlier records. */
  readonly isCertain: boolean;
}

/** The broker decides where a share group begins. Its first fetches look the same as those of an old group that has caught up. */
function shareStartAtEnd(model: Model, share: SharePartition): ShareStart | null {
  const { group, topic, partition, firstFetch, lowest, isNew } = share;
  if (firstFetch === null) return null;
  const { request, session } = firstFetch;
  const sinceCreation = elapsed(model.sharePartitions.creations.get(request.server, group.id)?.sentAt ?? null, request.sentAt);
  if (!isNew && !(sinceCreation >= 0 && sinceCreation < FIRST_FETCH_MILLIS)) return null;
  const reset = groupConfigAt(model, share, RESET_KEY, request.sentAt);
  if (reset !== null && reset !== 'latest') return null;
  const { log } = partition;
  const end = log?.highWatermark.at(secondsOf(request.sentAt)) ?? null;
  const offset = lowest?.offset ?? end ?? 0;
  const logStart = log?.logStartOffset ?? 0;
  const tolerance = offset > logStart ? (log?.highWatermark.error(secondsOf(request.sentAt)) ?? 0) : 0;
  if ((end ?? offset) <= logStart || offset < (end ?? 0) - tolerance) return null;
  const hadRecords = (log?.logStartOffset ?? log?.highWatermark.first?.value ?? offset) < offset;
  const shownBy = lowest?.request ?? session.lastRequest;
  const hasWaited = elapsed(request.answeredAt, shownBy.sentAt) >= SHARE_START_MILLIS;
  if (reset === null && !hasWaited && !(hadRecords && lowest !== null)) return null;
  const isExact = lowest !== null && (isNew || offset === end);
  return { request, group, topic, partition, shownBy, offset, isExact, hadRecords, isLatest: reset !== null, isCertain: isNew };
}

function describeShareGroup(starts: NonEmpty<ShareStart>): Finding {
  const [{ group, topic }] = starts;
  const requests = starts.map(({ request }) => request);
  const hasOneOffset = starts.every(({ offset, isExact }) => isExact && offset === starts[0].offset);
  const where = hasOneOffset ? message`offset ${starts[0].offset}, the log end` : message`the log end`;
  const skipped = sumOf(starts, ({ offset, partition }) => offset - (partition.log?.logStartOffset ?? 0));
  const isLatest = starts.every((each) => each.isLatest);
  const hadRecords = starts.some((each) => each.hadRecords);
  const isCertain = isLatest || starts.every((each) => each.isCertain);
  const didCertainly = hadRecords ? 'skipped the existing records' : 'began at the end';
  const did = isCertain ? didCertainly : 'was not seen to read the earlier records';
  const records = message`up to ${say.pluralize(skipped, 'earlier record')}${starts.length > 1 ? ' in total' : ''}`;
  return findingFrom(requests, {
    title: message`share ${say.group(group)} ${did} of ${say.topic(topic)}`,
    text: [
      message`share ${say.group(group)} was new in ${say.partitions(starts.map(({ partition }) => partition))}`,
      isCertain
        ? message`it began at ${where}, and so skipped ${records}`
        : message`its members in the capture began at ${where}, and missed ${records}`,
      isLatest && message`its ${say.configKey(RESET_KEY)} is latest`,
    ],
    probableCause: !isLatest && message`its ${say.configKey(RESET_KEY)}, which the capture lacks, has the default value latest`,
    action: message`if the earlier records are needed, stop the group and reset only its offsets in ${say.topic(topic)} with kafka-share-groups; it then gets the newer ones twice. For new groups, first set ${say.configKey(RESET_KEY)}=earliest`,
    about: { groups: [group], topics: [topic], configKeys: [RESET_KEY] },
    resource: topic,
    last: spanOf(starts.map(({ shownBy }) => shownBy)).last,
    evidence: { view: 'trace', clients: requests.map(({ client }) => client) },
  });
}
