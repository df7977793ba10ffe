import { gunzipSync, zlibConstants } from '../../../base/platform/zlib.ts';
import { MAX_UNPACKED_BATCH_BYTES } from '../../../limits.ts';
import { unpackLz4 } from './lz4.ts';
import { unpackSnappy } from './snappy.ts';
import { UnpackError, UnpackedBytes } from './unpacked-bytes.ts';
import { unpackZstd } from './zstd.ts';

type Codec = (bytes: Buffer, into: UnpackedBytes) => void;

/** Keyed by the compression code in a batch's attributes. */
const codecs: ReadonlyMap<number, Codec> = new Map([
  [1, unpackGzip],
  [2, unpackSnappy],
  [3, unpackLz4],
  [4, unpackZstd],
]);

/** The decompressed bytes, valid until the next batch is decompressed. `error` says why they are incomplete. */
export interface Unpacked {
  readonly bytes: Buffer;
  readonly error: string | null;
}

/** Decompresses a batch's records up to the first error, and to at most {@link MAX_UNPACKED_BATCH_BYTES}. */
export function unpack(codec: number, bytes: Buffer, into = new UnpackedBytes()): Unpacked {
  into.begin(bytes);
  const unpackBy = codecs.get(codec);
  if (unpackBy === undefined) return { bytes: into.bytes, error: `compression ${codec} isn't known` };
  try {
    unpackBy(bytes, into);
    return { bytes: into.bytes, error: null };
  } catch (error) {
    // fzstd and zlib throw plain `Error`s, so all errors are caught and not only `UnpackError`.
    return { bytes: into.bytes, error: (error as Error).message };
  }
}

function unpackGzip(bytes: Buffer, into: UnpackedBytes): void {
  try {
    // Z_SYNC_FLUSH returns the available output of a truncated stream instead of throwing.
    const unpacked = gunzipSync(bytes, { maxOutputLength: MAX_UNPACKED_BATCH_BYTES, finishFlush: zlibConstants.Z_SYNC_FLUSH });
    into.takeOver(unpacked);
  } catch (error) {
    const isTooLarge = (error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE';
    throw isTooLarge ? new UnpackError(`more than ${MAX_UNPACKED_BATCH_BYTES} bytes when unpacked`) : error;
  }
}
