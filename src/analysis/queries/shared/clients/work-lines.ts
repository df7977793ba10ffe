import { groupBy, sumOf, unique } from '../../../../base/collections.ts';
import { bytesText } from '../../../../base/text/quantities.ts';
import { apiKeysOf } from '../../../../protocol/schema/api-keys.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { apiOutweighingRecords } from '../../../inference/main-api.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { mayOvercountRefusals } from '../traffic/traffic-totals.ts';
import type { ClientFacts } from './client-facts.ts';
import { type DeferredSentence, line, type ProfileLine, type ProfileSentence, type SentenceWords } from './line.ts';
import { readLine } from './read-line.ts';
import { batchClause, ifAny, topicsOf, volumeText } from './volume-clauses.ts';

// The sentences of a profile on what a client produced, consumed and requested. A sentence may have traits, which mark it as unusual, and a
// `brief` form for the client's page, whose tables already have the topics and totals. Without `brief`, the page shows the full text; with
// an empty one, it omits the sentence.

/** The number of consumer groups that get a sentence each. */
const LISTED_GROUPS = 3;
/** Every client sends these requests, whatever else it does. */
const housekeepingApis = apiKeysOf('ApiVersions', 'SaslHandshake', 'SaslAuthenticate', 'GetTelemetrySubscriptions', 'PushTelemetry');

export function workLines(model: Model, facts: ClientFacts): ProfileLine[] {
  const { writes, reads, replicates } = facts;
  const readsByGroup = groupBy(reads, ({ group }) => group);
  const lines: ProfileLine[] = [];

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

function writeLine(facts: ClientFacts): DeferredSentence {
  const { writes, profile } = facts;
  const hasNoAcks = profile.settings.get('acks')?.includes('0') || writes.some(({ clientTraffic }) => clientTraffic.acks === 0);
  return { traits: hasNoAcks ? ['no-acks'] : [], words: () => writeWords(facts, hasNoAcks) };
}

function writeWords({ writes, profile }: ClientFacts, hasNoAcks: boolean): SentenceWords {
  const abortedCount = sumOf(writes, ({ clientTraffic }) => clientTraffic.recordsAborted ?? 0);
  const refusedCount = sumOf(writes, ({ clientTraffic }) => clientTraffic.recordsRefused);
  const refusedBound = writes.some(({ clientTraffic }) => mayOvercountRefusals(clientTraffic)) ? 'up to ' : '';
  const duplicateCount = sumOf(writes, ({ clientTraffic }) => clientTraffic.recordsDeduplicated);
  const acksValues = profile.settings.get('acks') ?? [];

  const volume = message`Wrote ${topicsOf(writes)}: ${volumeText(writes)}`;
  const caveats = say.joined(
    '; ',
    ifAny(abortedCount, 'of them were aborted'),
    refusedCount > 0 && message`${refusedBound}${say.number(refusedCount)} more ${say.be(refusedCount, 'past')} refused`,
    ifAny(duplicateCount, 'more repeated a sequence number, which the broker acknowledges without writing again'),
    hasNoAcks && message`no response confirms ${acksValues.length > 1 ? 'some of ' : ''}them (acks=0)`,
  );

  if (caveats.length === 0) return { text: volume, brief: batchClause('Wrote', writes) };
  return { text: message`${volume}; ${caveats}` };
}

function recordFormatLines({ profile: { oldestMagic } }: ClientFacts): ProfileSentence[] {
  if (oldestMagic === 0) return [line(message`Wrote the old record format v0, which has no timestamps or headers`, 'old-record-format')];
  if (oldestMagic === 1) return [line(message`Wrote the old record format v1, which has no headers`, 'old-record-format')];
  return [];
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
