import test from 'ava';
import { atCheckpoints, type CheckpointedTransaction, checkpointedJob } from '../../../helpers/checkpoint-lab.ts';
import { reads } from '../../../helpers/consumer-lab.ts';
import { changed, connectionOnPort, range } from '../../../helpers/group-lab.ts';
import { captureOf, type ScriptedConnection } from '../../../helpers/lab.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { commit, FENCED, INVALID_STATE, init, job, read, write } from '../../transaction-lab.ts';
import { type Capture, findingsIn } from '../scene.ts';

// Jobs that commit their transactions at checkpoints, and again after a restore.

type Verdict = 'problem' | 'unsure' | 'notice';

/** The most serious verdict among the findings with this code. */
async function verdictOn(code: string, capture: Capture): Promise<Verdict | undefined> {
  const findings = (await findingsIn(capture)).filter((row) => row.code === code);
  if (findings.some(({ severity }) => severity === 'problem')) return 'problem';
  if (findings.some(({ isPossibleProblem }) => isPossibleProblem)) return 'unsure';
  return findings.length > 0 ? 'notice' : undefined;
}

function endsWithOpen(earlier: readonly CheckpointedTransaction[], seconds: number): ScriptedConnection[] {
  const writesAt = (earlier.at(-1)?.until ?? 0) + 0.2;
  return checkpointedJob([...earlier, { writesAt, until: writesAt + seconds, staysOpen: true }]);
}

const closedBy = (side: 'client' | 'server', connections: readonly ScriptedConnection[]) =>
  connections.map((connection, index) => (index < 2 ? { ...connection, closedBy: side } : connection));

/** As franz-go does, 30 s after the last request. */
const closedWhenIdle = (connections: readonly ScriptedConnection[]) =>
  closedBy('client', connections).map((connection, index) => (index < 2 ? { ...connection, closedAt: 210.5 } : connection));

const everyTenSeconds = atCheckpoints(10, [9, 9, 9]);
const everyMinute = atCheckpoints(60, [59, 59, 59]);

const openTransactions: Record<string, [Capture, Verdict]> = {
  'is the first in the capture': [endsWithOpen([], 40), 'unsure'],
  'has been open for over two minutes without a write': [endsWithOpen([], 130), 'problem'],
  'is no longer than the earlier ones': [endsWithOpen(everyMinute, 50), 'notice'],
  'is twice as long as the earlier ones': [endsWithOpen(everyTenSeconds, 20), 'unsure'],
  'is four times as long as those of both producers': [endsWithOpen(everyTenSeconds, 40), 'problem'],
  'follows short ones that ended at checkpoints a minute apart': [endsWithOpen(atCheckpoints(60, [12, 8, 4]), 55), 'notice'],
  'follows rare ones that were committed at once': [endsWithOpen(atCheckpoints(60, [0.2, 0.2, 0.2]), 30), 'problem'],
  'is of usual length, but whose producer has disconnected': [closedBy('client', endsWithOpen(everyMinute, 30)), 'problem'],
  'is of usual length, and whose broker closed the connection': [closedBy('server', endsWithOpen(everyMinute, 30)), 'notice'],
  'is of usual length, and whose producer closed its idle connections': [closedWhenIdle(endsWithOpen(everyMinute, 50)), 'notice'],
  'was committed after a pause in the input': [checkpointedJob(atCheckpoints(30, [25])), 'notice'],
};

for (const [about, [capture, verdict]] of Object.entries(openTransactions)) {
  test(`the verdict on a transaction that ${about} is "${verdict}"`, async (t) => {
    t.is(await verdictOn('transaction-open', capture), verdict);
  });
}

test('a transaction that was aborted while its producer was silent is a problem', async (t) => {
  const waitsAt = (at: number) => changed(reads(at, { offset: 0, highWatermark: 3, lastStableOffset: 0 }), { isolationLevel: 1 });
  const reader = connectionOnPort('reader', 1, waitsAt(2), waitsAt(20), read(21, 0));
  t.is(await verdictOn('transaction-open', [job(init(0), write(1, { baseOffset: 0 })), reader]), 'problem');
});

