import { closeSync, openSync, readSync } from 'node:fs';

/** The first `length` bytes of a regular file, or fewer. Reads by position, because on macOS /dev/stdin shares its offset with stdin. */
export function beginningOf(path: string, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  const descriptor = openSync(path, 'r');
  try {
    return bytes.subarray(0, readSync(descriptor, bytes, 0, length, 0));
  } finally {
    closeSync(descriptor);
  }
}
