import { int32 } from '../../base/wire/bytes.ts';
import { MAX_MEMO_BYTES } from '../../limits.ts';
import { recordApis } from '../schema/api-keys.ts';
import type { MessagePlan } from '../schema/plan.ts';
import { FrameDecoder } from './decode-frame.ts';
import { type Decoded, ENTRY_WORDS, type Tape, Word } from './decoded.ts';
import { secretEntries } from './secrets.ts';
import { headerEntry, memberEntry } from './walk.ts';
import { WireMemo } from './wire-memo.ts';

/** Smaller frames are decoded as fast as they are found. */
const LEAST_BYTES = 1024;
/** Produce and Fetch hardly repeat, except for the fetches of many idle partitions without a session. */
const LEAST_TRAFFIC_BYTES = 4096;
/** Largest frame that is kept, with its tape. */
const MOST_BYTES = 2 << 20;
/** A frame with more bytes to a field, records above all, is decoded as fast as it is compared. */
const MOST_FIELD_BYTES = 64;
const SIZE_BYTES = 4;
const ID_BYTES = 4;

/** A decoded frame, and where its correlation id is on the tape. */
interface Known {
  readonly decoded: Decoded;
  readonly idEntry: number;
}

/**
 * Decodes frame after frame as {@link FrameDecoder} does, which is its slow twin, but each once: who watches a cluster asks again and again,
 * and is answered the same but for the correlation id. Asked for by `npm run bench -- --only dense`.
 */
export class FrameMemo {
  readonly #decoder = new FrameDecoder();
  readonly #memo = new WireMemo<Known>(MAX_MEMO_BYTES / 2);

  /** Decodes the frame that `bytes` are, from its size prefix on. What is returned refers to them, and is valid until the next call. */
  decode(plan: MessagePlan, bytes: Uint8Array): Decoded {
    const { length } = bytes;
    const isSmall = length < LEAST_BYTES || (length < LEAST_TRAFFIC_BYTES && recordApis.has(plan.apiKey));
    if (isSmall || int32(bytes, 0) !== length - SIZE_BYTES) return this.#decoder.decode(plan, bytes, 0, length);
    // What stands before the id is told by the plan and the length.
    const id = plan.side === 'request' ? 8 : 4;
    const known = this.#memo.get(plan.root, plan.version, bytes, id + ID_BYTES, length);
    if (known !== null) {
      known.decoded.tape[known.idEntry + Word.aux] = int32(bytes, id);
      return copyOf(known.decoded, bytes, known.decoded.tape, known.decoded.lasting);
    }
    const { isMetAgain } = this.#memo;
    const decoded = this.#decoder.decode(plan, bytes, 0, length);
    if (isMetAgain && decoded.error === null) this.#keep(decoded, id + ID_BYTES);
    return decoded;
  }

  #keep(decoded: Decoded, start: number): void {
    const { plan, bytes, tapeLength } = decoded;
    if (bytes.length + tapeLength * Int32Array.BYTES_PER_ELEMENT > MOST_BYTES) return;
    if (bytes.length > (tapeLength / ENTRY_WORDS) * MOST_FIELD_BYTES) return;
    const tape = decoded.tape.slice(0, tapeLength);
    // Looked for once: what is kept holds what was found.
    secretEntries(decoded, false);
    const idEntry = memberEntry(decoded, headerEntry(decoded), 'correlationId');
    const kept = copyOf(decoded, new Uint8Array(0), tape, tape);
    this.#memo.keep(plan.root, plan.version, bytes, start, bytes.length, { decoded: kept, idEntry }, tape.byteLength);
  }
}

/** Named one by one, a copy's members make an object of the same shape as the decoder's: all that reads it is compiled once for both. */
function copyOf(decoded: Decoded, bytes: Uint8Array, tape: Tape, lasting: Tape | null): Decoded {
  const { plan, origin, length, tapeLength, error, hasErrorCode, unknownTags, trailingBytes, sensitive } = decoded;
  return { plan, bytes, origin, length, tape, tapeLength, error, hasErrorCode, unknownTags, trailingBytes, lasting, sensitive };
}
