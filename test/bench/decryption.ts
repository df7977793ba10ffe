import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { noPosition } from '../../src/pipeline/capture/packet.ts';
import type { StreamSink } from '../../src/pipeline/tcp/stream-sink.ts';
import { decryptor } from '../helpers/decrypt.ts';
import { recordTls } from '../helpers/tls-recording.ts';
import { median } from './measure.ts';

const RECORD_BYTES = 16_384;
const RECORDS = 4000;
const TAG_BYTES = 16;

/**
 * Returns the CPU time that the TLS stage needs to decrypt full-size TLS 1.3 records with AES-256-GCM, divided by the time that node:crypto
 * alone needs for the same number of records. The result is the median of `runs` measurements.
 */
export async function decryptionRatio(runs: number, segmentBytes: number): Promise<number> {
  const { sent, keyLog } = await recordTls([
    { from: 0, content: Buffer.from('give me much') },
    { from: 1, content: randomBytes(RECORDS * RECORD_BYTES) },
  ]);
  const segments = sent.flatMap(({ direction, bytes }) =>
    Array.from({ length: Math.ceil(bytes.length / segmentBytes) }, (_, index) => ({
      direction,
      bytes: bytes.subarray(index * segmentBytes, (index + 1) * segmentBytes),
    })),
  );
  const ratios: number[] = [];
  // Round -1 is a warm-up and is not counted.
  for (let round = -1; round < runs; round++) {
    const ours = cpuMicros(() => {
      const content = new Counter();
      const stream = decryptor(keyLog, content, { tls() {} });
      const at = noPosition();
      for (const { direction, bytes } of segments) stream.data(direction, bytes, 0, bytes.length, at);
      if (content.bytes < RECORDS * RECORD_BYTES) throw new Error(`only ${content.bytes} bytes were decrypted`);
    });
    const alone = cpuMicros(decryptAlone);
    if (round >= 0) ratios.push(ours / alone);
  }
  return median(ratios);
}

const key = randomBytes(32);
const iv = randomBytes(12);
const cipher = createCipheriv('aes-256-gcm', key, iv);
const record = Buffer.concat([cipher.update(randomBytes(RECORD_BYTES)), cipher.final(), cipher.getAuthTag()]);

function decryptAlone(): void {
  for (let i = 0; i < RECORDS; i++) {
    const decipher = createDecipheriv('aes-256-gcm', key, iv, { authTagLength: TAG_BYTES });
    decipher.setAuthTag(record.subarray(RECORD_BYTES));
    decipher.update(record.subarray(0, RECORD_BYTES));
    decipher.final();
  }
}

function cpuMicros(work: () => void): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return user + system;
}

class Counter implements StreamSink {
  readonly ignoring = false;
  bytes = 0;
  wants(): boolean {
    return true;
  }
  data(_direction: 0 | 1, _bytes: Uint8Array, start: number, end: number): void {
    this.bytes += end - start;
  }
  gap(): void {}
  anomaly(): void {}
  hasOpen(): boolean {
    return false;
  }
  end(): void {}
  close(): void {}
}
