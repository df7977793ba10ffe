import test from 'ava';
import { MAX_TLS_MESSAGE_BYTES, MAX_TLS_RECORDS_BYTES, MAX_TLS_SECRETS, MAX_TLS_WAITING_BYTES } from '../../../src/limits.ts';
import { noPosition } from '../../../src/pipeline/capture/packet.ts';
import type { StreamSink } from '../../../src/pipeline/tcp/stream-sink.ts';
import { HandshakeMessages } from '../../../src/pipeline/tls/handshake-messages.ts';
import { KeyLog } from '../../../src/pipeline/tls/key-log.ts';
import { RecordBuffers } from '../../../src/pipeline/tls/record-buffers.ts';
import { SecretStore } from '../../../src/pipeline/tls/secret-store.ts';
import { TlsStage } from '../../../src/pipeline/tls/tls-stage.ts';
import { connection } from '../../helpers/decrypt.ts';
import { recordTls } from '../../helpers/tls-recording.ts';

// Needs its own process: it has a top-level await.

const MEGABYTE = 1 << 20;

/** A stage for which secrets may still come, how many bytes it passed on, and what it told of connections that ended. */
function waitingStage(): { stage: TlsStage; secrets: SecretStore; passed: () => number; reasons: (string | null)[] } {
  const secrets = new SecretStore();
  const reasons: (string | null)[] = [];
  let bytes = 0;
  const nothing = () => {};
  const inner: StreamSink = {
    ...{
      ignoring: false,
      wants: () => true,
      gap: nothing,
      anomaly: nothing,
      hasOpen: () => false,
      end: nothing,
      close: nothing,
    },
    data: (_direction, _bytes, start, end) => (bytes += end - start),
  };
  const stage = new TlsStage(
    secrets,
    { open: () => inner },
    { tls: ({ reason }) => reasons.push(reason), secretCameLate() {}, partialRecord() {}, waiting() {} },
  );
  stage.mayBringSecrets = true;
  return { stage, secrets, passed: () => bytes, reasons };
}

const recording = await recordTls([
  { from: 0, content: Buffer.from('a request') },
  { from: 1, content: Buffer.alloc(MEGABYTE) },
]);

function send(stage: TlsStage): void {
  const sink = stage.open(connection(true));
  for (const { direction, bytes } of recording.sent) sink.data(direction, bytes, 0, bytes.length, noPosition());
  sink.close('closed');
  stage.limitWaiting();
}

test('a TLS connection waits for its secrets, even after it has ended', (t) => {
  const { stage, secrets, passed, reasons } = waitingStage();
  send(stage);
  t.deepEqual([passed(), reasons], [0, []]);
  new KeyLog(secrets).read(Buffer.from(recording.keyLog));
  stage.resumeArrived();
  t.deepEqual([passed(), reasons], [MEGABYTE + 9, [null]]);
});

test('beyond MAX_TLS_WAITING_BYTES, connections stop waiting for their secrets', (t) => {
  const { stage, reasons } = waitingStage();
  const most = Math.floor(MAX_TLS_WAITING_BYTES / MEGABYTE) - 1;
  for (let sent = 0; sent < most; sent++) send(stage);
  t.deepEqual(reasons, []);
  for (let sent = 0; sent < 3; sent++) send(stage);
  t.true(reasons.length >= 2 && reasons.length <= 3);
});

test('partial TLS records stay within MAX_TLS_RECORDS_BYTES, and released buffers make room again', (t) => {
  const buffers = new RecordBuffers();
  const taken: Buffer[] = [];
  for (let buffer = buffers.grown(null, 0, 16_000); buffer !== null; buffer = buffers.grown(null, 0, 16_000)) taken.push(buffer);
  const bytes = taken.reduce((sum, { length }) => sum + length - 8192, 0);
  t.not(buffers.grown(null, 0, 8192), null);
  t.true(bytes > 0.99 * MAX_TLS_RECORDS_BYTES && bytes < 1.01 * MAX_TLS_RECORDS_BYTES);
  for (const buffer of taken) buffers.release(buffer);
  t.not(buffers.grown(null, 0, 16_000), null);
});

test('beyond MAX_TLS_SECRETS, the store forgets its oldest secrets', (t) => {
  const secrets = new SecretStore();
  const name = (index: number) => index.toString(16).padStart(64, '0');
  for (let index = 0; index <= MAX_TLS_SECRETS; index++) secrets.add('CLIENT_RANDOM', name(index), new Uint8Array(1));
  t.deepEqual([secrets.of(name(0)), secrets.of(name(1)) !== null, secrets.size], [null, true, MAX_TLS_SECRETS]);
});

for (const { length, isRead } of [
  { length: MAX_TLS_MESSAGE_BYTES, isRead: true },
  { length: MAX_TLS_MESSAGE_BYTES + 1, isRead: false },
]) {
  test(`a handshake message of ${length} bytes is ${isRead ? 'read' : 'skipped'}, and the next one is found`, (t) => {
    const [long, next] = [Buffer.alloc(length), Buffer.from([20, 0, 0, 1, 7])];
    long.writeUInt32BE((11 << 24) | (length - 4));
    const all = Buffer.concat([long, next]);
    for (const size of [16_384, all.length]) {
      const messages = new HandshakeMessages();
      const types: number[] = [];
      for (let at = 0; at < all.length; at += size) messages.read(all.subarray(at, at + size), (type) => types.push(type));
      t.deepEqual(types, isRead ? [11, 20] : [20]);
    }
  });
}
