import { nonBreaking } from '../../base/text/no-break.ts';
import { pluralize, pluralizeRaw } from '../../base/text/quantities.ts';
import type { KeyAndValue, RecordRow } from '../../contract/record-row.ts';
import { type Instant, parseIsoTime } from '../../contract/time.ts';
import { redactedText } from '../../protocol/decode/content.ts';
import { apiNameOf } from '../../protocol/schema/enums.ts';
import { inReadPart } from '../../wording/unread.ts';
import { recordAction } from '../line/record-line.ts';
import { binaryContent } from '../record-content.ts';
import { safeText } from '../safe-text.ts';
import { quoteText } from '../text.ts';
import { readableTime } from '../time.ts';
import type { Occupant, OffsetHistory, RecordTransfer } from './offset-history.ts';
import { type ExchangeView, INDENT, labelledLines, textLines } from './view.ts';

/** The characters shown of a key, value or header, unless `--full` is given. */
const SHOWN_LENGTH = 1000;
/** Longer contents are neither wrapped nor split into bytes, which would take gigabytes of memory for the largest records. */
const MAX_FORMATTED_LENGTH = 4 << 20;
const LABEL_COLUMNS = 12;

const MARKER_VERBS: ReadonlyMap<string, string> = new Map([
  ['ABORT', 'aborts'],
  ['COMMIT', 'commits'],
]);

type Line = readonly [label: string, text: string];

/** What `show record:` found at an offset. */
export interface FoundRecords {
  readonly occupants: readonly Occupant[];
  /** The same offset under the names and ids that may be of the same topic. */
  readonly unlinked: OffsetHistory;
  readonly hasUnreadPart: boolean;
}

/** The paragraphs of `show record:`: each record that had the offset, with its contents, its writer and its readers. */
export function recordParagraphs(found: FoundRecords, start: Instant | null, view: ExchangeView): string[][] {
  const { occupants } = found;
  const hasSeveral = occupants.length > 1;

  const paragraphs = occupants.map((occupant, index) => {
    const { controlType } = occupant;
    const transfers = [...occupant.transfers.values()];
    const { first: row } = transfers.find(({ first }) => first.headers !== undefined) ?? (transfers[0] as RecordTransfer);

    const ordinal = hasSeveral ? ` (${index + 1} of ${occupants.length})` : '';
    const title = recordTitle(occupant, row) + ordinal;
    const contents = controlType === null ? contentLines(row, view) : [controlLine(controlType, row)];
    const lines = [...timestampLines(transfers), ...contents, ...writerAndReaderLines(occupant, found, start, view)];
    return [...textLines(title, view.theme.heading, view, 0), ...lines.flatMap((line) => wrapped(line, view))];
  });

  if (hasSeveral) paragraphs.unshift(textLines(severalRecordsText(occupants.length), view.theme.bad, view, 0, 0));
  return paragraphs;
}

/** `Record at offset 17 of orders-0` */
function recordTitle({ controlType, transfers }: Occupant, row: RecordRow): string {
  const kind = controlType === null ? 'Record' : controlName(controlType);
  const title = `${kind} at offset ${row.offset} of ${row.topic}-${row.partition}`;

  const inferredId = [...transfers.values()].find(({ first }) => first.isTopicInferred)?.first.topicId;
  return inferredId ? `${title} (name inferred for the id ${inferredId})` : title;
}

function writerAndReaderLines(
  occupant: Occupant,
  { unlinked, hasUnreadPart }: FoundRecords,
  start: Instant | null,
  view: ExchangeView,
): Line[] {
  const { controlType } = occupant;
  const possibleTransfers = new Set(unlinked.find(occupant)?.transfers.values());
  const transfers = [...occupant.transfers.values(), ...possibleTransfers];
  const writes = transfers.filter(isWrite);
  const reads = transfers.filter((transfer) => !isWrite(transfer));

  const lines = [...writes, ...reads].map((transfer): Line => {
    const [label, text] = transferLine(transfer, controlType, start, view);
    if (!possibleTransfers.has(transfer)) return [label, text];
    return [label, `possibly ${text}: an equal record at this offset of ${topicText(transfer.first)}, which may be the same topic`];
  });
  // No application writes or gets a control record, so neither is missing.
  if (controlType !== null) return lines;

  const where = inReadPart(hasUnreadPart);
  const hasConsumer = reads.some(({ first }) => first.role !== 'follower');
  if (writes.length === 0) lines.unshift(['written by', `unknown: the capture has no acknowledged write of it${where}`]);
  if (!hasConsumer) lines.push(['read by', hasUnreadPart ? `unknown: no consumer${where}` : 'no consumer in this capture']);
  return lines;
}

