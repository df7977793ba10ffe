import { copyFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import test from 'ava';
import { findingsIn } from '../analysis/rules/scene.ts';
import { SMALL_JAVA, startKafka4 } from './broker.ts';
import { kafkaLibraries } from './libraries.ts';
import { whyNotLive } from './proof.ts';
import { Running, stopAll, until } from './running.ts';
import { startTcpdump } from './tcpdump.ts';

// Causes aborted transactions and commits that go back, and follows the advice. `CURE_RECORDING` names a file in which to keep the capture.

const RELEASE = '4.4.0';
const TRANSACTION_LOG =
  'transaction.state.log.replication.factor=1\ntransaction.state.log.min.isr=1\ntransaction.state.log.num.partitions=1';
const HEALTHY_MILLIS = 25_000;
const FAULT_MILLIS = 60_000;
const CURED_MILLIS = 50_000;
const { CURE_RECORDING } = process.env;
const why = whyNotLive();

test.after.always(stopAll);

(why === null ? test : test.skip)(`the advice ends aborts and old commits${why === null ? '' : ` (skipped: ${why})`}`, async (t) => {
  t.timeout(10 * 60_000);
  const { open, folder } = await startKafka4(RELEASE, false, TRANSACTION_LOG);
  const capture = join(folder, 'cures.pcap');
  const ledger = join(folder, 'ledger');
  const oldCommits = join(folder, 'old-commits');
  const problems = async () => (await findingsIn(capture)).filter(({ severity }) => severity === 'problem');

  mkdirSync(ledger);
  const program = [resolve('test', 'live', 'clients', 'AbortsAndOldCommits.java'), open, folder];
  const applications = new Running('java', [...SMALL_JAVA, '-cp', kafkaLibraries(RELEASE), ...program]).keepStdout();
  const countOrders = () => applications.words.match(/^billing got/gm)?.length ?? 0;
  await until(
    () => `the first records: ${applications.words}`,
    () => countOrders() > 0 && applications.words.includes('mailer got'),
    180_000,
  );

  // Like most captures, this one begins when the clients are already running.
  const tcpdump = await startTcpdump(capture, `tcp port ${open.split(':')[1]}`);
  await sleep(HEALTHY_MILLIS);
  rmSync(ledger, { recursive: true });
  writeFileSync(oldCommits, '');
  await sleep(FAULT_MILLIS);

  const faults = await problems();
  t.like(faults, [
    { code: 'transactions-aborted', clientId: 'outbox', isOngoing: true },
    { code: 'commits-went-back', clientId: 'mailer', isOngoing: true },
  ]);
  t.is(faults.length, 2);
  for (const { title, advice } of faults) t.log(`${title}: ${advice}`);

  // The log of the client that the advice names has the error before each abort.
  const missingFile = /^outbox: java\.nio\.file\.NoSuchFileException: (.*)$/m.exec(applications.words)?.[1] ?? '';
  t.is(dirname(missingFile), ledger);
  const ordersBeforeCure = countOrders();
  mkdirSync(ledger);
  rmSync(oldCommits);
  await sleep(CURED_MILLIS);
  await tcpdump.stop();
  if (CURE_RECORDING) copyFileSync(capture, CURE_RECORDING);

  t.true(countOrders() > ordersBeforeCure + 10);
  t.deepEqual(
    (await problems()).map(({ code, hasEnded }) => ({ code, hasEnded })),
    faults.map(({ code }) => ({ code, hasEnded: true })),
  );
});
