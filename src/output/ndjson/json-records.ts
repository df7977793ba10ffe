import { isUtf8 } from '../../base/platform/node.ts';
import { contentBuffer, contentBytes, integerAt } from '../../protocol/decode/content.ts';
import { type Decoded, ENTRY_WORDS } from '../../protocol/decode/decoded.ts';
import type { MessageContext } from '../../protocol/decode/message-context.ts';
import type { BatchRecord, RecordBatch } from '../../protocol/decode/records/record-batch.ts';
import type { RecordsShown } from '../../protocol/decode/records/record-values.ts';
import type { RecordsField } from '../../protocol/decode/records/records-field.ts';
import { auxAt, bodyEntry, memberEntry, nextAt } from '../../protocol/decode/walk.ts';
import { recordBatch } from '../../protocol/schema/record-batch.ts';
import { BRACE_CLOSE, BRACKET_CLOSE, COMMA } from '../ascii.ts';
import { type ByteBuffer, type Literal, literal } from '../byte-buffer.ts';
import { appendJsonString } from './json-string.ts';
import { appendJson, appendMembers, openObject } from './value-json.ts';

const BATCHES = literal(',"recordBatches":[');
const BATCH_FIELDS = recordBatch.fields.map(({ name, type }, i) => ({
  name,
  type,
  member: literal(`${i === 0 ? '{' : ','}"${name.charAt(0).toLowerCase()}${name.slice(1)}":`),
}));
const CRC_VALID = literal(',"crcIsValid":true');
const CRC_INVALID = literal(',"crcIsValid":false');
const RECORDS = literal(',"records":[');
const OFFSET = literal('{"offset":');
const TIMESTAMP = literal(',"timestamp":');
const KEY = bytesMember(',', 'key');
const VALUE = bytesMember(',', 'value');
const HEADERS = literal(',"headers":[');
const HEADER_KEY = bytesMember('{', 'key');

/**
 * Writes record batches directly from their tapes, one record at a time, since there may be millions. The result equals the JSON of
 * `batchValue` and `recordValue`, which are used for the rare cases: message formats 0 and 1, and Kafka's internal records.
 */
export class JsonRecords {
  readonly #out: ByteBuffer;
  readonly #shown: RecordsShown;
  /** Caches the JSON members that spell out a batch's attributes. The key is the low byte; the high byte is unused. */
  readonly #attributes = new Map<number, Literal>();

  constructor(out: ByteBuffer, shown: RecordsShown) {
    this.#out = out;
    this.#shown = shown;
  }

  /** Appends `,"recordBatches":[…]` to an open object. */
  write(context: MessageContext, field: RecordsField): void {
    const out = this.#out;
    out.literal(BATCHES);
    let count = 0;
    for (const batch of field.batches()) {
      if (count++ > 0) out.byte(COMMA);
      this.#batch(context, field, batch);
      out.spill();
    }
    out.byte(BRACKET_CLOSE);
    appendMembers(out, field.tail);
  }

  #batch(context: MessageContext, field: RecordsField, batch: RecordBatch): void {
    const out = this.#out;
    if (batch.isLegacy) openObject(out, context.batchValue(batch));
    else this.#header(batch);
    out.literal(RECORDS);
    const isPlain = !batch.isLegacy && !context.isInternal(field, batch);
    let count = 0;
    for (const record of batch.records()) {
      if (count++ > 0) out.byte(COMMA);
      if (isPlain) this.#record(record);
      else appendJson(out, context.recordValue(field, batch, record, this.#shown));
      out.spill();
    }
    out.byte(BRACKET_CLOSE);
    appendMembers(out, batch.tail);
    out.byte(BRACE_CLOSE);
  }

  #header(batch: RecordBatch): void {
    const out = this.#out;
    const { header } = batch;
    let entry = bodyEntry(header);
    for (const { name, type, member } of BATCH_FIELDS) {
      entry += ENTRY_WORDS;
      const aux = auxAt(header, entry);
      out.literal(member);
      if (type === 'int64') out.integer(integerAt(header, entry));
      else out.integer(type === 'uint32' ? aux >>> 0 : aux);
      if (name === 'Crc') out.literal(batch.isChecksumValid ? CRC_VALID : CRC_INVALID);
      else if (name === 'Attributes') this.#spellAttributes(batch);
    }
  }

  #spellAttributes(batch: RecordBatch): void {
    let members = this.#attributes.get(batch.attributes & 0xff);
    if (members === undefined) {
      const { compression, timestampType, isTransactional, isControl: isControlBatch } = batch;
      const json = JSON.stringify({ compression, timestampType, isTransactional, isControlBatch });
      members = literal(`,${json.slice(1, -1)},"deleteHorizonMs":`);
      this.#attributes.set(batch.attributes & 0xff, members);
    }
    this.#out.literal(members);
    if (batch.hasDeleteHorizon) this.#out.integer(batch.number('baseTimestamp'));
    else this.#out.ascii('null');
  }

  #record({ decoded, offset, timestamp }: BatchRecord): void {
    const out = this.#out;
    out.literal(OFFSET);
    out.integer(offset);
    if (timestamp !== null) {
      out.literal(TIMESTAMP);
      out.integer(timestamp);
    }
    appendContents(out, decoded, this.#shown.showRecords);
    out.byte(BRACE_CLOSE);
  }
}

/** Continues an open object with the members of `contentsValue`. */
export function appendContents(out: ByteBuffer, record: Decoded, isShown: boolean): void {
  const body = bodyEntry(record);
  const key = memberEntry(record, body, 'key');
  const value = nextAt(record, key);
  const headers = nextAt(record, value);
  appendBytes(out, KEY, record, key, isShown);
  appendBytes(out, VALUE, record, value, isShown);
  // Message formats 0 and 1 have no headers.
  if (headers === nextAt(record, body)) return;
  out.literal(HEADERS);
  for (let header = headers + ENTRY_WORDS; header < nextAt(record, headers); header = nextAt(record, header)) {
    if (header > headers + ENTRY_WORDS) out.byte(COMMA);
    appendBytes(out, HEADER_KEY, record, header + ENTRY_WORDS, isShown);
    appendBytes(out, VALUE, record, header + 2 * ENTRY_WORDS, isShown);
    out.byte(BRACE_CLOSE);
    out.spill();
  }
  out.byte(BRACKET_CLOSE);
}

function appendBytes(out: ByteBuffer, member: BytesMember, record: Decoded, entry: number, isShown: boolean): void {
  if (auxAt(record, entry) < 0) out.literal(member.asNull);
  else if (isShown) appendContent(out, member, contentBuffer(record, entry));
  else {
    out.literal(member.beforeSize);
    out.integer(contentBytes(record, entry));
    out.literal(member.afterSize);
  }
}

function appendContent(out: ByteBuffer, member: BytesMember, bytes: Buffer): void {
  out.literal(member.name);
  if (isUtf8(bytes)) appendJsonString(out, bytes, 0, bytes.length);
  else {
    out.utf8(`"${bytes.toString('base64')}"`);
    out.literal(member.afterBase64);
  }
}

type BytesMember = ReturnType<typeof bytesMember>;

/** The fixed text around a key or value. */
function bytesMember(separator: string, name: string) {
  const member = `${separator}"${name}":`;
  return {
    name: literal(member),
    asNull: literal(`${member}null`),
    beforeSize: literal(`${member}"<redacted, `),
    afterSize: literal(` bytes>","${name}Redacted":true`),
    afterBase64: literal(`,"${name}Encoding":"base64"`),
  };
}
