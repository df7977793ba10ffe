// A sentence of a client's profile. Its traits mark it as unusual. If it has a `brief` form, the client's page shows that instead.

import { type NonEmpty, sumOf } from '../../../../base/collections.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { totalDeliveries } from '../../../entities/consumers/shares.ts';
import type { DeliveryCounts } from '../../../model/consumers/share-groups/shares.ts';
import * as say from '../../../names/say.ts';
import type { ClientFacts } from './client-facts.ts';
import { commitClause } from './commit-clause.ts';
import type { DeferredSentence, SentenceWords } from './line.ts';
import type { TopicRead } from './topic-uses.ts';
import { batchClause, ifAny, topicsOf, volumeText } from './volume-clauses.ts';

/** A larger share of records read twice is unusual. A rebalance repeats only the few records since the last commit. */
const UNUSUAL_REREAD_SHARE = 0.25;

interface ReadTotals {
  readonly recordCount: number;
  readonly rereadCount: number;
  readonly abortedCount: number;
  readonly deliveries: DeliveryCounts;
  readonly isReadCommitted: boolean;
}

/** What the client read in one group, or without a group. */
export function readLine(facts: ClientFacts, reads: NonEmpty<TopicRead>): DeferredSentence {
  const totals = totalsOf(facts, reads);
  const { recordCount, rereadCount, abortedCount, deliveries, isReadCommitted } = totals;
  const commits = commitClause(facts, reads);

  const traits = [...(commits?.traits ?? [])];
  if (rereadCount + deliveries.deliveredAgain > recordCount * UNUSUAL_REREAD_SHARE) traits.push('read-again');
  if (abortedCount > 0 && !isReadCommitted) traits.push('aborts');

  return { traits, words: () => wordsOf(reads, totals, commits?.text, traits.length > 0) };
}

function totalsOf({ profile }: ClientFacts, reads: readonly TopicRead[]): ReadTotals {
  const isolationLevels = profile.settings.get('isolation.level');
  return {
    recordCount: sumOf(reads, ({ clientTraffic }) => clientTraffic.records),
    rereadCount: sumOf(reads, ({ recordsAgain }) => recordsAgain),
    abortedCount: sumOf(reads, ({ recordsAborted }) => recordsAborted),
    deliveries: totalDeliveries(reads.flatMap((read) => read.deliveries ?? [])),
    isReadCommitted: isolationLevels?.length === 1 && isolationLevels[0] === 'read_committed',
  };
}

function wordsOf(reads: NonEmpty<TopicRead>, totals: ReadTotals, commits: Message | undefined, isUnusual: boolean): SentenceWords {
  const [{ group }] = reads;
  const { rereadCount, abortedCount, deliveries, isReadCommitted } = totals;

  const source = group === null ? topicsOf(reads) : message`${topicsOf(reads)} in ${say.group({ id: group })}`;
  const volume = say.joined(
    ', ',
    volumeText(reads),
    ifAny(rereadCount, 'of them read before'),
    ifAny(deliveries.deliveredAgain, 'of them delivered again'),
    abortedClause(abortedCount, isReadCommitted),
  );
  const text = message`Read ${source}: ${say.joined('; ', volume, commits, acknowledgementClause(deliveries))}`;

  const needsFullText = isUnusual || abortedCount > 0 || deliveries.deliveredAgain > 0;
  const batchSize = batchClause('Read', reads);
  if (needsFullText || batchSize === undefined) return { text };
  return { text, brief: say.joined('; ', batchSize, commits) };
}

function abortedClause(count: number, isReadCommitted: boolean): Message | null {
  if (isReadCommitted) return ifAny(count, 'of them aborted, which it drops');

  // With read_uncommitted, only the aborts of producers in the capture are known.
  return count > 0 ? message`at least ${say.number(count)} of them aborted` : null;
}

/** `accepted 48, released 10, rejected 2`: how a member of a share group acknowledged its records (KIP-932). */
function acknowledgementClause({ accepted, released, rejected }: DeliveryCounts): Message | null {
  const counts = Object.entries({ accepted, released, rejected }).filter(([, count]) => count > 0);
  if (counts.length === 0) return null;
  return say.joined(', ', ...counts.map(([verb, count]) => message`${literal(verb)} ${say.number(count)}`));
}
