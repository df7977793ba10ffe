import { unique } from '../../../../base/collections.ts';
import { lengthOf } from '../../../../base/period.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { stateText } from '../../../../wording/progress.ts';
import { isWithoutCommit } from '../../../inference/consumers/group-partitions.ts';
import type { Obstacle } from '../../../inference/consumers/progress/obstacles.ts';
import type { Halt, ProgressResult } from '../../../inference/consumers/progress/progress.ts';
import { type Advance, areWriteBoundsClose } from '../../../inference/consumers/progress/rates.ts';
import type { Stall } from '../../../inference/consumers/stalls/stalls.ts';
import { isCertainStall } from '../../../inference/consumers/stalls/stalls.ts';
import { MIN_STALL_SECONDS } from '../../../model/consumers/group-offset.ts';
import { instantAt, secondsAt } from '../../../model/statistics/series.ts';
import * as say from '../../../names/say.ts';
import type { ScopeFacts } from '../scope-facts.ts';
import { partitionsText, roughly } from '../tables/figures.ts';

const MAX_NAMED_OFFSETS = 4;

/** Why a group's progress is unknown, or what kind of capture would show it. */
const OBSTACLE_TEXTS: Readonly<Record<Obstacle, string>> = {
  incomplete: 'timestamps or commits are missing',
  'share-group': 'a share group commits no offsets, so only a growing lag would show',
  'never-commits': 'it may be hung, or store its offsets outside Kafka',
  'no-members': 'no active consumer seen at the end',
  'may-be-job': 'it read its backlog and exited, so it may be a job between two runs',
  restarted: 'it has restarted, and not yet committed',
  'stale-commits': 'its commits keep going back: it reads records again, or commits old offsets',
  'other-leader': 'its offsets do not advance: it hangs, or waits for records at a broker outside the capture',
  'transactions-unseen': 'needs a capture of its transaction coordinator too',
  'no-offset': 'none of its commits was seen to succeed',
  interrupted: 'no commit seen since the break in the capture',
  'coordinator-unseen': 'it lost its coordinator, and may commit at a broker outside the capture',
  'no-coordinator': 'it lost its coordinator',
  'committer-unseen': 'the capture may lack its latest commits',
  'writers-unseen': 'needs a capture that has the writes to its partitions',
  'leaders-unseen': 'needs a capture that includes the leaders of all its partitions',
  'writes-without-offsets': 'it has not fetched the latest writes, and acks=0 hides their offsets',
  throttled: 'a quota throttles its fetches, so the responses have neither records nor log ends',
  'member-without-commit': 'a member committed nothing: it may be idle or hung',
  'topic-unnamed': 'needs a capture that includes Metadata of its topic',
  'open-transaction': 'it probably waits for an open transaction',
  'ended-transaction': 'it probably waited for a transaction that has just ended',
  'may-be-long-batch': 'needs a capture longer than max.poll.interval.ms',
  'stopped-advancing': 'it was catching up, then its offsets stopped advancing',
  'steady-lag': 'it is behind, without a clear trend',
  'too-short': 'needs a longer capture',
};

const HALT_TEXTS: Readonly<Record<Halt, string>> = {
  quota: 'a quota leaves its Fetch responses empty, although records are waiting',
  transaction: 'an open transaction holds back its records',
  rereads: 'it fetches the same offset again and again',
};

/** `keeps up`, `makes no progress at offset 7 of partition 1`, `progress unknown (needs a longer capture)` */
export function progressText(progress: ProgressResult): Message {
  const state = literal(stateText(progress.state));
  if (progress.state === 'unknown') return message`${state} (${literal(OBSTACLE_TEXTS[progress.obstacle])})`;
  if (progress.state === 'no-progress') {
    if (progress.halt !== null) return message`${state} (${literal(HALT_TEXTS[progress.halt])})`;
    return message`${state} ${stallText(progress.stalls.filter(isCertainStall), progress.topicCount > 1)}`;
  }

  const coverage = coverageText(progress);
  const assumption = assumptionText(progress);
  if (coverage === null && assumption === null) return state;
  return message`${state} (${say.joined('; ', coverage, assumption)})`;
}

/** A partial result may not cover all of the group's partitions, so the text says what the result rests on. */
function coverageText({ isPartial, judgedCount, partitionCount, isPartitionCountKnown }: ProgressResult): Message | null {
  if (!isPartial) return null;
  if (judgedCount === 0) return message`judged by the captured fetches`;
  if (judgedCount === partitionCount) return message`judged by the ${say.pluralize(judgedCount, 'partition')} seen`;
  if (!isPartitionCountKnown) return message`judged by only ${say.pluralize(judgedCount, 'partition')}`;
  return message`judged by ${say.number(judgedCount)} of ${say.pluralize(partitionCount, 'partition')}`;
}

