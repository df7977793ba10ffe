import { sumOf } from '../../../base/collections.ts';
import type { Clause } from '../../../contract/block-rows.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import type { Group } from '../../entities/groups.ts';
import { type CommittedOffset, knownSince } from '../../entities/offsets.ts';
import type { Flow, Partition, Topic } from '../../entities/topics.ts';
import { blindSpotOf } from '../../inference/blind-spots.ts';
import { offsetsBeforeResumption } from '../../inference/consumers/resumptions.ts';
import { isUnsubscribed } from '../../inference/consumers/subscribers.ts';
import { secondsAt } from '../../model/series.ts';
import * as say from '../../wording/say.ts';
import { isCommitted, type Offset } from '../lag.ts';
import { lagOver } from '../shared/partition-offsets.ts';
import { type Quantity, quantityText } from '../shared/quantity.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { type Clauses, clause, partitionsText, roughly } from './clauses.ts';

/** A healthy consumer commits every 5 s by default (`auto.commit.interval.ms`), so a record is uncommitted for less than twice that. */
const NOTABLE_WAIT_SECONDS = 10;
/** Commits fall behind if they advance at less than this share of the log's rate, and by at least this many records. */
const BEHIND_SHARE = 0.8;
const MIN_RECORDS_BEHIND = 20;

/** What the capture shows of a group in a topic. */
export interface GroupUse {
  readonly group: Group;
  readonly topic: Topic;
  readonly offsets: readonly Offset[];
  readonly flows: readonly Flow[];
}

/** How fast a group commits in a topic, and its lag. How long it has stalled is left to its finding, if it has one. */
export function commitClauses(facts: ScopeFacts, use: GroupUse, fetched: ReadonlySet<Partition>, hasFinding: boolean): Clauses {
  const { model } = facts;
  const { topic, offsets } = use;
  if (offsets.length === 0) return [noCommitClause(facts, use)];
  const committed = offsets.filter(isCommitted);
  const resumedAfter = committed.length >= (topic.partitionCount ?? 1) ? offsetsBeforeResumption(model, committed) : null;
  const { lag, firstLag, seconds } = lagOver(facts, offsets, [topic]);
  const isWaiting = Boolean(lag?.value) && (seconds?.value ?? 0) >= NOTABLE_WAIT_SECONDS;
  const moves = movesOf(facts, committed);
  const isAllFetched =
    moves.length === fetched.size && moves.length === lag?.partitions?.known && moves.every(({ partition }) => fetched.has(partition));
  const where = isAllFetched ? [] : message` in ${say.pluralize(moves.length, 'partition')}`;
  return [
    rateClause(moves, message`${where}${lastCommitText(facts, committed)}`),
    clause(lagText(facts, lag, firstLag, isAllFetched ? 0 : moves.length), isWaiting),
    isWaiting &&
      !hasFinding &&
      // The wait may be that of a later time than such a lag.
      !lag?.asOf &&
      seconds &&
      clause(message`uncommitted for ${say.atLeastIf(seconds.bound === 'lower', say.duration(1000 * seconds.value))}`, true),
    isUnsubscribed(model, committed, facts.end) && clause(literal('no member subscribes to this topic, so nothing reduces that lag'), true),
    Boolean(resumedAfter) &&
      clause(
        message`had committed all ${say.number(resumedAfter ?? 0)} offsets before it started, so auto.offset.reset did not apply, and it had nothing to read`,
        true,
      ),
  ];
}

function noCommitClause({ model }: ScopeFacts, { group, topic, flows }: GroupUse): Clause | null {
  const isShareGroup = flows.some(({ shareGroup }) => shareGroup !== null);
  if (isShareGroup || blindSpotOf(model, 'commits', { topics: [topic], group }) !== null) return null;
  const hasTried = flows.some(({ request }) => {
    const commits = model.profiles.of(request.client)?.commits;
    return commits?.has(topic.name) || commits?.has(topic.id ?? topic.name);
  });
  return clause(literal(hasTried ? 'no successful commit seen' : 'no commit seen'));
}

