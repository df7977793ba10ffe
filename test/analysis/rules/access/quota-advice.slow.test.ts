import test from 'ava';
import { connectionFrom, quota } from '../../../helpers/cluster-lab.ts';
import { changed, range } from '../../../helpers/group-lab.ts';
import { captureOf, describeConfigs, type ScriptedConnection } from '../../../helpers/lab.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { batch, produce } from '../../../helpers/traffic-lab.ts';
import { ops } from '../requests/request-lab.ts';
import { type Captures, findingsIn } from '../scene.ts';

const KEY = 'producer_byte_rate';

/** Client "shop" writes one record of about 1 kB in each request. */
function writes(from: number, to: number, everySeconds: number, throttleTimeMs = 0, more: Partial<ScriptedConnection> = {}) {
  const script = range(Math.round((to - from) / everySeconds)).map((index) => {
    const request = produce(from + index * everySeconds, { 'orders-0': { records: [batch(1, { valueBytes: 1000 })] } });
    return changed(request, {}, { throttleTimeMs });
  });
  return connectionFrom('shop', script, { closedBy: null, ...more });
}

function reads(from: number, to: number, everySeconds: number, throttleTimeMs = 0) {
  const times = range((to - from) / everySeconds).map((index) => from + index * everySeconds);
  return connectionFrom(
    'shop',
    times.map((at) => changed(describeConfigs(at, 'topic:orders', []), {}, { throttleTimeMs })),
  );
}

async function findingOf(capture: Captures, code = 'throttled') {
  return (await findingsIn(capture)).find((row) => row.code === code);
}

const throttled = writes(0, 30, 2, 2000);
const raise = ops(quota(30, KEY, 1_000_000));

const ENDINGS: [about: string, capture: Captures, hasEnded: boolean, commandCount: number][] = [
  ['the client goes on faster', [throttled, writes(31, 60, 1)], true, 0],
  ['the client goes on for too short a time', [throttled, writes(31, 40, 1)], false, 1],
  ['the client becomes nearly idle', [throttled, writes(31, 130, 10)], false, 1],
  ['the client exits', [throttled, reads(100, 101, 1)], false, 1],
  ['the client moves to another broker', [throttled, writes(31, 60, 1, 0, { server: '10.0.0.2:9092' })], false, 1],
  ['a short burst follows a raise', [throttled, raise, writes(31, 33, 0.05)], true, 0],
  ['a burst follows a raise before the throttle time is over', [writes(0, 2, 1, 300_000), raise, writes(31, 33, 0.05)], true, 0],
  ['little follows a raise', [throttled, raise, writes(31, 33, 1)], false, 0],
  ['an admin client goes on faster', [reads(0, 20, 1, 1000), reads(21, 50, 0.5)], true, 0],
  ['an admin client goes on more slowly', [reads(0, 20, 1, 1000), reads(21, 81, 10)], false, 1],
];

for (const [about, capture, hasEnded, commandCount] of ENDINGS)
  test(`throttling has ${hasEnded ? '' : 'not '}ended if ${about}`, async (t) => {
    const finding = await findingOf(capture);
    t.is(finding?.hasEnded ?? false, hasEnded);
    t.is(finding?.commands.length, commandCount);
  });

test('after a raise that did not help, the advice lists the more specific quotas', async (t) => {
  const finding = await findingOf([writes(0, 70, 2, 2000), raise]);
  t.regex(finding?.text ?? '', /went on after .* Probably a more specific quota/);
  t.deepEqual(
    finding?.commands.map((command) => command.replace('kafka-configs --bootstrap-server BROKER ', '')),
    [
      '--describe --entity-type users --entity-type clients',
      '--describe --entity-type users',
      `--alter --user ANONYMOUS --client shop --add-config ${KEY}=RATE`,
    ],
  );
});

test('a raise that was too small is not blamed on another quota', async (t) => {
  const finding = await findingOf([writes(0, 70, 2, 2000), ops(quota(30, KEY, 500))]);
  t.regex(finding?.text ?? '', /went on after/);
  t.notRegex(finding?.text ?? '', /Probably/);
});

for (const [everySeconds, severity] of [
  [1.25, 'notice'],
  [5, 'problem'],
] as const)
  test(`a new quota that slows a client down by a factor of ${everySeconds} is a ${severity}`, async (t) => {
    const change = ops(quota(19.5, KEY, 1000 / everySeconds));
    const capture = [writes(0, 20, 1), change, writes(20, 80, everySeconds, everySeconds * 1000)];
    t.like(await findingOf(capture, 'change-broke-requests'), { severity, isOngoing: true });
  });

for (const [defaultRate, option] of [
  [1_000_000, `--delete-config ${KEY}`],
  [300, `--add-config ${KEY}=RATE`],
] as const)
  test(`if a default of ${defaultRate} was set after the quota that throttles, the advice has ${option}`, async (t) => {
    const ofDefault = { entity: [{ entityType: 'client-id', entityName: null }], ops: [{ key: KEY, value: defaultRate, remove: false }] };
    const changes = ops(
      quota(1, KEY, null),
      quota(19.5, KEY, 200),
      changed(quota(50, KEY, defaultRate), { entries: [ofDefault] }, { entries: [{ ...ofDefault, errorCode: 0, errorMessage: null }] }),
    );
    const finding = await findingOf([writes(0, 20, 1), changes, writes(20, 80, 5, 5000)], 'change-broke-requests');
    t.true(finding?.commands[0]?.endsWith(option), finding?.advice ?? '');
  });

test('throttling from before the capture is a notice, since the demand is unknown', async (t) => {
  t.like(await findingOf([writes(0, 60, 5, 5000)]), { severity: 'notice', isOngoing: true });
});

test('a throttled producer is not said to set its own pace', async (t) => {
  const tableOf = async (connection: ScriptedConnection) =>
    `${(await runCli(['summary', '--full', '-f', 'table', scratchFile(t, 'writer.pcap', captureOf(connection))])).stdout}`;
  t.regex(await tableOf(writes(0, 30, 1)), /sets this pace/);
  t.notRegex(await tableOf(writes(0, 30, 1, 1000)), /sets this pace/);
});

test('--redact replaces the user and the client id in a command', async (t) => {
  const { stdout } = await runCli(['summary', '--redact', '--rows', 'finding', 'test/data/findings/user-quota.pcap.gz']);
  t.regex(`${stdout}`, /--alter --user \S+ --client \S+ --add-config producer_byte_rate=RATE/);
  t.notRegex(`${stdout}`, /\b(shop|loader|checkout)\b/);
});

test('a group that a quota halts is not listed again under "Worth a look"', async (t) => {
  const { stdout } = await runCli(['summary', '-f', 'table', 'test/data/lag/throttled-consumers-without-writes.pcap.gz']);
  t.notRegex(`${stdout}`, /Worth a look/);
});
