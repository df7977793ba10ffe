import { sumOf } from '../../../base/collections.ts';
import { isAfter } from '../../../request/instants.ts';
import { membersOf } from '../../entities/memberships.ts';
import type { CommittedOffset } from '../../entities/offsets.ts';
import type { Model } from '../../model/model.ts';
import { secondsOf } from '../../model/series.ts';
import { positionsOfGroup } from './partition-consumers.ts';

/**
 * If a group's consumers all started within the capture, and read nothing because its earlier commits equal the log ends: the number of
 * offsets that the logs have before these commits. Otherwise null. `offsets` are those of one group in one topic.
 */
export function offsetsBeforeResumption(model: Model, offsets: readonly CommittedOffset[]): number | null {
  const members = offsets[0] ? membersOf(model, offsets[0].group) : [];
  const [first] = members;
  if (first === undefined || !members.every(({ isNew }) => isNew)) return null;
  const hasResumedAtEnd = (offset: CommittedOffset) => {
    const commit = offset.committed.first;
    if (commit === null || commit.value !== offset.log?.highWatermark.value) return false;
    const positions = positionsOfGroup(model, offset);
    return (
      positions.length > 0 &&
      positions.every(
        ({ request, firstOffset, reset }) =>
          firstOffset === commit.value &&
          reset === null &&
          commit.time <= secondsOf(request.sentAt) &&
          isAfter(request.sentAt, first.request.sentAt),
      )
    );
  };
  if (!offsets.every(hasResumedAtEnd)) return null;
  return sumOf(offsets, ({ committed, log }) => (committed.value ?? 0) - (log?.logStartOffset ?? Number.NaN)) || null;
}
