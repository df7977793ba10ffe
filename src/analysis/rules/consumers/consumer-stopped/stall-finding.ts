import { type NonEmpty, unique } from '../../../../base/collections.ts';
import { lengthOf } from '../../../../base/period.ts';
import type { Instant } from '../../../../contract/time.ts';
import { apiKeysOf } from '../../../../protocol/schema/api-keys.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Harm } from '../../../findings/harm.ts';
import { type Finding, lastRequestAt, resourceFields } from '../../../findings/rule.ts';
import { movedAt } from '../../../inference/consumers/commit-rhythm.ts';
import { RESTART_SECONDS } from '../../../inference/consumers/consumers.ts';
import { historyOf, isWithoutCommit } from '../../../inference/consumers/group-partitions.ts';
import { isLogEndOld } from '../../../inference/consumers/lag/log-end-age.ts';
import { positionsOfGroup } from '../../../inference/consumers/partition-consumers.ts';
import { abandonedFetchOf } from '../../../inference/consumers/stalls/abandoned-fetches.ts';
import { isCertainStall } from '../../../inference/consumers/stalls/stalls.ts';
import { type CommitPause, MIN_STALL_SECONDS } from '../../../model/consumers/group-offset.ts';
import type { StableOffsetWait } from '../../../model/consumers/stable-offset-waits.ts';
import type { Model } from '../../../model/model.ts';
import { instantAt, secondsAt } from '../../../model/statistics/series.ts';
import * as say from '../../../names/say.ts';
import { type CommitStall, longestWaitOf } from './combined-stalls.ts';
import { peakLagOf } from './peak-lag.ts';
import { stallAdvice } from './stall-advice.ts';
import { doubtOf } from './stall-doubts.ts';
import { possibleOwners } from './stall-owners.ts';
import {
  abandonedFetchSentence,
  partitionsOfStalls,
  pastDowntimeSentence,
  stallSentence,
  stallTitle,
  usualIntervalSentence,
  whatConsumerDid,
} from './stall-sentences.ts';

// The finding of `consumer-stopped` about stalls: periods in which a committed offset did not advance although records were waiting.

/** A heuristic for how long after records began to wait the consumer may really have stopped. A stall's cause must have begun by then. */
const START_TOLERANCE_SECONDS = MIN_STALL_SECONDS / 2;

const evidenceApis = apiKeysOf('OffsetCommit', 'TxnOffsetCommit', 'OffsetFetch', 'LeaveGroup');

/** `stalls` belong to one group and have the same state and doubt. The longest is first. Their times are seconds since 1970. */
export function findingOfStalls(model: Model, stalls: NonEmpty<CommitStall>): Finding {
  const [stall] = stalls;
  const { group, from, to } = stall;
  const partitions = partitionsOfStalls(stalls);
  const topics = unique(partitions, ({ topic }) => topic);
  const members = stall.state === 'resumed' ? [] : possibleOwners(model, stalls);
  const records = peakLagOf(stalls.flatMap(({ parts }) => parts));
  const abandonedFetch = abandonedFetchOf(model, stall);
  const effect = stallSentence(stalls);

  const requests = stalls.flatMap((each) => requestOf(each) ?? []);
  const clients = [...requests, ...members.map(({ lastRequest }) => lastRequest)].map(({ client }) => client);
  const advice = stallAdvice(model, stall, members);
  const proof = stall.pause
    ? proofOfPause(stall.pause).sentAt
    : (lastRequestAt(requests) ?? historyOf(stall.consumed)?.committed.lastSeenAt ?? null);

  return {
    title: stallTitle(model, stalls),
    text: [
      effect,
      usualIntervalSentence(stall),
      lagSentence(model, stalls, records),
      pastDowntimeSentence(stall),
      whatConsumerDid(model, stall, members),
      stall.otherStalls > 0 && message`this was the longest of at least ${say.pluralize(stall.otherStalls + 1, 'such stall')}`,
      abandonedFetch && abandonedFetchSentence(abandonedFetch),
    ],
    probableCause: abandonedFetch && message`the consumer's request timeout is shorter than its maximum fetch wait`,
    ...doubtOf(model, stall),
    action: advice,
    followUp: advice,
    about: { groups: [group], topics, clients },
    count: records,
    first: instantAt(longestWaitOf(stalls).from),
    beganBy: instantAt(from + START_TOLERANCE_SECONDS),
    last: instantAt(to),
    course: stalls.map((each) => ({ confirmedAt: lastsToTheEnd(each) ? instantAt(each.to) : null, isOver: each.state === 'resumed' })),
    proof,
    ...resourceFields(group),
    evidence: { view: 'lines', apis: evidenceApis, resource: group, since: evidenceStart(stall, proof) },
    stalled: partitions,
    decidesGroupState: stalls.some(isCertainStall),
    harm: harmOf(model, stalls, effect),
    subjects: [group, ...requests.map(({ client }) => client)],
    affectedThrough: topics,
  };
}

