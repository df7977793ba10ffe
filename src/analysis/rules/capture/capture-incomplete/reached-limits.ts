import { MAX_CONNECTIONS } from '../../../../limits.ts';
import { literal, message } from '../../../../wording/message.ts';
import { unreadData } from '../../../entities/connections/connections.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { type Defect, MAY_BE_MISSING } from './capture-defect.ts';

// The defects that arise when a capture exceeds a limit of kafka-dissect.

const LARGER_HEAP = 'NODE_OPTIONS=--max-old-space-size=12000';
const RUN_WITH_LARGER_HEAP = message`if the machine or container has 12 GB of memory to spare, run the command again with ${LARGER_HEAP}`;

export function skippedConnections(model: Model): Defect | null {
  const skipped = unreadData(model).find(({ diagnostic }) => diagnostic === 'connection-evicted');
  if (skipped === undefined) return null;
  return {
    title: message`more connections were open at once than kafka-dissect can track`,
    seen: [message`at least ${say.pluralize(skipped.count, 'connection')} could not be read in full`],
    impact: MAY_BE_MISSING,
    more: [message`a larger heap raises the limit to at most ${say.number(MAX_CONNECTIONS)}: set ${LARGER_HEAP}`],
    action: message`${RUN_WITH_LARGER_HEAP}. Otherwise capture fewer hosts`,
    count: skipped.count,
  };
}

export function limitReached(model: Model): Defect | null {
  const droppedCounts = model.limits.dropped;
  const limitNotice = unreadData(model).find(({ diagnostic }) => diagnostic === 'answer-limited');
  if (droppedCounts.size === 0 && limitNotice === undefined) return null;

  const countedDrops = [...droppedCounts].map(([kind, count]) => literal(`${count} ${kind}`));
  const kindsWithoutCount = (limitNotice?.limits ?? []).filter((kind) => !droppedCounts.has(kind));
  const uncountedDrops = kindsWithoutCount.map((kind) => literal(`some ${kind}`));
  return {
    title: message`the capture exceeds a limit of the analysis`,
    seen: [message`the analysis dropped ${say.list([...countedDrops, ...uncountedDrops])}`],
    // MAY_BE_MISSING reads "findings may be missing".
    impact: countedDrops.length > 0 ? message`${MAY_BE_MISSING} or have begun earlier, and totals may be too low` : MAY_BE_MISSING,
    action: model.limits.heap.isUsedUp
      ? message`${RUN_WITH_LARGER_HEAP}. Otherwise split the capture into shorter files (editcap -i SECONDS)`
      : 'Split the capture into shorter files (editcap -i SECONDS), and analyse them one at a time.',
    count: limitNotice?.count ?? 1,
  };
}
