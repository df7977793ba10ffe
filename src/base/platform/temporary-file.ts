import { randomUUID } from 'node:crypto';
import { closeSync, openSync, readSync, statfsSync, unlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/**
 * A file in the temporary folder that has no name. Only its owner could open it, and it is unlinked before anything is written, so the system
 * frees it however the process ends.
 */
export class TemporaryFile {
  bytes = 0;
  readonly #descriptor: number;
  readonly #maxBytes: number;

  /** Null if the folder can't be written. The file takes at most `maxBytes`, and at most half of the free space. */
  static create(maxBytes: number): TemporaryFile | null {
    try {
      const { bavail, bsize } = statfsSync(tmpdir());
      const path = join(tmpdir(), `kafka-dissect-${randomUUID()}`);
      const descriptor = openSync(path, 'wx+', 0o600);
      unlinkSync(path);
      return new TemporaryFile(descriptor, Math.min(maxBytes, (bavail * bsize) / 2));
    } catch {
      return null;
    }
  }

  private constructor(descriptor: number, maxBytes: number) {
    this.#descriptor = descriptor;
    this.#maxBytes = maxBytes;
  }

  /** Returns false if there is no room. Nothing more may be appended then. */
  append(bytes: Uint8Array): boolean {
    if (this.bytes + bytes.length > this.#maxBytes) return false;

    try {
      writeFileSync(this.#descriptor, bytes);
    } catch {
      return false;
    }
    this.bytes += bytes.length;
    return true;
  }

  /** Fills `target` from a position below {@link bytes}, as far as the file goes. Returns the number of bytes. */
  read(position: number, target: Uint8Array): number {
    return readSync(this.#descriptor, target, 0, Math.min(target.length, this.bytes - position), position);
  }

  close(): void {
    closeSync(this.#descriptor);
  }
}
