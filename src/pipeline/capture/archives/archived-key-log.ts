import { CaptureError } from '../../../errors.ts';
import type { SecretsSink } from '../pcapng-reader.ts';
import type { SlidingWindow } from '../sliding-window.ts';

const LINE_FEED = 0x0a;

/** The file is a key log, not a capture. Its secrets have been read. */
export class KeyLogFound extends CaptureError {
  constructor(name: string) {
    super(name, 'this is a key log');
  }
}

/** Passes a key log from an archive to `secrets`, in whole lines. */
export async function readKeyLog(window: SlidingWindow, secrets: SecretsSink): Promise<void> {
  while (window.start < window.end) {
    await window.require(window.readBytes);
    const bytes = window.bytes.subarray(window.start, window.end);
    const length = bytes.lastIndexOf(LINE_FEED) + 1 || bytes.length;
    secrets.keyLog(bytes.subarray(0, length));
    await secrets.settle?.();
    window.start += length;
    await window.require(1);
  }
}