function assumptionText({ assumedFramework }: ProgressResult): Message | null {
  if (assumedFramework === null) return null;

  const { name, commitSeconds } = assumedFramework;
  return message`assuming a commit interval of ${say.duration(commitSeconds * 1000)}, since its client id is that of ${literal(name)}`;
}

function stallText(stalls: readonly Stall[], namesTopics: boolean): Message {
  // A partition may be stalled both at its last offset and at one that is retried. The retried one comes last, and is kept.
  const stallByPartition = new Map(stalls.map((stall) => [stall.consumed.partition, stall]));
  const places = [...stallByPartition]
    .sort(([one], [other]) => one.topic.serial - other.topic.serial || one.index - other.index)
    .map(([{ index, topic }, { consumed, offset, state }]) => {
      const where = message`partition ${index}${namesTopics ? message` of ${say.topic(topic)}` : ''}`;
      if (state === 'stuck' || !isWithoutCommit(consumed)) return message`at offset ${offset} of ${where}`;
      return message`in ${where} (no commit seen${consumed.beforeBreak ? ' since the break in the capture' : ''})`;
    });

  if (places.length <= MAX_NAMED_OFFSETS) return say.list(places, MAX_NAMED_OFFSETS);
  return message`${places[0] ?? ''}, and in ${say.pluralize(places.length - 1, 'more partition')}`;
}

/** `offsets in partition 1: 8/s committed, 12/s written`. Offsets are not records: transaction markers have offsets too. */
export function ratesText(facts: ScopeFacts, progress: ProgressResult): Message | null {
  const { advance } = progress;
  if (advance === null) return null;

  const subject = say.joined(' ', literal('offsets'), placeText(progress, advance));
  const rates = say.joined(', ', message`${rateText(advance.committed, advance)} committed`, writesText(progress, advance));
  return say.joined(' ', message`${subject}: ${rates}`, timeText(facts, advance));
}

/** An `Advance` says by how many offsets the commits and the log ends moved in a period. */
function rateText(offsets: number, advance: Advance): Message {
  const seconds = lengthOf(advance);
  return offsets === 0 ? literal('nothing') : message`${roughly(offsets / seconds)}/s`;
}

/**
 * The number of written offsets is known only between two bounds. If the bounds are close, the text gives their midpoint. Otherwise it
 * gives the bound that supports the verdict: a group falls behind even at the lowest possible rate of writes, or catches up even at the
 * highest.
 */
function writesText({ state }: ProgressResult, advance: Advance): Message | null {
  const { writtenAtLeast, writtenAtMost } = advance;
  if (areWriteBoundsClose(advance)) return message`${rateText((writtenAtLeast + writtenAtMost) / 2, advance)} written`;
  if (state === 'falls-behind') return message`at least ${rateText(writtenAtLeast, advance)} written`;
  if (state === 'catches-up') return message`at most ${rateText(writtenAtMost, advance)} written`;
  return null;
}

/** Which partitions the rates cover. Null if the group reads one topic, and the rates cover all partitions that were judged. */
function placeText(progress: ProgressResult, { partitions }: Advance): Message | null {
  const judgedCount = progress.isPartial ? progress.judgedCount : progress.partitionCount;
  const coversAllJudged = partitions.length === judgedCount;
  if (progress.topicCount === 1)
    return coversAllJudged ? null : message`in ${partitionsText(partitions.map(({ partition }) => partition.index))}`;

  const topics = unique(partitions, ({ partition }) => partition.topic);
  const topicsText = topics.length === 1 ? say.topics(topics) : say.pluralize(topics.length, 'topic');
  return coversAllJudged ? message`in ${topicsText}` : message`in ${say.pluralize(partitions.length, 'partition')} of ${topicsText}`;
}

/** Which period the rates cover. Null if that is the whole time window. */
function timeText(facts: ScopeFacts, { from, to }: Advance): Message | null {
  const start = secondsAt(facts.scope.span.start);
  const end = secondsAt(facts.end);
  // The period runs from one commit to another, so it lacks a few seconds at both ends.
  const beginsLate = from - start > MIN_STALL_SECONDS;
  const endsEarly = end - to > MIN_STALL_SECONDS;

  if (beginsLate && endsEarly) return message`from ${facts.timeText(instantAt(from), instantAt(to))}`;
  if (beginsLate) return message`since ${facts.timeText(instantAt(from))}`;
  return endsEarly ? message`until ${facts.timeText(instantAt(to))}` : null;
}
