import { maxOf } from '../../../../base/collections.ts';
import { type CommittedOffset, firstUncommittedOffset, offsetsByGroup } from '../../../entities/consumers/offsets.ts';
import { MIN_STALL_SECONDS } from '../../../model/consumers/group-offset.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { secondsAt } from '../../../model/statistics/series.ts';
import { movedAt } from '../commit-rhythm.ts';
import { MIN_RECORDS } from '../consumers.ts';
import { positionsOfGroup } from '../partition-consumers.ts';
import { consumersOf } from './consumer.ts';
import { blockOf, type CommitBlock, type UncommittedFetch } from './partition-block.ts';

// Finds partitions that a consumer fetched but does not commit, while it commits its other partitions. Times are seconds since 1970.
// These normal situations look similar, and must not be reported:
//
//   situation         how it differs
//   ----------------  -------------------------------------------------------------------------------------
//   idle partition    no records beyond the committed offset were fetched
//   rare commits      the next commit advances all partitions
//   backlog           the consumer is still working through the older records of another partition
//   back pressure     the consumer pauses before it fetches more, or has resumed by the end of the capture
//
// Such a partition is "blocked", typically by a record that the consumer can't process. A `CommittedOffset` is the history of one group's
// offset in one partition, and a "position" describes the reads of one partition on one connection.

/** With more stuck partitions than this, bad records are an unlikely cause. The limit also keeps the search linear. */
const MAX_BLOCKED_PARTITIONS = 32;

export const commitBlocksOf = memoized((model): readonly CommitBlock[] => [...findCommitBlocks(model)]);

function* findCommitBlocks(model: Model): Generator<CommitBlock> {
  for (const groupOffsets of offsetsByGroup(model).values()) {
    if (!groupOffsets.some((committedOffset) => hasRecordsWaiting(model, committedOffset))) continue;

    for (const { isKnown, offsets } of consumersOf(model, groupOffsets, secondsAt(model.capture.end))) {
      if (isKnown) yield* blocksOfConsumer(model, offsets);
    }
  }
}

function hasRecordsWaiting({ capture }: Model, committedOffset: CommittedOffset): boolean {
  // A transaction whose outcome is unknown may have advanced the offset.
  if (committedOffset.unsettledCommits > 0) return false;

  const unchangedSeconds = secondsAt(capture.end) - movedAt(committedOffset);
  const logEnd = committedOffset.log?.highWatermark.value ?? 0;
  return unchangedSeconds >= MIN_STALL_SECONDS && logEnd - firstUncommittedOffset(committedOffset) >= MIN_RECORDS;
}

function blocksOfConsumer(model: Model, offsets: readonly CommittedOffset[]): CommitBlock[] {
  const advancedOffsets = offsets.filter(({ committed }) => (committed.value ?? 0) > (committed.first?.value ?? 0));
  if (advancedOffsets.length === 0) return [];

  const fetches = offsets
    .filter((committedOffset) => hasRecordsWaiting(model, committedOffset))
    .flatMap((committedOffset) => uncommittedFetchOf(model, committedOffset) ?? []);
  if (fetches.length > MAX_BLOCKED_PARTITIONS) return [];

  const lastCommitAt = maxOf(offsets, ({ lastCommit }) => secondsAt(lastCommit?.answeredAt));
  return fetches.flatMap((fetch) => blockOf(model, fetch, { advancedOffsets, lastCommitAt }) ?? []);
}

/** Null unless several records beyond the committed offset were fetched. */
function uncommittedFetchOf(model: Model, committedOffset: CommittedOffset): UncommittedFetch | null {
  const offset = firstUncommittedOffset(committedOffset);
  const positionsAhead = positionsOfGroup(model, committedOffset).filter(({ furthestOffset }) => furthestOffset - offset >= MIN_RECORDS);
  if (positionsAhead.length === 0) return null;

  const position = positionsAhead.reduce((one, other) => (other.furthestOffset >= one.furthestOffset ? other : one));
  return { committedOffset, offset, position };
}
