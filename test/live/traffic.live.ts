import { join, resolve } from 'node:path';
import test from 'ava';
import { summary, traffic } from '../../src/index.ts';
import { cliPath } from '../helpers/run-cli.ts';
import { type Broker, SMALL_JAVA, startKafka4 } from './broker.ts';
import { kafkaLibraries } from './libraries.ts';
import { whyNotLive } from './proof.ts';
import { Running, stopAll, until } from './running.ts';
import { startTcpdump } from './tcpdump.ts';

const RELEASE = '4.3.0';
const WAIT_MS = 60_000;
const CTRL_C = '\x03';
const LEAVE_SCREEN = '\x1b[?1049l';
const DELIVERY_LIMIT = 3;
const LOCK_MS = 3000;
/** Short times, and a state topic that one broker can hold. */
const SHARE_SETTINGS = `share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
share.coordinator.state.topic.num.partitions=1
group.share.min.heartbeat.interval.ms=500
group.share.heartbeat.interval.ms=500
group.share.min.record.lock.duration.ms=${LOCK_MS}
group.share.record.lock.duration.ms=${LOCK_MS}
group.share.delivery.count.limit=${DELIVERY_LIMIT}`;
const why = whyNotLive();
const liveTest = why === null ? test.serial : test.skip;
const skipped = why ? ` (skipped: ${why})` : '';

let started: Promise<Broker> | undefined;

/** The tests share one broker, and run one after the other. */
function sharedBroker(): Promise<Broker> {
  started ??= startKafka4(RELEASE, false, SHARE_SETTINGS);
  return started;
}

/** Runs a program of clients/ against the broker, and returns its output. */
async function java(program: string, broker: Broker, ...words: readonly string[]): Promise<string> {
  const path = resolve('test', 'live', 'clients', program);
  const client = new Running('java', [...SMALL_JAVA, '-cp', kafkaLibraries(RELEASE), path, broker.open, ...words]).keepStdout();
  await client.succeeded();
  return client.words;
}

const lagsIn = (text: string) => Array.from(text.matchAll(/(invoices-\d) +(\d+)/g), ([, partition, lag]) => `${partition} ${lag}`).sort();

test.after.always(stopAll);

liveTest(`traffic -i redraws a terminal, and after Ctrl-C has the broker's own lag${skipped}`, async (t) => {
  t.timeout(10 * 60_000);
  const broker = await sharedBroker();
  const command = `stty cols 80 rows 24; exec '${process.execPath}' '${cliPath}' traffic -i lo --filter 'port ${broker.open.split(':')[1]}'`;
  const env = { ...process.env, TERM: 'xterm', SHELL: '/bin/sh', NO_COLOR: '1' };
  const terminal = new Running('script', ['-qec', command, '/dev/null'], { env }).keepStdout();
  const shows = (pattern: RegExp) =>
    until(
      () => `${pattern} in ${terminal.words.slice(-3000)}`,
      () => pattern.test(terminal.words),
      WAIT_MS,
    );

  await shows(/Ctrl-C/);
  await java('LagWithJava.java', broker, 'work');
  await shows(/invoicer → invoices .* 1,000/);
  await shows(/retention\.ms/);
  terminal.child.stdin?.write(CTRL_C);
  t.is(await terminal.ended(), 130);

  const totals = terminal.words.split(LEAVE_SCREEN)[1] ?? '';
  t.regex(totals, /from invoicer +1,000 .*\r\n.*to billing-1 \(billing\)/);
  // The broker is asked for the lag only after the capture has ended, so kafka-dissect cannot have taken it from that response.
  const expected = lagsIn(await java('LagWithJava.java', broker, 'ask'));
  t.is(expected.length, 3);
  const [table = ''] = /Lag by partition +group billing.*?(\r\n\r\n|$)/s.exec(totals) ?? [];
  t.deepEqual(lagsIn(table), expected);
});

liveTest(`the deliveries, lag and findings of a share group agree with what its member saw${skipped}`, async (t) => {
  t.timeout(10 * 60_000);
  const broker = await sharedBroker();
  const capture = join(broker.folder, 'share-group.pcap');
  const tcpdump = await startTcpdump(capture, `tcp port ${broker.open.split(':')[1]}`);
  const output = await java('ShareWithJava.java', broker, String(DELIVERY_LIMIT), String(LOCK_MS));
  await tcpdump.stop();
  const { records, deliveredAgain, lag, firstOffset, poisonOffset, slowOffset } = JSON.parse(output.match(/^{.*}$/m)?.[0] ?? output);

  const rows = await traffic(capture, { filter: { group: 'workers' } });
  const deliveries = { deliveredAgain, highestDeliveryCount: DELIVERY_LIMIT, released: DELIVERY_LIMIT, rejected: 1 };
  t.like(
    rows.filter(({ type }) => type === 'flow' || type === 'group'),
    [
      { clientId: 'worker-1', records, deliveries },
      { topic: 'jobs', lag },
    ],
  );
  const findings = (await summary(capture)).filter((row) => row.type === 'finding');
  const textOf = (code: string) => findings.find((finding) => finding.code === code)?.text ?? '';
  t.log(findings.map(({ severity, text }) => `${severity}: ${text}`).join('\n'));
  t.regex(textOf('began-at-end'), new RegExp(`began at offset ${firstOffset},`));
  t.regex(textOf('delivery-limit-reached'), new RegExp(`offset ${poisonOffset} of partition 0 was delivered ${DELIVERY_LIMIT} times`));
  t.regex(textOf('lock-expired'), new RegExp(`offset ${slowOffset} of partition 0, and lasted ${LOCK_MS / 1000} s`));
});