const recording = (name: string) => `test/data/checkpoints/${name}.pcap.gz`;

test('a job with sparse input has no problem, and is not told to lower its timeout', async (t) => {
  const findings = await findingsIn(recording('sparse-input'));
  t.deepEqual(
    findings.map(({ code, severity, causedBy }) => `${causedBy === null ? severity : 'symptom'} ${code}`),
    ['notice transaction-open', 'symptom consumer-stopped'],
  );
  t.notRegex(findings[0]?.advice ?? '', /timeout/);
});

test('a job that froze is a problem, by its transactions in two partitions, and its records need not be resent', async (t) => {
  const [finding] = await findingsIn(recording('frozen-after-a-checkpoint'));
  t.like(finding, { code: 'transaction-open', severity: 'problem' });
  t.regex(finding?.advice ?? '', /before the transaction times out.* only if they were aborted/);
});

test('a reader that commits by topic name and fetches by id is not stalled while it waits for a transaction', async (t) => {
  const { stdout, code } = await runCli(['summary', '-f', 'table', '--fail-on', 'lag', recording('reader-commits-by-name')]);
  t.notRegex(stdout, /makes no progress/);
  t.is(code, 0);
});

const restored = (errorCode: number, attempts = 1) =>
  connectionOnPort(
    'restored',
    1,
    range(attempts).map((n) => commit(30 + n, { errorCode })),
  );
/** It has moved on to the next epoch, so the capture lacks the transaction that is committed again. */
const previousRun = job(init(0), write(1, { baseOffset: 0, producerEpoch: 1 }));

const refusedCommits: Record<string, [Capture, string, Verdict]> = {
  'is fenced': [[restored(FENCED)], 'request-refused', 'unsure'],
  'finds another state': [[restored(INVALID_STATE)], 'request-refused', 'unsure'],
  'follows a run that has ended': [[{ ...previousRun, closedBy: 'client' }, restored(FENCED)], 'request-refused', 'unsure'],
  'is fenced by a producer that is still connected': [[previousRun, restored(FENCED)], 'clients-fenced', 'unsure'],
  'fails again and again': [[restored(FENCED, 5)], 'request-refused', 'problem'],
  'comes from a connection that is older than the capture': [[{ ...restored(FENCED), handshake: false }], 'request-refused', 'unsure'],
};

for (const [about, [capture, code, verdict]] of Object.entries(refusedCommits)) {
  test(`the verdict on a commit of an unknown transaction that ${about} is "${verdict}"`, async (t) => {
    t.is(await verdictOn(code, capture), verdict);
  });
}

test('a commit that a restored job sends after the timeout is a symptom, and its records must be recovered', async (t) => {
  const problems = (await findingsIn([job(init(0), write(1, { baseOffset: 0 })), restored(FENCED)])).filter(
    ({ severity }) => severity === 'problem',
  );
  t.deepEqual(
    problems.map(({ code }) => code),
    ['transaction-timed-out'],
  );
  t.regex(problems[0]?.advice ?? '', /does not write aborted records again.* Raise/);
});

test('a job whose transactions time out under new ids at each start is one entry', async (t) => {
  const runs = range(4).map((n) => {
    const script = [init(40 * n), write(40 * n + 1, { baseOffset: 4 * n }), commit(40 * n + 25, { errorCode: FENCED })];
    return connectionOnPort(
      `producer-pay-${n}`,
      n,
      script.map((each) => changed(each, { transactionalId: `pay-${n}` })),
    );
  });

  const { stdout } = await runCli(['summary', '-f', 'table', scratchFile(t, 'loop.pcap', captureOf(...runs))]);
  t.is(stdout.split('✖').length - 1, 1);
  t.regex(stdout, /4 transactions of .* 12 records/);
});
