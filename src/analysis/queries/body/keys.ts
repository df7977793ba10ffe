import { groupBy, sumOf } from '../../../base/collections.ts';
import type { Clause } from '../../../contract/block-rows.ts';
import { literal, message } from '../../../wording/message.ts';
import type { KeyCount } from '../../model/details/key-sample.ts';
import type { Writer } from '../../model/details/writers.ts';
import * as say from '../../wording/say.ts';
import { clause } from './clauses.ts';

/** With fewer records, one key may have most of them by chance. */
const MIN_RECORDS_FOR_SKEW = 20;
const SKEWED_SHARE = 0.5;
/** A sample represents the records if a key's share of it is this close to the key's estimated share of all records. */
const MAX_SHARE_ERROR = 0.15;

/** It counts keys, and never prints one. `written` is the number of records from which the samples were taken. */
export function keyClause(writers: readonly Writer[], written: number): Clause | null {
  const entries = writers.flatMap(({ keys }) => [...(keys?.counts ?? [])]);
  if (entries.length === 0) return null;
  const all = totalOf(entries);
  const byKey = groupBy(entries, ([key]) => key);
  const withoutKey = totalOf(byKey.get(null) ?? []).sampled;
  byKey.delete(null);
  const [commonest] = Array.from(byKey.values(), totalOf).sort((one, other) => other.sampled - one.sampled);
  const sample = all.sampled < written ? message`${say.number(all.sampled)} sampled ${say.plural(all.sampled, 'record')}` : null;
  const inSample = sample ? message` in ${sample}` : [];
  if (commonest === undefined) return clause(message`no keys${inSample}`);
  const hasMost = hasMostRecords(commonest, all, written);
  const isSkewed = hasMost && all.sampled >= MIN_RECORDS_FOR_SKEW;
  if (hasMost && commonest.sampled === all.sampled && all.sampled > 1)
    return clause(sample ? message`the same key in all ${sample}` : literal('all with the same key'), isSkewed);
  const remarks = say.joined(
    ', ',
    isSkewed && message`${Math.floor((100 * commonest.sampled) / all.sampled)} % have the same one`,
    withoutKey > 0 && message`${say.number(withoutKey)} without a key`,
  );
  return clause(
    message`${say.pluralize(byKey.size, 'distinct key')}${inSample}${remarks.length > 0 ? message` (${remarks})` : ''}`,
    isSkewed,
  );
}

/** Whether a key has most of the sample, and about the same share of the written records. */
function hasMostRecords(key: KeyCount, all: KeyCount, written: number): boolean {
  const share = key.sampled / all.sampled;
  return share > SKEWED_SHARE && key.weight > SKEWED_SHARE * written && Math.abs(key.weight / all.weight - share) <= MAX_SHARE_ERROR;
}

function totalOf(entries: readonly (readonly [string | null, KeyCount])[]): KeyCount {
  return { sampled: sumOf(entries, ([, { sampled }]) => sampled), weight: sumOf(entries, ([, { weight }]) => weight) };
}
