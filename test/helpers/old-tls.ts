import { createHash } from 'node:crypto';
import { describeConfigsRequest, describeConfigsResponse } from './kafka-script.ts';
import { longCapture } from './long-capture.ts';
import { type Conversation, recordTls, type TlsRecording } from './tls-recording.ts';

/** The DescribeConfigs exchanges in each recording of {@link recordOldConnection}. */
export const EXCHANGES = 5;

/** Records a real TLS 1.3 connection, but only after each side has sent `earlierRecords` records. */
export async function recordOldConnection(earlierRecords: number, ciphers = 'TLS_AES_256_GCM_SHA384'): Promise<TlsRecording> {
  const content = Buffer.alloc(1);
  const earlier: Conversation = Array.from({ length: 2 * earlierRecords }, (_, index) => ({ from: index % 2 === 0 ? 0 : 1, content }));
  const captured = Array.from(
    { length: EXCHANGES },
    (_, id): Conversation => [
      { from: 0, content: Buffer.from(describeConfigsRequest(id, 'orders')) },
      { from: 1, content: Buffer.from(describeConfigsResponse(id, 'orders')) },
    ],
  ).flat();
  const recording = await recordTls([...earlier, ...captured], { client: { ciphers } });
  return { ...recording, sent: recording.sent.slice(-captured.length) };
}

/** A capture of these connections, without their TCP handshakes. */
export function captureOfOld(recordings: readonly Pick<TlsRecording, 'sent'>[]): Buffer {
  return longCapture((file) => {
    for (const { sent } of recordings) {
      const link = file.link();
      for (const { direction, bytes } of sent) link.send(direction, bytes);
    }
  });
}

/** A key log with `keyLog` in the middle of the secrets of `count` other connections. */
export function amongOthers(keyLog: string, count: number, hash: 'sha256' | 'sha384' = 'sha384'): string {
  const hex = (name: string, text: string) => createHash(name).update(text).digest('hex');
  const others = Array.from({ length: count }, (_, index) =>
    ['CLIENT', 'SERVER'].map((side) => `${side}_TRAFFIC_SECRET_0 ${hex('sha256', `${index}`)} ${hex(hash, side + index)}\n`).join(''),
  );
  return others.toSpliced(count / 2, 0, keyLog).join('');
}
