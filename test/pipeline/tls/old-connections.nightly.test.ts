import test from 'ava';
import { summary } from '../../../src/index.ts';
import { Reading } from '../../../src/library/reading.ts';
import { longCapture } from '../../helpers/long-capture.ts';
import { amongOthers, captureOfOld, EXCHANGES, recordOldConnection } from '../../helpers/old-tls.ts';
import { readAll } from '../../helpers/read-all.ts';
import { scratchFile } from '../../helpers/scratch.ts';

for (const { suite, records, others, hash } of [
  { suite: 'TLS_AES_256_GCM_SHA384', records: 100_000, others: 20_000, hash: 'sha384' },
  { suite: 'TLS_AES_128_GCM_SHA256', records: 3000, others: 2000, hash: 'sha256' },
  { suite: 'TLS_CHACHA20_POLY1305_SHA256', records: 1000, others: 600, hash: 'sha256' },
] as const) {
  test(`${suite}: a connection is decrypted after ${records} records, among ${others} others in the key log`, async (t) => {
    const old = await recordOldConnection(records, suite);
    const keyLogs = [scratchFile(t, 'a.keys', amongOthers(old.keyLog, others, hash))];
    const { exchanges } = await readAll(captureOfOld([old]), { keyLogs });
    t.is(exchanges.filter(({ response }) => response !== null).length, EXCHANGES);
  });
}

test('an old connection is decrypted with secrets at the end of the file, after a long search in a key log', async (t) => {
  const old = await recordOldConnection(10);
  const capture = longCapture((file) => {
    const link = file.link();
    for (const { direction, bytes } of old.sent) link.send(direction, bytes);
    link.close();
    file.secrets(old.keyLog);
  });
  const { exchanges } = await readAll(scratchFile(t, 'a.pcapng', capture), { keyLogs: [scratchFile(t, 'a.keys', amongOthers('', 20))] });
  t.is(exchanges.length, EXCHANGES);
});

test('an old connection without a secret is reported, and the next one is decrypted', async (t) => {
  const [unknown, known] = [await recordOldConnection(10), await recordOldConnection(10)];
  const keyLogs = [scratchFile(t, 'a.keys', amongOthers(known.keyLog, 20))];
  const capture = captureOfOld([unknown, known]);
  t.is((await readAll(capture, { keyLogs })).exchanges.length, EXCHANGES);
  t.regex(JSON.stringify(await summary(capture, { keyLogs })), /"reason":"no-handshake"/);
});

test('a search for secrets reports its progress, and can be stopped from the event loop', async (t) => {
  const capture = scratchFile(t, 'a.pcapng', captureOfOld([await recordOldConnection(10)]));
  const trials: number[] = [];
  const reading: Reading = new Reading(
    [capture],
    { keyLogs: [scratchFile(t, 'a.keys', amongOthers('', 10_000))] },
    {
      onSecretSearch(progress) {
        if (trials.push(progress.trials) === 2) setImmediate(() => reading.stop());
      },
    },
  );
  await reading.run();
  t.deepEqual(trials, [4096, 8192]);
});
