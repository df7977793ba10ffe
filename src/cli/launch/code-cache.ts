import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cachedDataVersionTag } from 'node:v8';
import { crc32 } from 'node:zlib';

const CHECKSUM_BYTES = 4;

/**
 * Compiled code, with a file for each file of the bundle. Each begins with a checksum of the source and the code, because V8 would run
 * damaged code, or code for another source of the same length. It also makes a lock unnecessary if two runs write at once.
 */
export class CodeCache {
  readonly #folder: string;

  /** V8 rejects code from another version or with other flags. Each of these, and each installation, gets a folder of its own. */
  constructor(privateFolder: string, bundleFolder: string) {
    this.#folder = join(privateFolder, `${process.version}-${cachedDataVersionTag()}-${crc32(bundleFolder)}`);
  }

  /** Undefined if there is no intact code for this source. */
  read(name: string, source: Buffer): Buffer | undefined {
    try {
      const bytes = readFileSync(join(this.#folder, name));
      const code = bytes.subarray(CHECKSUM_BYTES);
      return checksumOf(source, code).equals(bytes.subarray(0, CHECKSUM_BYTES)) ? code : undefined;
    } catch {
      return undefined;
    }
  }

  write(name: string, source: Buffer, code: Buffer): void {
    try {
      mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
      writeFileSync(join(this.#folder, name), Buffer.concat([checksumOf(source, code), code]), { mode: 0o600 });
    } catch {
      // The next run only starts more slowly.
    }
  }
}

function checksumOf(source: Buffer, code: Buffer): Buffer {
  return Buffer.from(Uint32Array.of(crc32(code, crc32(source))).buffer);
}
