import { crc32, deflateRawSync } from 'node:zlib';
import { bigEndian, concat } from './packets.ts';

const little = (value: number, size: number): number[] => bigEndian(value, size).reverse();

export interface ZippedFile {
  name: string;
  bytes: Uint8Array;
  /** The compression method: 0 (stored), 8 (deflate, the default), or a method that the reader does not support. */
  method?: number;
  encrypted?: boolean;
  /**
   * Writes the checksum and sizes in a data descriptor after the content, as streaming writers do. `signed` has the descriptor signature,
   * `bare` omits it, and `large` and `bare large` are the same with 64-bit sizes.
   */
  descriptor?: 'signed' | 'bare' | 'large' | 'bare large';
  checksum?: number;
  /** Writes the sizes in a Zip64 extra field. */
  zip64?: boolean;
}

/** Builds a zip archive (PKWARE's APPNOTE.TXT). The central directory is only a placeholder and does not list the files. */
export function zipArchive(files: readonly ZippedFile[]): Uint8Array {
  const parts = files.map(({ name, bytes, method = 8, encrypted, descriptor, zip64, checksum = crc32(bytes) }) => {
    const content = method === 8 ? deflateRawSync(bytes) : bytes;
    const sizes = (size: number) => [...little(checksum, 4), ...little(content.length, size), ...little(bytes.length, size)];
    const flags = (encrypted ? 1 : 0) | (descriptor === undefined ? 0 : 8);
    const header = [0x50, 0x4b, 3, 4, 20, 0, flags, 0, method, 0, 0, 0, 0, 0, ...(descriptor === undefined ? sizes(4) : Array(12).fill(0))];
    if (zip64) header.fill(0xff, 18);
    const extra = zip64 ? [0x55, 0x54, 1, 0, 0, 1, 0, 16, 0, ...little(bytes.length, 8), ...little(content.length, 8)] : [1, 2, 3];
    const signature = descriptor?.startsWith('bare') ? [] : [0x50, 0x4b, 7, 8];
    const behind = descriptor === undefined ? [] : [...signature, ...sizes(descriptor.endsWith('large') ? 8 : 4)];
    return concat(header, little(name.length, 2), little(extra.length, 2), Buffer.from(name), extra, content, behind);
  });
  return concat(...parts, [0x50, 0x4b, 1, 2], new Uint8Array(42), [0x50, 0x4b, 5, 6], new Uint8Array(18));
}

export interface TarredFile {
  name: string;
  bytes: Uint8Array;
  type?: string;
  /** The magic and version fields of the header. They are empty in archives that predate POSIX. */
  magic?: string;
  /** The raw bytes of the size field. The default is the length of `bytes` in octal digits. */
  size?: ArrayLike<number>;
}

/** Builds a tar archive (POSIX.1, pax, "ustar Interchange Format"). */
export function tarArchive(files: readonly TarredFile[]): Uint8Array {
  const parts = files.map(({ name, bytes, type = '0', magic = 'ustar\x0000', size }) => {
    const header = Buffer.alloc(512);
    header.write(name, 0);
    header.set(size ?? Buffer.from(`${bytes.length.toString(8).padStart(11, '0')}\0`), 124);
    header.write(`        ${type}`, 148);
    header.write(magic, 257);
    const sum = header.reduce((total, byte) => total + byte, 0);
    header.write(`${sum.toString(8).padStart(6, '0')}\0 `, 148);
    return concat(header, bytes, new Uint8Array(-bytes.length & 511));
  });
  return concat(...parts, new Uint8Array(1024));
}
