import { crc32c } from '../../src/base/wire/crc32c.ts';
import { concat } from './packets.ts';

/** A record in a batch. Its key and its value may each be null. */
export interface PlainRecord {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers?: readonly PlainRecord[];
}

/** Builds an uncompressed record batch with magic 2 (Kafka's documentation, "Record Batch"), in base64 as `encodeFrame` expects. */
export function recordBatch(baseOffset: number, timestamp: number, records: readonly PlainRecord[]): string {
  const bodies = records.flatMap(({ key, value, headers = [] }, index) => {
    const headerFields = headers.flatMap((header) => [...field(header.key), ...field(header.value)]);
    const body = concat([0, 0], varint(index), ...field(key), ...field(value), varint(headers.length), ...headerFields);
    return [new Uint8Array(varint(body.length)), body];
  });
  const header = Buffer.alloc(61);
  const batch = Buffer.concat([header, ...bodies]);
  batch.writeBigInt64BE(BigInt(baseOffset), 0);
  batch.writeInt32BE(batch.length - 12, 8);
  batch.writeInt8(2, 16);
  batch.writeInt32BE(records.length - 1, 23);
  batch.writeBigInt64BE(BigInt(timestamp), 27);
  batch.writeBigInt64BE(BigInt(timestamp), 35);
  batch.writeInt32BE(records.length, 57);
  batch.writeUInt32BE(crc32c(batch, 21, batch.length), 17);
  return batch.toString('base64');
}

/** Builds a ConfigRecord of the KRaft metadata log. A null value deletes the config. */
export function configRecord(resourceType: number, resourceName: string, name: string, value: string | null): PlainRecord {
  const text = (content: string) => [content.length + 1, ...Buffer.from(content)];
  // Frame version 1, type 4, version 0; no tagged fields.
  return {
    key: null,
    value: Buffer.from([1, 4, 0, resourceType, ...text(resourceName), ...text(name), ...(value === null ? [0] : text(value)), 0]),
  };
}

/** Builds a TopicRecord, or with a null name a RemoveTopicRecord. `id` fills the 16 bytes of the topic's id. */
export function topicRecord(name: string | null, id: number): PlainRecord {
  const start = name === null ? [9, 0] : [2, 0, name.length + 1, ...Buffer.from(name)];
  return { key: null, value: Buffer.from([1, ...start, ...Buffer.alloc(16, id), 0]) };
}

function field(bytes: Uint8Array | null): [length: number[], content: Uint8Array | []] {
  return [varint(bytes?.length ?? -1), bytes ?? []];
}

/** Encodes a signed integer as a zigzag varint. */
function varint(value: number): number[] {
  const bytes: number[] = [];
  let rest = value < 0 ? -2 * value - 1 : 2 * value;
  for (; rest > 0x7f; rest >>>= 7) bytes.push((rest & 0x7f) | 0x80);
  return [...bytes, rest];
}
