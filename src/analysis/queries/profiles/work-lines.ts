import { groupBy, type NonEmpty, sumOf } from '../../../base/collections.ts';
import { bytesText } from '../../../base/text/quantities.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import { elapsed } from '../../../request/instants.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { totalDeliveries } from '../../entities/shares.ts';
import type { Flow } from '../../entities/topics.ts';
import { codecsText } from '../../entities/traffic.ts';
import { apiOutweighingRecords } from '../../inference/requests/main-api.ts';
import type { Model } from '../../model/model.ts';
import type { DeliveryCounts } from '../../model/shares.ts';
import * as say from '../../wording/say.ts';
import type { ClientFacts, TopicRead, TopicUse } from './client-facts.ts';
import { type Line, line } from './line.ts';

// The sentences of a profile on what a client produced, consumed and requested.

/** The number of consumer groups that get a sentence each. */
const LISTED_GROUPS = 3;
/** Longer than the default commit interval of any library; that of Kafka Streams, 30 s, is the longest. */
const COMMIT_DUE_MILLIS = 45_000;
/** A larger share of records read twice is unusual. A rebalance repeats only the few records since the last commit. */
const UNUSUAL_REREAD_SHARE = 0.25;
/** Every client sends these requests, whatever else it does. */
const housekeepingApis = apiKeysOf('ApiVersions', 'SaslHandshake', 'SaslAuthenticate', 'GetTelemetrySubscriptions', 'PushTelemetry');
const commitApis = apiKeysOf('OffsetCommit', 'TxnOffsetCommit');

export function workLines(model: Model, facts: ClientFacts): Line[] {
  const { profile, writes, reads, replicates, members } = facts;
  const byGroup = groupBy(reads, ({ group }) => group);
  const withoutReads = [...new Set(members.map(({ groupId }) => groupId))].filter((id) => !byGroup.has(id));
  const lines = [
    ...(writes.length > 0 ? writeLines(facts) : []),
    ...[...byGroup.values()].slice(0, LISTED_GROUPS).map((same) => readLine(facts, same)),
    ...(byGroup.size > LISTED_GROUPS ? [line(message`Read in ${say.pluralize(byGroup.size - LISTED_GROUPS, 'more group')}`)] : []),
    ...(replicates.length > 0 ? [line(message`Replicated ${topicsOf(replicates)}: ${volumeText(replicates)}`)] : []),
    ...(withoutReads.length > 0 ? [line(message`Was a member of ${say.list(withoutReads.map((id) => say.group({ id })))}`)] : []),
    ...transactionLines(model, facts),
  ];
  if (lines.length > 0) return [...mainApiLines(model, facts), ...lines];
  const all = [...profile.requests].sort(([, one], [, other]) => other - one);
  const work = all.filter(([apiKey]) => !housekeepingApis.has(apiKey));
  const sent = (work.length > 0 ? work : all).map(([apiKey, count]) => message`${say.api(apiKey)}${repeats(count)}`);
  return [{ ...line(message`Sent ${say.list(sent)}`), brief: [] }];
}

function mainApiLines({ requests }: Model, { profile }: ClientFacts): Line[] {
  const apis = requests.byClient.get(profile.client)?.apis ?? [];
  const main = apiOutweighingRecords(Array.from(apis, ([apiKey, counts]) => ({ apiKey, ...counts })));
  if (main === undefined) return [];
  const sent = message`${say.number(main.requests)} ${say.api(main.apiKey)} requests`;
  return [line(message`Mainly sent ${sent}, which returned ${literal(bytesText(main.responseBytes))}`)];
}

/** ` ×3`; empty for a count of 1. */
export function repeats(count: number): Message {
  return count > 1 ? message` ×${say.number(count)}` : [];
}

/** `27 more were refused`; false for a count of 0. */
function ifAny(count: number, words: string): Message | false {
  return count > 0 && message`${say.number(count)} ${literal(words)}`;
}

function writeLines({ writes, profile }: ClientFacts): Line[] {
  const total = (count: Extract<keyof Flow, `records${string}`>) => sumOf(writes, ({ flow }) => flow[count] ?? 0);
  const acks = profile.settings.get('acks') ?? [];
  const hasNoAcks = acks.includes('0') || writes.some(({ flow }) => flow.acks === 0);
  const clauses = [
    ifAny(total('recordsAborted'), 'of them were aborted'),
    ifAny(total('recordsRefused'), 'more were refused'),
    ifAny(total('recordsDeduplicated'), 'more repeated a sequence number, which the broker acknowledges without writing again'),
    hasNoAcks && message`no response confirms ${acks.length > 1 ? 'some of ' : ''}them (acks=0)`,
  ];
  const wrote = line(message`Wrote ${topicsOf(writes)}: ${say.joined('; ', volumeText(writes), ...clauses)}`, hasNoAcks && 'no-acks');
  const lines: Line[] = [{ ...wrote, brief: clauses.some(Boolean) ? undefined : batchClause('Wrote', writes) }];
  const { magic } = profile;
  if (magic === 0) lines.push(line(message`Wrote the old record format v0, which has no timestamps or headers`, 'old-record-format'));
  if (magic === 1) lines.push(line(message`Wrote the old record format v1, which has no headers`, 'old-record-format'));
  return lines;
}

