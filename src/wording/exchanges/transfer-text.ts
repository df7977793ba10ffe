import { type NonEmpty, sumOf } from '../../base/collections.ts';
import { bytesText, countText, durationText, pluralize } from '../../base/text/quantities.ts';
import { DAY_MILLIS } from '../../contract/time.ts';
import type { Phrase } from './description.ts';
import { rangeText } from './shares.ts';
import { byTopicAndPartition, type PartitionTransfer, type Transfer } from './transfer.ts';
import { clauses, dateText, joined, LISTED, partitionsText, shortList } from './words.ts';

/** `orders-0: 5 records`, `group billing orders-0 @125`. For a run of fetches that got records, only the result shows the offsets. */
export function transferRequest(
  { kind, group, settings, age, newSessions, batching, share, partitions: { all } }: Transfer,
  isRun = false,
): Phrase {
  const parts = partsOf(all, isRun);
  if (kind === 'produce') {
    const bytes = sumOf(all, (each) => each.bytes);
    return {
      text: listedParts(parts, (part) => `${nameOf(part)}: ${recordsText(part)}`),
      detail: clauses(
        bytes > 0 && bytesText(bytes),
        isRun && batching?.sizeText(1),
        batching?.codecText(),
        settings,
        age && ageText(age, isRun),
      ),
    };
  }
  const detail = clauses(settings, newSessions > (isRun ? 1 : 0) && `asks for ${pluralize(newSessions, 'new session')}`);
  const hasOffsets = !(isRun && all.some(hasRecords));
  const partText = (part: Part) =>
    joined(' ', nameOf(part), hasOffsets && offsetsText(part, ({ offset }) => (offset < 0 ? '' : `${offset}`)));
  return { text: clauses(joined(' ', group, listedParts(parts, partText)), share?.requestText()), detail };
}

function ageText({ millis, timestamp }: NonNullable<Transfer['age']>, isRun: boolean): string {
  if (Math.abs(millis) > DAY_MILLIS) return `timestamps ${isRun ? 'as far off as' : 'of'} ${dateText(timestamp).split('T')[0]}`;
  return `timestamps ${isRun ? 'up to ' : ''}${durationText(Math.abs(millis))} ${millis < 0 ? 'ahead' : 'old'}`;
}

/** The result of a transfer or of a run of transfers, preceded by the errors of any failed partitions. */
export function transferPhrase(transfer: Transfer, isRun = false): Phrase {
  const { kind, throttleMillis, partitions, errors, isConfirmed, mark, batching, share } = transfer;
  const hasResult = (errors === null && isConfirmed) || (kind === 'fetch' && partitions.all.some(hasRecords));
  const throttle = throttleMillis > 0 && `throttled ${durationText(throttleMillis)}`;
  // A consumer doesn't control the batch size, so batches of single records are not worth mentioning.
  const batches = kind === 'fetch' && clauses(isRun && batching?.sizeText(2), batching?.codecText());
  const result = hasResult && joined(' ', transferResult(transfer, isRun), batches && `(${batches})`);
  return {
    text: clauses(errors?.text, result, share?.responseText(), overlapText(transfer), mark, throttle),
    detail: errors?.detail ?? '',
  };
}

function overlapText({ overlap, refetched, partitions }: Transfer): string {
  if (overlap !== 'part') return overlap === null ? '' : 'fetched again';
  const records = sumOf(partitions.all, (each) => each.records);
  return `${refetched > 0 ? `${countText(refetched)} of ${countText(records)}` : 'partly'} fetched again`;
}

/** `offset 120`, `orders-0: 5 records @120-124`, for the partitions that didn't fail. */
function transferResult({ kind, partitions: { all } }: Transfer, isRun: boolean): string {
  if (kind === 'commit') return 'committed';
  if (kind === 'acknowledge') return all.length > 0 ? 'acknowledged' : 'done';
  // A transactional offset commit takes effect only if the transaction commits.
  if (kind === 'txn-commit') return 'accepted';
  const parts = partsOf(all.filter(kind === 'produce' ? ({ first }) => first >= 0 : hasRecords), isRun);
  const isNamed = parts[0]?.length !== all.length;
  if (kind === 'fetch') {
    return (
      listedParts(parts, (part) =>
        joined(' ', isNamed && `${nameOf(part)}:`, recordsText(part), droppedText(part), offsetsText(part, rangeText)),
      ) || 'no records'
    );
  }
  const [part] = parts;
  if (part === undefined || sumOf(parts, ({ length }) => length) > LISTED) return 'written';
  if (isNamed) return listedParts(parts, (each) => `${nameOf(each)} ${offsetsText(each, rangeText)}`);
  return `${part.length > 1 || part[0].next > part[0].first + 1 ? 'offsets' : 'offset'} ${shortList(part, rangeText)}`;
}

export function hasRecords({ bytes, isUncounted }: PartitionTransfer): boolean {
  return bytes > 0 || isUncounted;
}

/** Partitions of one topic, in ascending order. */
type Part = NonEmpty<PartitionTransfer>;

/** Groups partitions by topic. The few partitions of a single exchange are listed separately instead. */
function partsOf(all: readonly PartitionTransfer[], isRun: boolean): Part[] {
  const isByTopic = isRun || all.length > LISTED;
  const parts: Part[] = [];
  let part: Part | null = null;
  for (const entry of all.length < 2 ? all : all.toSorted(byTopicAndPartition)) {
    if (isByTopic && part !== null && part[0].topic === entry.topic) part.push(entry);
    else {
      part = [entry];
      parts.push(part);
    }
  }
  return parts;
}

function listedParts(parts: readonly Part[], textOf: (part: Part) => string): string {
  return shortList(parts, textOf, parts.some(({ length }) => length > 1) ? '; ' : ', ');
}

function nameOf(part: Part): string {
  if (part.length === 1) return `${part[0].topic}-${part[0].partition}`;
  return partitionsText(
    part[0].topic,
    part.map(({ partition }) => partition),
  );
}

/** `@5, 7` in the order of the partitions; empty for many, or if one is unknown. */
function offsetsText(part: Part, textOf: (entry: PartitionTransfer) => string): string {
  if (part.length > LISTED) return '';
  let all = '';
  for (const entry of part) {
    const text = textOf(entry);
    if (text === '') return '';
    all += (all === '' ? '@' : ', ') + text;
  }
  return all;
}

function recordsText(part: Part): string {
  const records = sumOf(part, (each) => each.records + each.skippedRecords);
  if (part.some(({ hasPartialBatch }) => hasPartialBatch)) return 'a batch with a wrong length';
  if (part.some(({ isUncounted }) => isUncounted)) return records === 0 ? 'uncounted records' : `at least ${pluralize(records, 'record')}`;
  return records === 0 && part[0].bytes > 0 ? 'control batch' : pluralize(records, 'record');
}

/** The fetched records that the client doesn't pass on to the application. */
function droppedText(part: Part): string {
  const skipped = sumOf(part, (each) => each.skippedRecords);
  const aborted = sumOf(part, (each) => each.abortedRecords);
  const text = clauses(skipped > 0 && `${countText(skipped)} skipped`, aborted > 0 && `${countText(aborted)} aborted`);
  return text && `(${text})`;
}
