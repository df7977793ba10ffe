import { PassThrough, Readable } from 'node:stream';
import { setTimeout } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import test from 'ava';
import { CaptureStore } from '../../../src/dissection/sources/capture-store.ts';
import { type DiagnosticRecord, dissect, type GivenCapture } from '../../../src/index.ts';
import { Reading } from '../../../src/library/reading.ts';
import { MAX_TLS_WAITING_BYTES } from '../../../src/limits.ts';
import { tarArchive } from '../../helpers/archives.ts';
import { describeConfigsRequest, describeConfigsResponse, request } from '../../helpers/kafka-script.ts';
import { type Link, LongCapture, longCapture } from '../../helpers/long-capture.ts';
import { Flag } from '../../helpers/packets.ts';
import { readAll } from '../../helpers/read-all.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { recordTls, type TlsRecording } from '../../helpers/tls-recording.ts';

// Needs its own process: it has a top-level await.

/** Two exchanges with so many bytes of another request between them. */
function record(bytesBetween: number): Promise<TlsRecording> {
  const bulk = Buffer.concat([request({ apiKey: 100, version: 0, correlationId: 9 }), Buffer.alloc(bytesBetween)]);
  bulk.writeInt32BE(bulk.length - 4);
  const exchange = (id: number) =>
    [
      { from: 0, content: Buffer.from(describeConfigsRequest(id, 'orders')) },
      { from: 1, content: Buffer.from(describeConfigsResponse(id, 'orders')) },
    ] as const;
  return recordTls([...exchange(1), { from: 0, content: bulk }, ...exchange(2)]);
}

function replay(link: Link, sent: TlsRecording['sent']): Link {
  for (const { direction, bytes } of sent) link.send(direction, bytes);
  return link;
}

const [short, long] = await Promise.all([record(0), record(1.05 * MAX_TLS_WAITING_BYTES)]);
const file = new LongCapture();
replay(file.link().open(), long.sent).close();
const packets = file.take();
file.secrets(long.keyLog);
const secretsAtEnd = Buffer.concat([packets, file.take()]);
const onlySecrets = longCapture((other) => other.secrets(long.keyLog));

const layouts: Record<string, () => readonly Uint8Array[]> = {
  'at the end of a file': () => [secretsAtEnd],
  'at the end of a gzipped file': () => [gzipSync(secretsAtEnd, { level: 0 })],
  'at the end of a file in an archive': () => [tarArchive([{ name: 'a.pcapng', bytes: secretsAtEnd }])],
  'at the end of another file': () => [
    packets,
    longCapture((other) => {
      other.micros = 1e9;
      other.link(2).open();
      other.secrets(long.keyLog);
    }),
  ],
  'in a further section': () => [Buffer.concat([packets, onlySecrets])],
};

for (const [where, files] of Object.entries(layouts)) {
  test(`secrets ${where} decrypt more than may wait for them`, async (t) => {
    const { exchanges, codes } = await readAll(files().map((bytes) => scratchFile(t, 'capture', bytes)));
    t.deepEqual([exchanges.map(({ status }) => status), codes], [['complete', 'complete'], []]);
  });
}

test('secrets at the end of a file decrypt a connection that began before the capture', async (t) => {
  const capture = longCapture((each) => {
    replay(each.link(), short.sent.slice(-2));
    each.secrets(short.keyLog);
  });
  t.like((await readAll(scratchFile(t, 'a.pcapng', capture))).exchanges, [{ correlationId: 2, status: 'complete' }]);
});

async function readLive(bytes: Uint8Array) {
  const input = { name: 'eth0', stream: Readable.from([bytes]) };
  const store = new CaptureStore();
  store.addInterface(input);

  const diagnostics: DiagnosticRecord[] = [];
  const reading = new Reading([input], { onDiagnostic: (each) => diagnostics.push(each) }, { store });
  await reading.run();
  return { count: reading.record.exchanges.complete, diagnostics };
}

