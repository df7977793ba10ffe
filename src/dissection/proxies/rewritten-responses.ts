import { FrameDecoder } from '../../protocol/decode/decode-frame.ts';
import { type Decoded, ENTRY_WORDS } from '../../protocol/decode/decoded.ts';
import { bodyEntry, byteRangeOf, NO_ENTRY, nextAt, nodeAt } from '../../protocol/decode/walk.ts';
import type { Schemas } from '../../protocol/schema/schemas.ts';

const ADDRESS_FIELDS: ReadonlySet<string> = new Set(['host', 'port']);

/**
 * Recognises a response into which a Kafka proxy has put its own addresses, such as `proxy:19092` in place of `broker-1:9092` in Metadata.
 * That changes the size and shifts all later bytes, so the two responses are decoded and compared field by field.
 */
export class RewrittenResponses {
  readonly #schemas: Schemas;
  readonly #decoders = [new FrameDecoder(), new FrameDecoder()] as const;

  constructor(schemas: Schemas) {
    this.#schemas = schemas;
  }

  /** Either frame may be only a beginning. They are then compared as far as both can be decoded. */
  differOnlyInAddresses(apiKey: number, apiVersion: number, oneFrame: Uint8Array, otherFrame: Uint8Array): boolean {
    const plan = this.#schemas.decodingPlan(apiKey, apiVersion, 'response');
    if (plan === null) return false;

    const one = this.#decoders[0].decode(plan, oneFrame);
    const other = this.#decoders[1].decode(plan, otherFrame);
    const body = bodyEntry(one);
    if (body === NO_ENTRY) return false;

    // A decoded message is a flat array, its tape, with one entry of `ENTRY_WORDS` integers for each field.
    const end = Math.min(one.tapeLength, other.tapeLength);
    for (let entry = body; entry < end; entry += ENTRY_WORDS) if (!isEqualOrAddress(one, other, entry)) return false;
    return true;
  }
}

function isEqualOrAddress(one: Decoded, other: Decoded, entry: number): boolean {
  const node = nodeAt(one, entry);
  if (node !== nodeAt(other, entry)) return false;

  const hasChildren = (decoded: Decoded) => nextAt(decoded, entry) !== entry + ENTRY_WORDS;
  if (hasChildren(one) || hasChildren(other) || ADDRESS_FIELDS.has(node.jsonName)) return true;

  const bytesOf = (decoded: Decoded) => decoded.bytes.subarray(...byteRangeOf(decoded, entry));
  return Buffer.compare(bytesOf(one), bytesOf(other)) === 0;
}
