import { elapsed } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import type { SharePartition } from '../../../entities/consumers/shares.ts';
import { groupConfigAt } from '../../../entities/consumers/shares.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import type { Partition } from '../../../entities/topics/topics.ts';
import { mayLackExchange } from '../../../inference/capture/coverage.ts';
import type { Model } from '../../../model/model.ts';
import { secondsOf } from '../../../model/statistics/series.ts';

// Infers where a share group began. The broker decides that, so no request of a member states it.

export const RESET_KEY = 'share.auto.offset.reset';

/** A broker that has records for a new share group delivers them within this time, though its first response may be empty. */
const FIRST_DELIVERY_MILLIS = 2000;

/** A new group's first member begins to fetch within a few heartbeats. After that, other members may have been there first. */
const FIRST_FETCH_MILLIS = 20_000;

/** A new share group that began at the end of a partition. `request` is its first ShareFetch. */
export interface ShareStart extends Pick<SharePartition, 'request' | 'group' | 'topic' | 'partition'> {
  /** The first ShareFetch that got records, or else the latest one. */
  readonly confirmingFetch: RequestInfo;
  readonly offset: number;
  /** `offset` is where the group began. Otherwise it is only the last known log end, or the first offset that a captured member got. */
  readonly isOffsetExact: boolean;
  /** The capture shows that the log had records below that offset. */
  readonly hadEarlierRecords: boolean;
  /** The group's `share.auto.offset.reset` is known to be `latest`. */
  readonly isPolicyLatest: boolean;
  /** The share coordinator was seen to have no start offset. That rules out that a member outside the capture got the earlier records. */
  readonly hadNoStartOffset: boolean;
}

/**
 * The start of a new group that began at the end of a partition, and so skipped its records. Null if the group began elsewhere, or the
 * capture doesn't show where. `lowestAcquired` is the lowest offset that a captured member got, and is null if none got a record.
 */
export function startAtLogEnd(model: Model, share: SharePartition): ShareStart | null {
  const { group, topic, partition, firstFetch, lowestAcquired, hadNoStartOffset } = share;
  if (firstFetch === null) return null;

  // The fetches of an old group that has caught up would look the same.
  const { request, session } = firstFetch;
  const isGroupNew = hadNoStartOffset || followsCreation(model, group, request);
  if (!isGroupNew) return null;

  const resetPolicy = groupConfigAt(model, share, RESET_KEY, request.sentAt);
  const isPolicyLatest = resetPolicy === 'latest';
  if (resetPolicy !== null && !isPolicyLatest) return null;

  const fetchedAt = secondsOf(request.sentAt);
  const logEnd = partition.log?.highWatermark.at(fetchedAt);
  // If neither offset is known, the 0 fails the test below.
  const offset = lowestAcquired?.offset ?? logEnd ?? 0;
  if (!isEndOfNonEmptyLog(partition, offset, fetchedAt)) return null;

  // The offset may be only a guess, so one more sign of a skip is needed: the policy demands it, old records would have been delivered by
  // the time of the confirming fetch, or the members got records but not the older ones that the log is known to have had.
  const confirmingFetch = lowestAcquired?.request ?? session.lastRequest;
  const hadEarlierRecords = hadRecordsBelow(partition, offset);
  const waitedInVain = elapsed(request.answeredAt, confirmingFetch.sentAt) >= FIRST_DELIVERY_MILLIS;
  const gotOnlyLaterRecords = hadEarlierRecords && lowestAcquired !== null;
  const isSkipEvident = isPolicyLatest || waitedInVain || gotOnlyLaterRecords;
  if (!isSkipEvident) return null;

  // A response that the capture lacks may have delivered the earlier records.
  if (mayLackExchange(model, request, null, confirmingFetch.answeredAt)) return null;

  // The lowest acquired offset is the group's start only if no member outside the capture can have got lower ones first.
  const isOffsetExact = lowestAcquired !== null && (hadNoStartOffset || offset === logEnd);
  return {
    request,
    group,
    topic,
    partition,
    confirmingFetch,
    offset,
    isOffsetExact,
    hadEarlierRecords,
    isPolicyLatest,
    hadNoStartOffset,
  };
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