test('secrets at the end of a live capture decrypt what could wait for them', async (t) => {
  const capture = longCapture((each) => {
    replay(each.link().open(), short.sent).close();
    each.secrets(short.keyLog);
  });
  const { count, diagnostics } = await readLive(capture);
  t.deepEqual([count, diagnostics], [2, []]);
});

test('a pipe that brings its secrets after MAX_TLS_WAITING_BYTES is read again', async (t) => {
  const archive = tarArchive([
    { name: 'a.pcapng', bytes: packets },
    { name: 'keys.log', bytes: Buffer.from(long.keyLog) },
  ]);
  for (const bytes of [secretsAtEnd, archive])
    t.like((await readAll(Readable.from([bytes]))).exchanges, [{ status: 'complete' }, { status: 'complete' }]);
});

test('the warning about older exchanges names late secrets as its cause', async (t) => {
  const capture = longCapture((each) => {
    replay(each.link().open(), long.sent).close();
    const plaintext = each.link(2).open();
    plaintext.send(0, describeConfigsRequest(7, 'orders'));
    plaintext.send(1, describeConfigsResponse(7, 'orders'));
    each.secrets(long.keyLog);
  });

  const messages: string[] = [];
  const exchanges = dissect(Readable.from([capture]), { onDiagnostic: ({ message }) => messages.push(message) });
  t.deepEqual(await Array.fromAsync(exchanges, ({ correlationId }) => correlationId), [7, 1, 2]);
  t.regex(messages.at(-1) ?? '', /^TLS secrets came late, after 1 exchange; .* from a file instead of a pipe$/);
});

test('secrets that a live capture brings after MAX_TLS_WAITING_BYTES are reported as too late', async (t) => {
  const { count, diagnostics } = await readLive(secretsAtEnd);
  t.is(count, 0);
  t.like(diagnostics, { length: 2, 0: { code: 'not-kafka' }, 1: { code: 'tls-not-decrypted', stream: 0 } });
  t.regex(diagnostics[1]?.message ?? '', /too late.* from a file/);
});

test('a connection that waits for its secrets counts as not decrypted until they arrive', async (t) => {
  const capture = new LongCapture();
  replay(capture.link().open(), short.sent);
  const stream = new PassThrough();
  stream.write(capture.take());
  const reading = new Reading([{ name: 'pipe', stream }], {}, {});
  const finished = reading.run();
  while (reading.record.packets < 2 + short.sent.length) await setTimeout(10);
  t.like(reading.record.unread, [{ tlsReason: 'no-secret', count: 1 }]);
  capture.secrets(short.keyLog);
  stream.end(capture.take());
  await finished;
  t.deepEqual(reading.record.unread, []);
});

/** How many bytes had been read when a connection without secrets was given up. */
async function bytesReadUntilGivenUp(capture: GivenCapture): Promise<number> {
  let [read, readThen] = [0, Number.NaN];
  const onProgress = ({ inputBytes }: { readonly inputBytes: number }) => {
    read = inputBytes;
  };
  const onDiagnostic = ({ code }: { readonly code: string }) => {
    if (code === 'not-kafka') readThen = read;
  };
  for await (const _ of dissect(capture, { onProgress, onDiagnostic }));
  return readThen;
}

test('a pcapng file without secrets keeps no ciphertext', async (t) => {
  t.true((await bytesReadUntilGivenUp(scratchFile(t, 'a.pcapng', packets))) < MAX_TLS_WAITING_BYTES / 16);
});

test('gaps between the records that wait in a pipe count towards the limit', async (t) => {
  const capture = longCapture((each) => {
    const link = replay(each.link().open(), short.sent);
    const head = Buffer.from([23, 3, 3, 0, 100]);
    for (let count = 0; count < MAX_TLS_WAITING_BYTES / 256; count++) link.packet(0, Flag.ack, head, 100);
  });
  t.true((await bytesReadUntilGivenUp(Readable.from([capture]))) < 0.75 * capture.length);
});
