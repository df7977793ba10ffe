// Phrases on how much a client wrote or read.

import { sumOf } from '../../../../base/collections.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { codecsText } from '../../../entities/traffic.ts';
import * as say from '../../../names/say.ts';
import type { TopicUse } from './topic-uses.ts';

/** `25 records (1 per batch, uncompressed)` */
export function volumeText(uses: readonly TopicUse[]): Message {
  const records = sumOf(uses, ({ clientTraffic }) => clientTraffic.records);
  const hasUncountedRecords = uses.some(({ clientTraffic }) => clientTraffic.uncounted > 0);
  if (records === 0) return literal(hasUncountedRecords ? 'the records could not be counted' : 'no records');

  const codecBits = uses.reduce((bits, { clientTraffic }) => bits | clientTraffic.codecs, 0);
  const codecs = codecsText(codecBits)?.replace('none', 'uncompressed').replaceAll(',', ' or ');
  const details = say.joined(
    ', ',
    records > 1 && message`${say.number(recordsPerBatch(uses))} per batch`,
    codecs !== undefined && literal(codecs),
  );
  return message`${say.atLeastIf(hasUncountedRecords, say.pluralize(records, 'record'))} (${details})`;
}

/** `Wrote 3.6 records per batch`; undefined if no records were counted. */
export function batchClause(verb: 'Wrote' | 'Read', uses: readonly TopicUse[]): Message | undefined {
  const isCounted = uses.some(({ clientTraffic }) => clientTraffic.records > 0);
  return isCounted ? message`${verb} ${say.pluralize(recordsPerBatch(uses), 'record')} per batch` : undefined;
}

function recordsPerBatch(uses: readonly TopicUse[]): number {
  const mean = sumOf(uses, ({ clientTraffic }) => clientTraffic.records) / sumOf(uses, ({ clientTraffic }) => clientTraffic.batches);
  return Number(mean.toFixed(mean < 10 ? 1 : 0));
}

export function topicsOf(uses: readonly TopicUse[]): Message {
  if (uses.every(({ isListed }) => isListed)) return say.topics(uses.map(({ clientTraffic }) => clientTraffic.topic));
  return say.pluralize(uses.length, 'topic');
}

/** `27 more were refused`; null for a count of 0. */
export function ifAny(count: number, words: string): Message | null {
  return count > 0 ? message`${say.number(count)} ${literal(words)}` : null;
}
