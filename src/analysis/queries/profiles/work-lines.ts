import { groupBy, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { bytesText } from '../../../base/text/quantities.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import { elapsed } from '../../../request/instants.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { totalDeliveries } from '../../entities/shares.ts';
import { codecsText } from '../../entities/traffic.ts';
import { apiOutweighingRecords } from '../../inference/requests/main-api.ts';
import type { Model } from '../../model/model.ts';
import type { DeliveryCounts } from '../../model/shares.ts';
import * as say from '../../wording/say.ts';
import type { ClientFacts, TopicRead, TopicUse } from './client-facts.ts';
import { line, type ProfileSentence } from './line.ts';

// The sentences of a profile on what a client produced, consumed and requested. A sentence may have traits, which mark it as unusual, and
// a `brief` form for the client's page, whose tables already have the topics and totals. Without `brief`, the page shows the full text;
// with an empty one, it omits the sentence. A `flow` has the counts of what one client wrote to one topic, or read from it.

/** The number of consumer groups that get a sentence each. */
const LISTED_GROUPS = 3;
/** Longer than the default commit interval of any library; that of Kafka Streams, 30 s, is the longest. */
const COMMIT_DUE_MILLIS = 45_000;
/** A larger share of records read twice is unusual. A rebalance repeats only the few records since the last commit. */
const UNUSUAL_REREAD_SHARE = 0.25;
/** Every client sends these requests, whatever else it does. */
const housekeepingApis = apiKeysOf('ApiVersions', 'SaslHandshake', 'SaslAuthenticate', 'GetTelemetrySubscriptions', 'PushTelemetry');
const commitApis = apiKeysOf('OffsetCommit', 'TxnOffsetCommit');

export function workLines(model: Model, facts: ClientFacts): ProfileSentence[] {
  const { writes, reads, replicates } = facts;
  const readsByGroup = groupBy(reads, ({ group }) => group);
  const lines: ProfileSentence[] = [];

  if (writes.length > 0) lines.push(writeLine(facts), ...recordFormatLines(facts));

  for (const groupReads of [...readsByGroup.values()].slice(0, LISTED_GROUPS)) lines.push(readLine(facts, groupReads));
  if (readsByGroup.size > LISTED_GROUPS)
    lines.push(line(message`Read in ${say.pluralize(readsByGroup.size - LISTED_GROUPS, 'more group')}`));

  if (replicates.length > 0) lines.push(line(message`Replicated ${topicsOf(replicates)}: ${volumeText(replicates)}`));

  const groupsWithoutReads = unique(facts.members, ({ groupId }) => groupId).filter((id) => !readsByGroup.has(id));
  if (groupsWithoutReads.length > 0)
    lines.push(line(message`Was a member of ${say.list(groupsWithoutReads.map((id) => say.group({ id })))}`));

  lines.push(...transactionLines(model, facts));

  if (lines.length === 0) return [requestsLine(facts)];
  return [...mainApiLines(model, facts), ...lines];
}

/** `Sent Metadata ×3 and DescribeConfigs`, for a client of which there is nothing else to say. */
function requestsLine({ profile }: ClientFacts): ProfileSentence {
  const requestCounts = [...profile.requests].sort(([, one], [, other]) => other - one);
  const workCounts = requestCounts.filter(([apiKey]) => !housekeepingApis.has(apiKey));
  const listedCounts = workCounts.length > 0 ? workCounts : requestCounts;

  const texts = listedCounts.map(([apiKey, count]) => message`${say.api(apiKey)}${repeats(count)}`);
  return { text: message`Sent ${say.list(texts)}`, traits: [], brief: [] };
}

/** A sentence for a client that caused more requests and bytes with one API, such as Metadata, than with all its writing and reading. */
function mainApiLines({ requests }: Model, { profile }: ClientFacts): ProfileSentence[] {
  const apis = requests.byClient.get(profile.client)?.apis ?? [];
  const mainApi = apiOutweighingRecords(Array.from(apis, ([apiKey, counts]) => ({ apiKey, ...counts })));
  if (mainApi === undefined) return [];

  const requestsText = message`${say.number(mainApi.requests)} ${say.api(mainApi.apiKey)} requests`;
  return [line(message`Mainly sent ${requestsText}, which returned ${literal(bytesText(mainApi.responseBytes))}`)];
}

function writeLine({ writes, profile }: ClientFacts): ProfileSentence {
  const abortedCount = sumOf(writes, ({ flow }) => flow.recordsAborted ?? 0);
  const refusedCount = sumOf(writes, ({ flow }) => flow.recordsRefused);
  const duplicateCount = sumOf(writes, ({ flow }) => flow.recordsDeduplicated);
  const acksValues = profile.settings.get('acks') ?? [];
  const hasNoAcks = acksValues.includes('0') || writes.some(({ flow }) => flow.acks === 0);

  const volume = message`Wrote ${topicsOf(writes)}: ${volumeText(writes)}`;
  const caveats = say.joined(
    '; ',
    ifAny(abortedCount, 'of them were aborted'),
    ifAny(refusedCount, 'more were refused'),
    ifAny(duplicateCount, 'more repeated a sequence number, which the broker acknowledges without writing again'),
    hasNoAcks && message`no response confirms ${acksValues.length > 1 ? 'some of ' : ''}them (acks=0)`,
  );

  if (caveats.length === 0) return { text: volume, traits: [], brief: batchClause('Wrote', writes) };
  return line(message`${volume}; ${caveats}`, hasNoAcks && 'no-acks');
}

function recordFormatLines({ profile: { magic } }: ClientFacts): ProfileSentence[] {
  if (magic === 0) return [line(message`Wrote the old record format v0, which has no timestamps or headers`, 'old-record-format')];
  if (magic === 1) return [line(message`Wrote the old record format v1, which has no headers`, 'old-record-format')];
  return [];
}

/** What the client read in one group, or without a group. */
function readLine(facts: ClientFacts, reads: NonEmpty<TopicRead>): ProfileSentence {
  const [{ group }] = reads;
  const recordCount = sumOf(reads, ({ flow }) => flow.records);
  const rereadCount = sumOf(reads, ({ recordsAgain }) => recordsAgain);
  const abortedCount = sumOf(reads, ({ recordsAborted }) => recordsAborted);
  const deliveries = totalDeliveries(reads.flatMap((read) => read.deliveries ?? []));
  const isolationLevels = facts.profile.settings.get('isolation.level');
  const isReadCommitted = isolationLevels?.length === 1 && isolationLevels[0] === 'read_committed';
  const commits = commitCountClause(facts, reads) ?? noCommitClause(facts, reads);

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

/** `12 commits, 2 of them refused`; null if the client sent none for these topics. */
function commitCountClause({ profile }: ClientFacts, reads: readonly TopicRead[]): ProfileSentence | null {
  // Commits are counted for each topic, and one request may name several topics. So the counts can't be added, and the highest is used.
  const topicCounts = reads.flatMap(({ commits }) => commits ?? []).filter(({ sent }) => sent > 0);
  if (topicCounts.length === 0) return null;
  const { sent, refused } = topicCounts.reduce((highest, each) => (each.sent > highest.sent ? each : highest));

  // With 8 commits for one topic and 5 for another, there were 8 to 13 requests. The 8 is exact if the client sent no more in total.
  const requestCount = sumOf([...commitApis], (apiKey) => profile.requests.get(apiKey) ?? 0);
  const isLowerBound = reads.length > 1 && requestCount > sent;
  return line(say.joined(', ', say.atLeastIf(isLowerBound, say.pluralize(sent, 'commit')), ifAny(refused, 'of them refused')));
}

/** For topics without any captured commit: says that the client got records and did not commit them, if the capture proves that. */
function noCommitClause({ profile, members }: ClientFacts, reads: NonEmpty<TopicRead>): ProfileSentence | null {
  const [{ group }] = reads;
  const { firstDelivery, lifeCycle } = profile;
  // Here `commits` is either a proven count of 0, or null if the capture could have missed a commit.
  const hasUncommittedRecords = reads.some(({ flow, commits }) => flow.records > 0 && commits !== null);
  if (firstDelivery === null || !hasUncommittedRecords) return null;

  // A client that commits other topics in this group does commit. It may fetch those topics from brokers outside the capture.
  const commitsOtherTopics = [...(profile.commits?.values() ?? [])].some((commits) => commits.group === group);
  if (commitsOtherTopics) return null;

  // "Never" requires a whole membership in the capture, from the join to the end. A second start implies that the first run has ended.
  const groupMembers = members.filter(({ groupId }) => groupId === group);
  const hasJoinedInCapture = groupMembers.every(({ isNew }) => isNew);
  const hasEnded = lifeCycle.end !== null || lifeCycle.starts > 1 || groupMembers.some(({ end }) => end?.how === 'left');
  if (hasJoinedInCapture && hasEnded) return line(literal('never committed'), 'no-commit');

  const lastMember = groupMembers.at(-1);
  if (lastMember === undefined) return null;

  const millis = elapsed(firstDelivery.answeredAt, lastMember.lastRequest.answeredAt);
  if (Number.isNaN(millis) || millis <= 0) return null;
  return line(message`no commit in the ${say.duration(millis)} after the first records`, millis > COMMIT_DUE_MILLIS && 'no-commit');
}

function transactionLines({ transactions }: Model, { profile }: ClientFacts): ProfileSentence[] {
  const counts = transactions.countsOf(profile.client);
  if (!counts) return [];

  const { committed, aborted, timedOut, open } = counts;
  if (committed + aborted + open === 0) return [];

  const outcomes = say.joined(
    ', ',
    message`${say.number(committed)} committed`,
    ifAny(aborted - timedOut, 'aborted'),
    ifAny(timedOut, 'aborted by the timeout'),
    ifAny(open, 'still open'),
  );
  const isUnusual = timedOut > 0 || aborted > committed;
  return [line(message`Transactions: ${outcomes}`, isUnusual && 'aborts')];
}

/** ` ×3`; empty for a count of 1. */
export function repeats(count: number): Message {
  return count > 1 ? message` ×${say.number(count)}` : [];
}

/** `27 more were refused`; null for a count of 0. */
function ifAny(count: number, words: string): Message | null {
  return count > 0 ? message`${say.number(count)} ${literal(words)}` : null;
}

function topicsOf(uses: readonly TopicUse[]): Message {
  const topics = uses.flatMap(({ topic }) => topic ?? []);
  return topics.length === uses.length ? say.topics(topics) : say.pluralize(uses.length, 'topic');
}

function recordsPerBatch(uses: readonly TopicUse[]): number {
  const mean = sumOf(uses, ({ flow }) => flow.records) / sumOf(uses, ({ flow }) => flow.batches);
  return Number(mean.toFixed(mean < 10 ? 1 : 0));
}

/** `Wrote 3.6 records per batch`, as a `brief` form. Undefined if no records were counted, so that the page shows the full text. */
function batchClause(verb: 'Wrote' | 'Read', uses: readonly TopicUse[]): Message | undefined {
  const isCounted = uses.some(({ flow }) => flow.records > 0);
  return isCounted ? message`${verb} ${say.pluralize(recordsPerBatch(uses), 'record')} per batch` : undefined;
}

/** `25 records (1 per batch, uncompressed)` */
function volumeText(uses: readonly TopicUse[]): Message {
  const records = sumOf(uses, ({ flow }) => flow.records);
  const hasUncountedRecords = uses.some(({ flow }) => flow.uncounted > 0);
  if (records === 0) return literal(hasUncountedRecords ? 'the records could not be counted' : 'no records');

  const codecBits = uses.reduce((bits, { flow }) => bits | flow.codecs, 0);
  const codecs = codecsText(codecBits)?.replace('none', 'uncompressed').replaceAll(',', ' or ');
  const details = say.joined(
    ', ',
    records > 1 && message`${say.number(recordsPerBatch(uses))} per batch`,
    codecs !== undefined && literal(codecs),
  );
  return message`${say.atLeastIf(hasUncountedRecords, say.pluralize(records, 'record'))} (${details})`;
}
