import test from 'ava';
import { traffic } from '../../../../../src/index.ts';
import { commits, consumerConnection, endAt, everySecond, reads, writerFor } from '../../../../helpers/consumer-lab.ts';
import { heartbeat } from '../../../../helpers/group-lab.ts';
import { captureOf, captureOnHost } from '../../../../helpers/lab.ts';
import { runInProcess } from '../../../../helpers/run-cli.ts';
import { scratchFile } from '../../../../helpers/scratch.ts';

const groupRowOf = async (capture: Uint8Array) => (await traffic(capture)).find((row) => row.type === 'group');

const withoutFetches = {
  ...consumerConnection(everySecond(20, (n) => [heartbeat(5 * n), commits(5 * n + 1, 500)])),
  client: '10.0.0.9:40000',
  server: '10.0.0.1:9092',
  handshake: false,
};

for (const [place, host, progress] of [
  ['its own host', '10.0.0.9', 'no-progress'],
  ['its coordinator', '10.0.0.1', 'unknown'],
] as const)
  test(`the progress of a consumer that repeats its commit without a Fetch, captured at ${place}`, async (t) => {
    t.like(await groupRowOf(captureOnHost([host], [withoutFetches])), { progress });
  });

test.serial('a consumer without a Fetch is worth a look if the capture may be from its host or its coordinator', async (t) => {
  const { stdout } = await runInProcess(['summary', '-f', 'table', scratchFile(t, 'a.pcap', captureOf(withoutFetches))]);
  t.regex(stdout.toString(), /Worth a look\n.*progress unknown \(.*it hangs, or waits for records at a broker outside the capture/);
});

test('a group without commits makes no progress while a hanging transaction blocks it', async (t) => {
  const rows = await traffic('test/data/findings/transaction-hangs-and-is-described.pcap.gz');
  t.like(
    rows.find((row) => row.type === 'group'),
    { group: 'report08', progress: 'no-progress' },
  );
});

/** Reads each record once, and commits offset 10 instead of the log end in every fourth second. */
function withStaleCommits(seconds: number): Uint8Array {
  const script = everySecond(seconds, (n) => [
    reads(n + 0.2, { offset: 10 * n, count: 10, highWatermark: endAt(n) }),
    commits(n + 0.5, n % 4 === 3 ? 10 : endAt(n)),
  ]);
  return captureOf(writerFor(seconds), consumerConnection(script));
}

test.serial('a commit that undoes a step back does not count towards the commit rate', async (t) => {
  const { stdout } = await runInProcess(['summary', '-f', 'table', scratchFile(t, 'a.pcap', withStaleCommits(63))]);
  t.regex(stdout.toString(), /keeps up.* 10\/s committed, 10\/s written/);
});
