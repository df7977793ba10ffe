// `cat *.gz` leaves a gzip member for each file, and `cat *.zst` a frame. Their magic numbers can be found without decompressing anything.

import { ignoreDiagnostics } from '../../../diagnostics.ts';
import { CaptureError } from '../../../errors.ts';
import { MERGED_READ_BYTES, READ_BYTES } from '../../../limits.ts';
import type { Input } from '../input.ts';
import { memorySource } from '../memory-source.ts';
import { readCapture } from '../open-capture.ts';
import { SlidingWindow } from '../sliding-window.ts';
import { SNIFF_BYTES, sniff } from '../sniff.ts';

/** RFC 1952, section 2.3.1, with the method deflate, and RFC 8878, section 3.1.1. */
const MAGICS = { gzip: Uint8Array.of(0x1f, 0x8b, 0x08), zstd: Uint8Array.of(0x28, 0xb5, 0x2f, 0xfd) };
/** Enough for the first block of a zstd frame, which has at most 128 KiB. */
const TRIED_BYTES = 160 << 10;
/** Compressed record batches have these magic numbers too, and so do the many members that bgzip or pzstd write for one file. */
const MAX_TRIES = 16;

/** Whether a compressed file has a further member that begins with a capture's header. The search ends after `maxBytes`. */
export async function hasConcatenatedMember(input: Input, maxBytes: number, isStopped: () => boolean): Promise<boolean> {
  const window = new SlidingWindow(await input.open(), READ_BYTES);
  try {
    await window.require(SNIFF_BYTES);
    const format = sniff(window.view, window.start, window.end);
    if (format !== 'gzip' && format !== 'zstd') return false;

    const goesOn = () => window.bytesRead < maxBytes && !isStopped();
    for (let tries = 0; tries < MAX_TRIES; tries++) {
      window.start++;
      if (!(await skipTo(MAGICS[format], window, goesOn))) return false;

      await window.require(TRIED_BYTES);
      if (await beginsCapture(window.bytes.subarray(window.start, window.end))) return true;
    }
    return false;
  } finally {
    await window.source.close();
  }
}

async function skipTo(magic: Uint8Array, window: SlidingWindow, goesOn: () => boolean): Promise<boolean> {
  for (;;) {
    const { bytes, start, end } = window;
    const found = Buffer.from(bytes.buffer, bytes.byteOffset, end).indexOf(magic, start);
    window.start = found >= 0 ? found : Math.max(start, end - magic.length);
    if (found >= 0) return true;
    if (window.ended || !goesOn()) return false;

    await window.fill();
  }
}

async function beginsCapture(bytes: Uint8Array): Promise<boolean> {
  try {
    const options = { capture: 0, diagnostics: ignoreDiagnostics, readBytes: MERGED_READ_BYTES };
    const reader = await readCapture(memorySource([bytes], bytes.length), '', options);
    await reader.close();
    return true;
  } catch (error) {
    if (error instanceof CaptureError) return false;
    throw error;
  }
}
