import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ByteBuffer } from '../../src/output/byte-buffer.ts';
import { JsonBody } from '../../src/output/ndjson/json-body.ts';
import { decodeFrame } from '../../src/protocol/decode/decode-frame.ts';
import { MessageContext } from '../../src/protocol/decode/message-context.ts';
import type { RecordsShown } from '../../src/protocol/decode/records/record-values.ts';
import { bodyValue, type StructValue, type Value } from '../../src/protocol/decode/values.ts';
import { messages } from '../../src/protocol/schema/generated/messages.ts';
import { type MessageSide, Schemas } from '../../src/protocol/schema/schemas.ts';

/** A frame encoded by Kafka's own classes, and the body that they decode from it. Byte fields in the body are in base64. */
export interface KafkaFrame {
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly side: MessageSide;
  readonly hex: string;
  readonly body: StructValue;
}

/** Frames that cover every record batch format, every compression codec, and every type of record that Kafka itself writes. */
export const kafkaFrames: readonly KafkaFrame[] = readFileSync(join('test', 'data', 'kafka-records.ndjson'), 'utf8')
  .trimEnd()
  .split('\n')
  .map((line) => JSON.parse(line));

const schemas = new Schemas();
schemas.add(messages);

/** Decodes a frame and returns its body both as an object and as printed JSON text. */
export function printedRecords({ apiKey, apiVersion, side }: KafkaFrame, frame: Uint8Array, shown: RecordsShown) {
  const plan = schemas.plan(apiKey, apiVersion, side);
  if (plan === null) throw new Error(`no schema of API ${apiKey} version ${apiVersion}`);
  const decoded = decodeFrame(plan, frame, 0, frame.length);
  const context = new MessageContext();
  const value = bodyValue(decoded, null, null, (message, index) => context.derivedMembers(message, index, shown));
  const out = new ByteBuffer();
  new JsonBody(out, shown).write(decoded, null, null, context);
  return { decoded, value, text: Buffer.from(out.view()).toString() };
}

/** Converts a printed value to Kafka's JSON form: record contents are in base64, and the added names of codes and topics are removed. */
export function inKafkasForm(value: Value, isHeader = false): Value {
  // Round large integers in the same way as JSON.parse.
  if (typeof value === 'bigint') return Number(value);
  if (Array.isArray(value)) return value.map((element) => inKafkasForm(element, isHeader));
  if (typeof value !== 'object' || value === null) return value;
  const isRecord = 'offset' in value && 'key' in value;
  const members = Object.entries(value).flatMap(([name, member]): [string, Value][] => {
    const base = name.replace(/Name$/, '');
    if (name.endsWith('Encoding') || (base !== name && (base in value || `${base}Code` in value))) return [];
    // Header keys are not converted, because they are text in Kafka's JSON too.
    const isContent = (isRecord && (name === 'key' || name === 'value')) || (isHeader && name === 'value');
    const isText = isContent && typeof member === 'string' && value[`${name}Encoding`] === undefined;
    return [[name, isText ? Buffer.from(member).toString('base64') : inKafkasForm(member, isRecord && name === 'headers')]];
  });
  return Object.fromEntries(members);
}
