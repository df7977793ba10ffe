import test, { type ExecutionContext } from 'ava';
import { summary } from '../../../src/index.ts';
import { MAX_TLS_MESSAGE_BYTES, MAX_TLS_RECORDS_BYTES, MAX_TLS_SECRETS } from '../../../src/limits.ts';
import { range } from '../../helpers/group-lab.ts';
import { describeConfigsRequest } from '../../helpers/kafka-script.ts';
import { type Link, longCapture } from '../../helpers/long-capture.ts';
import { bigEndian } from '../../helpers/packets.ts';
import { readAll } from '../../helpers/read-all.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { recordTls } from '../../helpers/tls-recording.ts';

// Needs its own process: it has a top-level await.

// limits.nightly.test.ts checks the exact boundaries in each class. These tests check that a whole run enforces them.

const requests = (count: number, topic: string) =>
  range(count).map((id) => ({ from: 0 as const, content: Buffer.from(describeConfigsRequest(id, topic)) }));
const large = await recordTls(requests(1, 'x'.repeat(16_000)));

function replay(link: Link, sent: typeof large.sent): Link {
  for (const { direction, bytes } of sent) link.send(direction, bytes);
  return link;
}

function otherSecrets(count: number): string {
  return range(count)
    .map((index) => `CLIENT_RANDOM ${index.toString(16).padStart(64, '0')} ${'1'.repeat(96)}\n`)
    .join('');
}

async function decrypted(t: ExecutionContext, capture: Buffer, keyLog: string): Promise<number> {
  return (await readAll(scratchFile(t, 'a.pcapng', capture), { keyLogs: [scratchFile(t, 'a.keys', keyLog)] })).exchanges.length;
}

test('dissect() forgets the oldest secrets beyond MAX_TLS_SECRETS', async (t) => {
  const capture = longCapture((file) => replay(file.link().open(), large.sent));
  t.deepEqual(
    [await decrypted(t, capture, large.keyLog), await decrypted(t, capture, large.keyLog + otherSecrets(MAX_TLS_SECRETS))],
    [1, 0],
  );
});

test('dissect() skips incomplete records beyond MAX_TLS_RECORDS_BYTES', async (t) => {
  const count = Math.ceil(MAX_TLS_RECORDS_BYTES / 9000);
  const end = large.sent.at(-1)?.bytes ?? Buffer.alloc(0);
  const capture = longCapture((file) => {
    const links = range(count).map(() => replay(file.link().open(), large.sent.slice(0, -1)).send(0, end.subarray(0, -10)));
    for (const link of links) link.send(0, end.subarray(-10));
  });
  const exchanges = await decrypted(t, capture, large.keyLog);
  t.true(exchanges > 0.8 * count && exchanges < count, `${exchanges} of ${count}`);
});

test('summary() reads no ClientHello of more than MAX_TLS_MESSAGE_BYTES', async (t) => {
  const hello = large.sent[0]?.bytes.subarray(5) ?? Buffer.alloc(0);
  const serverNames = async (length: number) => {
    const padded = Buffer.concat([hello], length);
    padded.writeUIntBE(length - 4, 1, 3);
    const capture = longCapture((file) => {
      const link = file.link().open();
      for (let at = 0; at < length; at += 1 << 14) {
        const part = padded.subarray(at, at + (1 << 14));
        link.send(0, Buffer.from([22, 3, 1, ...bigEndian(part.length, 2), ...part]));
      }
    });
    return JSON.stringify(await summary(capture)).includes('broker.example');
  };
  t.deepEqual([await serverNames(MAX_TLS_MESSAGE_BYTES), await serverNames(MAX_TLS_MESSAGE_BYTES + 1)], [true, false]);
});