function readLine(facts: ClientFacts, reads: NonEmpty<TopicRead>): Line {
  const [{ group }] = reads;
  const records = sumOf(reads, ({ flow }) => flow.records);
  const again = sumOf(reads, ({ recordsAgain }) => recordsAgain);
  const aborted = sumOf(reads, ({ recordsAborted }) => recordsAborted);
  const dropsAborted = facts.profile.settings.get('isolation.level')?.join() === 'read_committed';
  const deliveries = totalDeliveries(reads.flatMap((read) => read.deliveries ?? []));
  const volume = say.joined(
    ', ',
    volumeText(reads),
    ifAny(again, 'of them read before'),
    ifAny(deliveries.deliveredAgain, 'of them delivered again'),
    // With read_uncommitted, only the aborts of producers in the capture are known.
    dropsAborted
      ? ifAny(aborted, 'of them aborted, which it drops')
      : aborted > 0 && message`at least ${say.number(aborted)} of them aborted`,
  );
  const commits = commitClause(facts, reads);
  const where = say.joined(' in ', topicsOf(reads), group !== null && say.group({ id: group }));
  const read = line(
    message`Read ${where}: ${say.joined('; ', volume, commits?.text, acknowledgementClause(deliveries))}`,
    ...(commits?.traits ?? []),
    again + deliveries.deliveredAgain > records * UNUSUAL_REREAD_SHARE && 'read-again',
    aborted > 0 && !dropsAborted && 'aborts',
  );
  const isPlain = read.traits.length + aborted + deliveries.deliveredAgain === 0;
  const batches = isPlain ? batchClause('Read', reads) : undefined;
  return { ...read, brief: batches && say.joined('; ', batches, commits?.text) };
}

/** `accepted 48, released 10, rejected 2`: how a member of a share group acknowledged its records (KIP-932). */
function acknowledgementClause({ accepted, released, rejected }: DeliveryCounts): Message | null {
  const counts = Object.entries({ accepted, released, rejected }).filter(([, count]) => count > 0);
  return counts.length === 0 ? null : say.joined(', ', ...counts.map(([how, count]) => message`${literal(how)} ${say.number(count)}`));
}

function commitClause({ profile, members }: ClientFacts, reads: NonEmpty<TopicRead>): Line | null {
  const most = reads.reduce((one, other) => ((other.commits?.sent ?? 0) > (one.commits?.sent ?? 0) ? other : one)).commits;
  // Commits are counted for each topic, and one request may name any of the topics.
  const requests = sumOf([...commitApis], (apiKey) => profile.requests.get(apiKey) ?? 0);
  const bound = reads.length > 1 && requests > (most?.sent ?? 0) ? 'at least ' : '';
  if (most?.sent)
    return line(say.joined(', ', message`${bound}${say.pluralize(most.sent, 'commit')}`, ifAny(most.refused, 'of them refused')));
  const { firstDelivery, lifeCycle } = profile;
  if (firstDelivery === null || !reads.some(({ flow, commits }) => flow.records > 0 && commits !== null)) return null;
  // The client may commit for topics that it fetches from brokers outside the capture.
  if ([...(profile.commits?.values() ?? [])].some(({ group }) => group === reads[0].group)) return null;
  const own = members.filter(({ groupId }) => groupId === reads[0].group);
  const hasEnded = lifeCycle.end !== null || lifeCycle.starts > 1 || own.some(({ end }) => end?.how === 'left');
  if (hasEnded && own.every(({ isNew }) => isNew)) return line(literal('never committed'), 'no-commit');
  const millis = Math.max(0, ...own.slice(-1).map(({ lastRequest }) => elapsed(firstDelivery.answeredAt, lastRequest.answeredAt)));
  if (!(millis > 0)) return null;
  return line(message`no commit in the ${say.duration(millis)} after the first records`, millis > COMMIT_DUE_MILLIS && 'no-commit');
}

function transactionLines({ transactions }: Model, { profile }: ClientFacts): Line[] {
  const { committed = 0, aborted = 0, timedOut = 0, open = 0 } = transactions.countsOf(profile.client) ?? {};
  if (committed + aborted + open === 0) return [];
  const others = [ifAny(aborted - timedOut, 'aborted'), ifAny(timedOut, 'aborted by the timeout'), ifAny(open, 'still open')];
  const counts = say.joined(', ', message`${say.number(committed)} committed`, ...others);
  return [line(message`Transactions: ${counts}`, (timedOut > 0 || aborted > committed) && 'aborts')];
}

function topicsOf(uses: readonly TopicUse[]): Message {
  const topics = uses.flatMap(({ topic }) => topic ?? []);
  return topics.length === uses.length ? say.topics(topics) : say.pluralize(uses.length, 'topic');
}

function recordsPerBatch(uses: readonly TopicUse[]): number {
  const mean = sumOf(uses, ({ flow }) => flow.records) / sumOf(uses, ({ flow }) => flow.batches);
  return Number(mean.toFixed(mean < 10 ? 1 : 0));
}

/** `Wrote 3.6 records per batch`, over the batches that could be counted; undefined if there are none. */
function batchClause(verb: 'Wrote' | 'Read', uses: readonly TopicUse[]): Message | undefined {
  const isCounted = uses.some(({ flow }) => flow.records > 0);
  return isCounted ? message`${verb} ${say.pluralize(recordsPerBatch(uses), 'record')} per batch` : undefined;
}

/** `25 records (1 per batch, uncompressed)` */
function volumeText(uses: readonly TopicUse[]): Message {
  const records = sumOf(uses, ({ flow }) => flow.records);
  const isCut = uses.some(({ flow }) => flow.uncounted > 0);
  if (records === 0) return literal(isCut ? 'the records could not be counted' : 'no records');
  const codecs = codecsText(uses.reduce((bits, { flow }) => bits | flow.codecs, 0))?.replace('none', 'uncompressed');
  const batches = records > 1 && message`${say.number(recordsPerBatch(uses))} per batch`;
  const details = say.joined(', ', batches, codecs !== undefined && literal(codecs.replaceAll(',', ' or ')));
  return message`${say.atLeastIf(isCut, say.pluralize(records, 'record'))} (${details})`;
}