function lastsToTheEnd({ state, hiddenSince, isUnconfirmed, doubt }: CommitStall): boolean {
  return state !== 'resumed' && doubt !== 'restarted' && hiddenSince === null && !isUnconfirmed;
}

/** A request of the client that stalled. The commits after a past stall may be those of a member that took over. */
function requestOf({ pause, consumed, owner }: CommitStall): RequestInfo | null {
  if (pause?.before.lastCommit) return pause.before.lastCommit;
  return historyOf(consumed)?.lastCommit ?? owner?.lastRequest ?? null;
}

/** The commit that ended a pause if the stalled member sent it, and otherwise that member's last commit before the pause. */
function proofOfPause({ before, endedBy, owner }: CommitPause): RequestInfo {
  const isEndedByItself = endedBy.client === before.lastCommit?.client && owner?.hasEndedPause !== false;
  return isEndedByItself ? endedBy : (before.lastCommit ?? endedBy);
}

/** Once the capture would miss a commit, the records that wait are no longer known to be the group's lag. */
function lagSentence(model: Model, stalls: NonEmpty<CommitStall>, records: number): Message | null {
  if (records === 0) return null;

  const isLowerBound = stalls.some((each) => hasInexactLogEnd(model, each));
  const count = say.atLeastIf(isLowerBound, say.pluralize(records, 'record'));
  const mayLackCommits = stalls.some(({ isUnconfirmed, hiddenSince }) => isUnconfirmed && hiddenSince !== null);
  return mayLackCommits ? message`the capture shows no commit for ${count} there` : message`its lag there reached ${count}`;
}

function hasInexactLogEnd(model: Model, { partitions, to }: CommitStall): boolean {
  // Without a commit, the records from before the capture may be waiting too.
  if (partitions.some(isWithoutCommit)) return true;

  const logs = partitions.flatMap(({ log }) => log ?? []);
  return logs.some((log) => log.highWatermark.maxInterpolationError(to) > 0 || isLogEndOld(model, log, to));
}

/** The evidence begins at the last commit that moved the offset, unless that was long before the stall. It always includes `proof`. */
function evidenceStart(stall: CommitStall, proof: Instant | null): Instant {
  const history = historyOf(stall.consumed);
  const lastMovedAt = stall.pause?.from ?? (history === null ? 0 : movedAt(history));
  const earliestUsefulStart = stall.from - MIN_STALL_SECONDS;
  const preferredStart = Math.max(lastMovedAt, earliestUsefulStart);

  const latestAllowedStart = proof === null ? stall.from : secondsAt(proof);
  return instantAt(Math.min(preferredStart, latestAllowedStart));
}

function harmOf(model: Model, stalls: NonEmpty<CommitStall>, effect: Message): Harm | null {
  const [longest] = stalls;
  if (lengthOf(longest) < RESTART_SECONDS || doubtOf(model, longest) !== null) return null;

  // The rule `transaction-open` judges whether such a wait is a problem.
  if (longest.doubt === 'transaction' || waitedForTransaction(model, longest)) return null;
  return { kind: 'blocked', clients: unique(stalls, ({ owner }) => owner).length, millis: lengthOf(longestWaitOf(stalls)) * 1000, effect };
}

/** Whether the group waited at the last stable offset for most of the stall. */
function waitedForTransaction(model: Model, stall: CommitStall): boolean {
  return positionsOfGroup(model, stall.consumed)
    .flatMap(({ transactionWait, longestPastWait }) => [transactionWait, longestPastWait])
    .some((wait) => wait !== null && overlapSeconds(stall, wait) > lengthOf(stall) / 2);
}

function overlapSeconds(stall: CommitStall, wait: StableOffsetWait): number {
  const waitStart = secondsAt(wait.first);
  const waitEnd = secondsAt(wait.until.last);
  return Math.min(stall.to, waitEnd) - Math.max(stall.from, waitStart);
}
