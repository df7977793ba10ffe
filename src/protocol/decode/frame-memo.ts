import { int16, int32 } from '../../base/wire/bytes.ts';
import { MAX_MEMO_BYTES } from '../../limits.ts';
import { recordApis } from '../schema/api-keys.ts';
import { SIZE_PREFIX_BYTES } from '../schema/headers.ts';
import type { MessagePlan } from '../schema/plan.ts';
import { FrameDecoder } from './decode-frame.ts';
import { copyOf, type Decoded, ENTRY_WORDS, Word } from './decoded.ts';
import { secretEntries } from './secrets.ts';
import { headerEntry, memberEntry } from './walk.ts';
import { WireMemo } from './wire-memo.ts';

/** Smaller frames are decoded as fast as they are looked up in the cache. */
const MIN_FRAME_BYTES = 1024;
/** Produce and Fetch frames rarely repeat, except for large sessionless fetches of many idle partitions. */
const MIN_RECORD_FRAME_BYTES = 4096;
/** The largest frame that is cached, including its tape. */
const MAX_CACHED_BYTES = 2 << 20;
/** A frame with more bytes per field than this, typically records, is decoded as fast as it is compared. */
const MAX_BYTES_PER_FIELD = 64;
const ID_BYTES = 4;
const VERSION_OFFSET = 6;

/** A cached frame, and the tape index of its correlation id. */
interface CachedFrame {
  readonly decoded: Decoded;
  readonly idEntry: number;
}

/**
 * A {@link FrameDecoder} with a cache, which gives the same results. Monitoring tools repeat the same requests, and get responses that
 * differ only in the correlation id; such a frame reuses the earlier frame's tape. Benchmark: `npm run bench -- --only dense`.
 */
export class FrameMemo {
  readonly #decoder = new FrameDecoder();
  readonly #memo = new WireMemo<CachedFrame>(MAX_MEMO_BYTES / 2);

  /** `bytes` is one frame, including its size prefix. The result refers to `bytes`, and is valid until the next call. */
  decode(plan: MessagePlan, bytes: Uint8Array): Decoded {
    const { length } = bytes;
    const isSmall = length < MIN_FRAME_BYTES || (length < MIN_RECORD_FRAME_BYTES && recordApis.has(plan.apiKey));
    if (isSmall || int32(bytes, 0) !== length - SIZE_PREFIX_BYTES) return this.#decoder.decode(plan, bytes, 0, length);
    // The bytes before the correlation id need no comparison: the plan, the version and the length determine them.
    const id = plan.side === 'request' ? 8 : 4;
    const cached = this.#memo.get(plan.root, versionKey(plan, bytes), bytes, id + ID_BYTES, length);
    if (cached !== null) {
      cached.decoded.tape[cached.idEntry + Word.aux] = int32(bytes, id);
      return copyOf(cached.decoded, bytes, cached.decoded.tape, cached.decoded.stableTape);
    }
    const { wasSeenBefore } = this.#memo;
    const decoded = this.#decoder.decode(plan, bytes, 0, length);
    if (wasSeenBefore && decoded.error === null) this.#keep(decoded, id + ID_BYTES);
    return decoded;
  }

  #keep(decoded: Decoded, start: number): void {
    const { plan, bytes, tapeLength } = decoded;
    if (bytes.length + tapeLength * Int32Array.BYTES_PER_ELEMENT > MAX_CACHED_BYTES) return;
    if (bytes.length > (tapeLength / ENTRY_WORDS) * MAX_BYTES_PER_FIELD) return;
    const tape = decoded.tape.slice(0, tapeLength);
    // Fills `decoded.sensitive`, so that repeats of the frame need no search for secrets.
    secretEntries(decoded, false);
    const idEntry = memberEntry(decoded, headerEntry(decoded), 'correlationId');
    const kept = copyOf(decoded, new Uint8Array(0), tape, tape);
    this.#memo.keep(plan.root, versionKey(plan, bytes), bytes, start, bytes.length, { decoded: kept, idEntry }, tape.byteLength);
  }
}

/** Newer versions share the nodes of the newest plan, so this keeps their frames apart. Only a request has its version on the tape. */
function versionKey({ version, isForNewerVersion, side }: MessagePlan, bytes: Uint8Array): number {
  if (!isForNewerVersion) return version;
  return side === 'request' ? int16(bytes, VERSION_OFFSET) : version + 1;
}
