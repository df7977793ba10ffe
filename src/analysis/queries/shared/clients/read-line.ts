// A sentence of a client's profile. Its traits mark it as unusual. If it has a `brief` form, the client's page shows that instead.

import { type NonEmpty, sumOf } from '../../../../base/collections.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { totalDeliveries } from '../../../entities/consumers/shares.ts';
import type { DeliveryCounts } from '../../../model/consumers/share-groups/shares.ts';
import * as say from '../../../names/say.ts';
import type { ClientFacts } from './client-facts.ts';
import { commitClause } from './commit-clause.ts';
import type { ProfileSentence } from './line.ts';
import type { TopicRead } from './topic-uses.ts';
import { batchClause, ifAny, topicsOf, volumeText } from './volume-clauses.ts';

/** A larger share of records read twice is unusual. A rebalance repeats only the few records since the last commit. */
const UNUSUAL_REREAD_SHARE = 0.25;

/** What the client read in one group, or without a group. */
export function readLine(facts: ClientFacts, reads: NonEmpty<TopicRead>): ProfileSentence {
  const [{ group }] = reads;
  const recordCount = sumOf(reads, ({ clientTraffic }) => clientTraffic.records);
  const rereadCount = sumOf(reads, ({ recordsAgain }) => recordsAgain);
  const abortedCount = sumOf(reads, ({ recordsAborted }) => recordsAborted);
  const deliveries = totalDeliveries(reads.flatMap((read) => read.deliveries ?? []));
  const isolationLevels = facts.profile.settings.get('isolation.level');
  const isReadCommitted = isolationLevels?.length === 1 && isolationLevels[0] === 'read_committed';
  const commits = commitClause(facts, reads);

  const traits = [...(commits?.traits ?? [])];
  if (rereadCount + deliveries.deliveredAgain > recordCount * UNUSUAL_REREAD_SHARE) traits.push('read-again');
  if (abortedCount > 0 && !isReadCommitted) traits.push('aborts');

  const source = group === null ? topicsOf(reads) : message`${topicsOf(reads)} in ${say.group({ id: group })}`;
  const volume = say.joined(
    ', ',
    volumeText(reads),
    ifAny(rereadCount, 'of them read before'),
    ifAny(deliveries.deliveredAgain, 'of them delivered again'),
    abortedClause(abortedCount, isReadCommitted),
  );
  const text = message`Read ${source}: ${say.joined('; ', volume, commits?.text, acknowledgementClause(deliveries))}`;

  const needsFullText = traits.length > 0 || abortedCount > 0 || deliveries.deliveredAgain > 0;
  const batchSize = batchClause('Read', reads);
  if (needsFullText || batchSize === undefined) return { text, traits };
  return { text, traits, brief: say.joined('; ', batchSize, commits?.text) };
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