/** `lag 0`, `lag 564 → 1,198`, `lag ≥ 20 in 1 of 6 partitions`. It doesn't repeat `statedPartitions`, the count in the clause before it. */
function lagText(facts: ScopeFacts, lag: Quantity | null, firstLag: number | null, statedPartitions: number): Message {
  if (lag === null) return literal('lag not seen');
  const { known = 0, all = null } = lag.partitions ?? {};
  const which = all === null ? say.pluralize(known, 'partition') : message`${say.number(known)} of ${say.pluralize(all, 'partition')}`;
  const from = firstLag === null || firstLag === lag.value ? [] : message`${say.number(firstLag)} → `;
  return message`lag ${from}${quantityText(facts, { ...lag, partitions: undefined }) ?? ''}${known === (all ?? statedPartitions) ? '' : message` in ${which}`}`;
}

/** How far the log and the committed offset of a partition moved between its first and last commit. */
interface Move {
  readonly partition: Partition;
  readonly seconds: number;
  readonly written: number;
  readonly committed: number;
}

/** Measured between commits, so that the commit interval doesn't look like a difference. None if the group's offsets were reset. */
function movesOf({ scope }: ScopeFacts, offsets: readonly CommittedOffset[]): Move[] {
  const start = secondsAt(scope.span.start);
  const moves = offsets.flatMap((offset) => {
    const { partition, committed, log } = offset;
    const since = Math.max(start, knownSince(offset) ?? Number.POSITIVE_INFINITY);
    const from = committed.points().find(({ time }) => time >= since);
    const until = secondsAt(committed.seen);
    if (from === undefined || log === undefined || until <= from.time) return [];
    const written = (log.highWatermark.at(until) ?? 0) - (log.highWatermark.at(from.time) ?? 0);
    return { partition, seconds: until - from.time, written, committed: (committed.value ?? 0) - from.value };
  });
  return moves.some(({ committed, written }) => committed < 0 || written < 0) ? [] : moves;
}

function rateOf(moves: readonly Move[], member: 'committed' | 'written'): number {
  return sumOf(moves, (move) => move[member] / move.seconds);
}

function isBehind(moves: readonly Move[]): boolean {
  const records = sumOf(moves, ({ written, committed }) => written - committed);
  return records >= MIN_RECORDS_BEHIND && rateOf(moves, 'committed') < BEHIND_SHARE * rateOf(moves, 'written');
}

/** The rates in the fetched partitions in which commits fall behind, unless those are all the partitions of the group's rate. */
export function behindClause(facts: ScopeFacts, offsets: readonly Offset[], fetched: ReadonlySet<Partition>): Clause | null {
  const moves = movesOf(facts, offsets.filter(isCommitted));
  const ofFetched = moves.filter(({ partition }) => fetched.has(partition));
  const slow = ofFetched.filter(({ committed, written }) => committed < BEHIND_SHARE * written);
  const behind = isBehind(slow) ? slow : ofFetched;
  if (!isBehind(ofFetched) || behind.length === moves.length) return null;
  return rateClause(
    behind,
    behind.length === fetched.size ? [] : message` in ${partitionsText(behind.map(({ partition }) => partition.index))}`,
  );
}

/** A rate is measured between commits, so it says nothing about a long time after the last one. */
function lastCommitText(facts: ScopeFacts, offsets: readonly CommittedOffset[]): Message {
  const times = offsets.flatMap(({ committed }) => committed.seen ?? []);
  if (times.length === 0) return [];
  const { last } = spanOf(times);
  return elapsed(last, facts.end) >= 1000 * NOTABLE_WAIT_SECONDS ? message` until ${facts.when(last)}` : [];
}

/** Offsets are not records: transaction markers and compacted records have offsets too. `scope` says where and until when. */
function rateClause(moves: readonly Move[], scope: Message): Clause | null {
  const rate = message`committed offsets rise ${roughly(rateOf(moves, 'committed'))}/s${scope}`;
  if (isBehind(moves)) return clause(message`${rate}, where ${roughly(rateOf(moves, 'written'))}/s are written`, true);
  return moves.length > 0 ? clause(rate) : null;
}
