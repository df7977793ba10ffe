import { groupBy, sumOf } from '../../../../base/collections.ts';
import { literal, message } from '../../../../wording/message.ts';
import type { Clause } from '../../../../wording/table-rows/block-rows.ts';
import type { KeyCount, KeySample } from '../../../model/producers/key-sample.ts';
import * as say from '../../../names/say.ts';
import { clause } from './clauses.ts';

/** With fewer records, one key may have most of them by chance. */
const MIN_RECORDS_FOR_SKEW = 20;
const SKEWED_SHARE = 0.5;
/** A sample represents the records if a key's share of it is this close to the key's estimated share of all records. */
const MAX_SHARE_ERROR = 0.15;

/** How the keys are distributed in a sample of the written records. */
interface KeyDistribution {
  readonly sampledRecords: number;
  readonly recordsWithoutKey: number;
  readonly distinctKeys: number;
  /** The sampled records with the dominant key; null if no key has most of the records. */
  readonly dominantRecords: number | null;
}

/** `12 distinct keys in 128 sampled records (80 % have the same one)`. No key is ever printed. */
export function keyClause(samples: readonly KeySample[], writtenRecords: number): Clause | null {
  const distribution = distributionOf(samples, writtenRecords);
  if (distribution === null) return null;

  const { sampledRecords, recordsWithoutKey, distinctKeys, dominantRecords } = distribution;
  const isComplete = sampledRecords >= writtenRecords;
  const sample = message`${say.number(sampledRecords)} sampled ${say.plural(sampledRecords, 'record')}`;
  const inSample = isComplete ? [] : message` in ${sample}`;
  if (distinctKeys === 0) return clause(message`no keys${inSample}`);

  const isSkewed = dominantRecords !== null && sampledRecords >= MIN_RECORDS_FOR_SKEW;
  const repeatsOneKey = dominantRecords === sampledRecords && sampledRecords > 1;
  if (repeatsOneKey) return clause(isComplete ? literal('all with the same key') : message`the same key in all ${sample}`, isSkewed);

  const count = message`${say.pluralize(distinctKeys, 'distinct key')}${inSample}`;
  const remarks = say.joined(
    ', ',
    isSkewed && message`${Math.floor((100 * dominantRecords) / sampledRecords)} % have the same one`,
    recordsWithoutKey > 0 && message`${say.number(recordsWithoutKey)} without a key`,
  );
  return clause(remarks.length > 0 ? message`${count} (${remarks})` : count, isSkewed);
}

/** Merges the key samples of the writers. Null if no record was sampled. */
function distributionOf(samples: readonly KeySample[], writtenRecords: number): KeyDistribution | null {
  const entries = samples.flatMap(({ counts }) => [...counts]);
  if (entries.length === 0) return null;

  const entriesWithoutKey = entries.filter(([key]) => key === null);
  const entriesWithKey = entries.filter(([key]) => key !== null);
  const keyCounts = Array.from(groupBy(entriesWithKey, ([key]) => key).values(), totalOf);

  const total = totalOf(entries);
  const dominantKey = keyCounts.find((key) => isDominant(key, total, writtenRecords));
  return {
    sampledRecords: total.sampled,
    recordsWithoutKey: totalOf(entriesWithoutKey).sampled,
    distinctKeys: keyCounts.length,
    dominantRecords: dominantKey?.sampled ?? null,
  };
}

/**
 * Whether a key has most of the sample, and about the same share of the written records. The sample favours early records and small
 * batches. A `weight` corrects for that: it is the number of written records that the sampled ones stand for.
 *
 * For example, a key in 80 of 100 sampled records is dominant if those 80 stand for 700 of 1,000 written records. If they stand for only
 * 550, the sample's 80 % would mislead, and the key doesn't count as dominant.
 */
function isDominant(key: KeyCount, total: KeyCount, writtenRecords: number): boolean {
  const sampledShare = key.sampled / total.sampled;
  const estimatedShare = key.weight / total.weight;
  const isRepresentative = Math.abs(estimatedShare - sampledShare) <= MAX_SHARE_ERROR;
  const hasMostSampledRecords = sampledShare > SKEWED_SHARE;
  const hasMostWrittenRecords = key.weight > SKEWED_SHARE * writtenRecords;
  return isRepresentative && hasMostSampledRecords && hasMostWrittenRecords;
}

function totalOf(entries: readonly (readonly [string | null, KeyCount])[]): KeyCount {
  return { sampled: sumOf(entries, ([, { sampled }]) => sampled), weight: sumOf(entries, ([, { weight }]) => weight) };
}