function wrapped([label, text]: Line, view: ExchangeView): string[] {
  const padded = ' '.repeat(INDENT) + label.padEnd(LABEL_COLUMNS);
  return text.length > MAX_FORMATTED_LENGTH ? [padded + safeText(text)] : labelledLines(padded, text, view.theme.name, view);
}

export function severalRecordsText(count: number): string {
  return `${count} different records had this offset. The log was truncated, or the topic was created again or is in several clusters.`;
}

function controlName(type: string): string {
  return MARKER_VERBS.has(type) ? 'Transaction marker' : 'Control record';
}

export function controlText(type: string, { producerId }: RecordRow): string {
  const verb = MARKER_VERBS.get(type);
  const what = verb === undefined ? `Kafka's own ${type} record` : `a marker that ${verb} the transaction of producer id ${producerId}`;
  return `${what}; no application gets it`;
}

function controlLine(type: string, row: RecordRow): Line {
  return [type, controlText(type, row)];
}

export function topicText({ topic, topicId }: RecordRow): string {
  return `topic ${topic === topicId ? 'id ' : ''}${topic}`;
}

/** The timestamp in the log. With LogAppendTime, the broker replaces the producer's, and returns the new one to it (KIP-32). */
function timestampLines(transfers: readonly RecordTransfer[]): Line[] {
  const write = transfers.find(isWrite);
  const read = transfers.find((each) => !isWrite(each) && each.first.timestamp !== null);
  const sent = timestampText(write?.first.timestamp);
  const inLog = timestampText(read?.first.timestamp ?? write?.appendTime) ?? sent;
  if (inLog === null) return [];
  return [['timestamp', sent === null || sent === inLog ? inLog : `${inLog} in the log (the producer sent ${sent})`]];
}

function timestampText(millis: RecordRow['timestamp'] | undefined): string | null {
  const time = new Date(Number(millis ?? -1));
  return time.getTime() >= 0 ? time.toISOString() : null;
}

function contentLines(row: RecordRow, view: ExchangeView): Line[] {
  const text = (member: 'key' | 'value', bytes: number | null) =>
    bytes !== null && row[member] === undefined ? redactedText(bytes) : contentText(row, member, view);
  return [
    ['key', text('key', row.keyBytes)],
    ['value', text('value', row.valueBytes)],
    ...(row.headers ?? []).map((each): Line => ['header', `${contentText(each, 'key', view)} = ${contentText(each, 'value', view)}`]),
  ];
}

/** Text is printed as it is, and other bytes in hex. */
function contentText(struct: KeyAndValue, member: 'key' | 'value', { full }: ExchangeView): string {
  const content = struct[member];
  if (typeof content !== 'string') return 'null';
  const binary = binaryContent(struct, member);
  const text = binary === null ? content : hexText(full ? binary : binary.subarray(0, SHOWN_LENGTH));
  const shown = full || text.length <= SHOWN_LENGTH ? text : `${text.slice(0, SHOWN_LENGTH)}…`;
  return `${shown} (${pluralizeRaw(binary?.length ?? Buffer.byteLength(content), 'byte')}${binary === null ? '' : ', in hex'})`.trimStart();
}

function hexText(bytes: Buffer): string {
  const digits = bytes.toString('hex');
  return digits.length > MAX_FORMATTED_LENGTH ? digits : digits.replace(/..(?!$)/g, '$& ');
}

function isWrite({ first }: RecordTransfer): boolean {
  return first.role === 'producer';
}

function transferLine(transfer: RecordTransfer, controlType: string | null, start: Instant | null, { times = 'utc' }: ExchangeView): Line {
  const { first: row, apiKey, count } = transfer;
  const { verb, remark } = recordAction(row);
  const time = row.time && readableTime(times, parseIsoTime(row.time), start);
  const client = row.clientId === null ? 'a client without an id' : quoteText(row.clientId);
  const parts = [
    `${client} ${nonBreaking(`at ${row.client}`)} ${nonBreaking(`${isWrite(transfer) ? 'to' : 'from'} ${row.server}`)}`,
    count > 1 && nonBreaking(pluralize(count, 'time')),
    `${count > 1 ? 'first ' : ''}${nonBreaking(`${apiNameOf(apiKey)} in packet ${row.packet}`)}${row.capture === undefined ? '' : ` of ${row.capture}`}`,
    time && nonBreaking(time),
  ];
  const participle = verb === 'wrote' ? 'written' : verb;
  return [
    `${controlType === null ? participle : 'fetched'} by`,
    parts.filter(Boolean).join(', ') + (remark === null ? '' : ` (${remark})`),
  ];
}
