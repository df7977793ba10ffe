import { groupByFields, type NonEmpty, sumOf } from '../../../../base/collections.ts';
import { elapsed, spanOf } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Group } from '../../../entities/groups.ts';
import { type SharePartition, sharePartitionsOf } from '../../../entities/shares.ts';
import type { Partition } from '../../../entities/topics.ts';
import { type Finding, findingFromRequests } from '../../../findings/rule.ts';
import type { Model } from '../../../model/model.ts';
import { secondsOf } from '../../../model/series.ts';
import * as say from '../../../wording/say.ts';
import { groupConfigAt } from './share-groups.ts';

// The findings of `began-at-end` about share groups. The broker decides where a share group begins, so no request of a member states it.

const RESET_KEY = 'share.auto.offset.reset';
/** A broker that has records for a new share group delivers them within this time, though its first response may be empty. */
const SHARE_START_MILLIS = 2000;
/** A new group's first member begins to fetch within a few heartbeats. After that, other members may have been there first. */
const FIRST_FETCH_MILLIS = 20_000;

/** A new share group that began at the end of a partition. `request` is its first ShareFetch. */
interface ShareStart extends Pick<SharePartition, 'request' | 'group' | 'topic' | 'partition'> {
  /** The first ShareFetch that got records, or else the latest one. */
  readonly shownBy: RequestInfo;
  readonly offset: number;
  /** `offset` is where the group began. Otherwise it is only the last known log end, or the first offset that a captured member got. */
  readonly isExact: boolean;
  /** The capture shows that the log had records below that offset. */
  readonly hadRecords: boolean;
  /** The group's `share.auto.offset.reset` is known to be `latest`. */
  readonly isLatest: boolean;
  /** The share coordinator was seen to have no start offset. That rules out that a member outside the capture got the earlier records. */
  readonly isCertain: boolean;
}

export function shareGroupsBeginningAtEnd(model: Model): Finding[] {
  const starts = sharePartitionsOf(model).flatMap((share) => startAtLogEnd(model, share) ?? []);
  return groupByFields(starts, ({ group, topic }) => [group, topic]).map(describe);
}

function startAtLogEnd(model: Model, share: SharePartition): ShareStart | null {
  const { group, topic, partition, firstFetch, lowest: lowestDelivery, isNew } = share;
  if (firstFetch === null) return null;

  // The group must be new, because the fetches of an old group that has caught up look the same. Either the share coordinator had no start
  // offset for the partition (`isNew`), or the capture shows the creation of the group.
  const { request, session } = firstFetch;
  if (!isNew && !followsCreation(model, group, request)) return null;

  const resetPolicy = groupConfigAt(model, share, RESET_KEY, request.sentAt);
  const isLatest = resetPolicy === 'latest';
  if (resetPolicy !== null && !isLatest) return null;

  const fetchedAt = secondsOf(request.sentAt);
  const logEnd = partition.log?.highWatermark.at(fetchedAt);
  const offset = lowestDelivery?.offset ?? logEnd ?? 0;
  if (!isEndOfNonEmptyLog(partition, offset, fetchedAt)) return null;

  // Unless the config is known to be `latest`, the fetches must show that the earlier records were skipped: either the member kept fetching
  // for long enough to have got them, or the broker delivered later records instead.
  const shownBy = lowestDelivery?.request ?? session.lastRequest;
  const hadRecords = hadRecordsBelow(partition, offset);
  const hasWaited = elapsed(request.answeredAt, shownBy.sentAt) >= SHARE_START_MILLIS;
  const gotLaterRecords = hadRecords && lowestDelivery !== null;
  if (!isLatest && !hasWaited && !gotLaterRecords) return null;

  const isExact = lowestDelivery !== null && (isNew || offset === logEnd);
  return { request, group, topic, partition, shownBy, offset, isExact, hadRecords, isLatest, isCertain: isNew };
}

/** Whether a ShareFetch came soon after its group was created. */
function followsCreation(model: Model, group: Group, fetch: RequestInfo): boolean {
  const creation = model.sharePartitions.creations.get(fetch.server, group.id);
  if (creation === undefined) return false;

  const ageMillis = elapsed(creation.sentAt, fetch.sentAt);
  return ageMillis >= 0 && ageMillis < FIRST_FETCH_MILLIS;
}

/**
 * Whether the log had records at `time`, and `offset` was at or beyond its end. If the log end is interpolated as 100 ± 5, any offset from
 * 95 on counts. If the log end is unknown, any offset beyond the log start counts.
 */
function isEndOfNonEmptyLog({ log }: Partition, offset: number, time: number): boolean {
  const logStart = log?.logStartOffset ?? 0;
  if (offset <= logStart) return false;

  const logEnd = log?.highWatermark.at(time) ?? null;
  if (logEnd === null) return true;

  const interpolationError = log?.highWatermark.maxInterpolationError(time) ?? 0;
  return logEnd > logStart && offset >= logEnd - interpolationError;
}

function hadRecordsBelow({ log }: Partition, offset: number): boolean {
  const lowestKnownOffset = log?.logStartOffset ?? log?.highWatermark.first?.value;
  return lowestKnownOffset !== undefined && lowestKnownOffset < offset;
}

function describe(starts: NonEmpty<ShareStart>): Finding {
  const [{ group, topic }] = starts;
  const requests = starts.map(({ request }) => request);
  const isLatest = starts.every((start) => start.isLatest);
  const isCertain = isLatest || starts.every((start) => start.isCertain);

  return findingFromRequests(requests, {
    title: titleOf(starts, isCertain),
    text: [
      message`share ${say.group(group)} was new in ${say.partitions(starts.map(({ partition }) => partition))}`,
      skippedRecordsSentence(starts, isCertain),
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

function titleOf(starts: NonEmpty<ShareStart>, isCertain: boolean): Message {
  const group = say.group(starts[0].group);
  const topic = say.topic(starts[0].topic);

  if (!isCertain) return message`share ${group} was not seen to read the earlier records of ${topic}`;
  if (starts.some(({ hadRecords }) => hadRecords)) return message`share ${group} skipped the existing records of ${topic}`;
  return message`share ${group} began at the end of ${topic}`;
}

function skippedRecordsSentence(starts: NonEmpty<ShareStart>, isCertain: boolean): Message {
  const hasOneOffset = starts.every(({ offset, isExact }) => isExact && offset === starts[0].offset);
  const position = hasOneOffset ? message`offset ${starts[0].offset}, the log end` : message`the log end`;
  const skippedCount = sumOf(starts, ({ offset, partition }) => offset - (partition.log?.logStartOffset ?? 0));
  const records = message`up to ${say.pluralize(skippedCount, 'earlier record')}${starts.length > 1 ? ' in total' : ''}`;

  if (isCertain) return message`it began at ${position}, and so skipped ${records}`;
  return message`its members in the capture began at ${position}, and missed ${records}`;
}
