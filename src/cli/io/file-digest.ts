import { createHash } from 'node:crypto';
import { open } from 'node:fs/promises';

const READ_BYTES = 1 << 20;

/**
 * The SHA-256 of the first `bytes` bytes of a file, in hex, so that it fits that size even if the file has grown since. Null if they can't
 * be read, or if `signal` is aborted.
 */
export async function fileSha256(path: string, bytes: number, signal: AbortSignal): Promise<string | null> {
  const hash = createHash('sha256');
  // A read stream would allocate a buffer for each chunk, which makes V8 collect the whole heap about seven times for each gigabyte.
  const buffer = new Uint8Array(Math.min(bytes, READ_BYTES));
  try {
    await using file = await open(path);
    for (let left = bytes; left > 0;) {
      const { bytesRead } = await file.read(buffer, 0, Math.min(left, buffer.length));
      if (bytesRead === 0 || signal.aborted) return null;
      hash.update(buffer.subarray(0, bytesRead));
      left -= bytesRead;
    }
  } catch {
    return null;
  }
  return hash.digest('hex');
}
