import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';

const READ_BYTES = 1 << 20;

/**
 * The SHA-256 of the first `bytes` bytes of a file, in hex, so that it fits that size even if the file has grown since. Null if they can't
 * be read, or if `signal` is aborted.
 */
export async function fileSha256(path: string, bytes: number, signal: AbortSignal): Promise<string | null> {
  const hash = createHash('sha256');
  if (bytes === 0) return hash.digest('hex');
  if (signal.aborted) return null;
  const stream = createReadStream(path, { end: bytes - 1, highWaterMark: READ_BYTES, signal });
  try {
    for await (const chunk of stream) hash.update(chunk);
  } catch {
    return null;
  }
  return stream.bytesRead === bytes ? hash.digest('hex') : null;
}
