import test from 'ava';
import { runCli } from '../helpers/run-cli.ts';
import { strictSummary } from '../helpers/strict-summary.ts';
import { worsened } from '../helpers/worsened.ts';
import { findingsIn } from './rules/scene.ts';

const recording = (name: string) => `test/data/shippers/${name}.pcap.gz`;

async function verdictsOf(capture: string | Uint8Array): Promise<string[]> {
  return (await findingsIn(capture)).map(({ code, severity, causedBy }) => `${causedBy ? 'symptom' : severity} ${code}`);
}

async function groupRowOf(capture: string | Uint8Array) {
  return (await strictSummary([capture])).find((row) => row.type === 'group');
}

for (const [name, expected] of [
  ['quiet-source', []],
  ['no-new-connection', ['notice closed-unanswered', 'notice closed-unanswered']],
  ['sink-blocks-acks-1', ['problem consumer-stopped']],
  ['high-watermark-stands', ['notice broker-stopped', 'symptom isr-shrunk']],
  ['one-broker-stops', ['notice broker-stopped', 'symptom isr-shrunk']],
  ['fetch-version-3', ['problem version-refused', 'problem version-refused', 'problem version-refused']],
] as const) {
  test(`the shipper recording ${name} has ${[...new Set(expected)].join(', ') || 'no finding'}`, async (t) => {
    t.deepEqual(await verdictsOf(recording(name)), [...expected]);
  });
}

for (const [name, code] of [
  ['write-after-a-restart', 'records-duplicated'],
  ['batches-at-the-log-end', 'lag-growing'],
] as const) {
  test(`the shipper recording ${name} has no ${code}`, async (t) => {
    t.notRegex((await verdictsOf(recording(name))).join(), new RegExp(code));
  });
}

test('a blocked collector has the lag of all captured writes, although its producer uses acks=1', async (t) => {
  t.like(await groupRowOf(recording('sink-blocks-acks-1')), { progress: 'no-progress', lag: 290 });
});

for (const start of [0.1, 0.3, 0.6]) {
  test(`a collector is not blamed for a high watermark that stands still, without the first ${100 * start} % of the capture`, async (t) => {
    const capture = await worsened(recording('high-watermark-stands'), ({ share }) => share >= start);
    const row = await groupRowOf(capture);
    t.notRegex((await verdictsOf(capture)).join(), /consumer|lag|fetching/);
    t.notRegex(row?.progress ?? '', /no-progress|falls-behind/);
    t.true((row?.lag ?? 0) < 5);
  });
}

test("Telegraf's writes after an idle timeout are no finding if the capture begins after the FINs", async (t) => {
  t.deepEqual(await verdictsOf(await worsened(recording('quiet-source'), ({ share }) => share > 0.92)), []);
});

test('a client is not told to upgrade before brokers that already refuse it, even if the capture lacks the closes', async (t) => {
  const findings = await findingsIn(await worsened(recording('fetch-version-3'), ({ hasData }) => hasData));
  t.true(findings.some(({ code }) => code === 'kafka4-refuses' || code === 'version-refused'));
  t.notRegex(findings.map(({ advice }) => advice).join(), /before the brokers/);
});

test("a group that only sends heartbeats gets Kafka's command, and no request for a shorter capture", async (t) => {
  const { stdout } = await runCli(['summary', '--full', '-f', 'table', recording('only-heartbeats')]);
  t.regex(stdout, /kafka-consumer-groups --bootstrap-server BROKER --describe/);
  t.notRegex(stdout, /capture for longer/);
});
