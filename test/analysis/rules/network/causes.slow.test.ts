import test from 'ava';
import { SIGNS, type SignName } from '../../../../src/analysis/inference/network/causes.ts';
import { pathFaults } from '../../../../src/analysis/inference/network/path-faults.ts';
import { CAUSES } from '../../../../src/analysis/inference/network/sign.ts';
import { type FindingRow, summary, trace } from '../../../../src/index.ts';
import { repeated, type ScriptOptions, scripted } from '../../../helpers/tcp-script.ts';
import { exchange, exchanges, handshake, lostSegment, on, spuriousProbe, timeouts } from '../../../helpers/tcp-situations.ts';
import { modelOf } from '../scene.ts';

type Rows = readonly (readonly string[])[];

/** After a healthy first second. */
const capture = (rows: Rows, options?: ScriptOptions) => scripted([...exchanges(12), ...rows.flat()], options);

async function findingsOf(rows: Rows, options?: ScriptOptions): Promise<FindingRow[]> {
  return (await summary(capture(rows, options)))
    .filter((row) => row.type === 'finding')
    .filter(({ code }) => code !== 'capture-incomplete');
}

/** The causes that the signs leave open. A finding names only the most specific one. */
async function causesOf(rows: Rows, options?: ScriptOptions): Promise<string> {
  const faults = pathFaults((await modelOf(capture(rows, options))).model);
  return CAUSES.filter((cause) => faults.some(({ causes }) => causes.includes(cause))).join(' ');
}

const otherConnection = on('port=40001', exchanges(20, { from: 0, period: 500 }));
const otherHost = on('host=8', exchanges(20, { from: 0, period: 500 }));
const fullSizeUploads = on(
  'port=40002',
  repeated(20, 500, (at) => [`${at} > 1448`, `${at + 2} < 0`]),
);
const losses = (count: number) => repeated(count, 1000, (at) => lostSegment(1000 + at));
const retransmitted = (bytes: number, back: number, ...times: number[]) => times.map((at) => `${at} > ${bytes} back=${back}`);
/** A full-size segment is lost again and again, though the one behind it arrived. */
const sackedBehind = (bytes: number) => [
  '1000 > 1448',
  `1000.1 > ${bytes}`,
  `1002 < 0 lacks=${1448 + bytes} sack=${bytes}`,
  ...retransmitted(1448, 1448 + bytes, 1200, 1600, 2400, 4000),
];
/** Seen at the receiver: two segments are missing, and the first comes after six seconds. */
const holeFilledLate = (bytes: number) => [
  `1000 < ${2 * bytes} unseen`,
  `1001 < ${bytes}`,
  `1001.1 > 0 lacks=${3 * bytes} sack=${bytes}`,
  `7000 < ${bytes} back=${3 * bytes}`,
  '7000.1 > 0',
];
const firstData = on('port=40005', [...handshake(990), ...timeouts(1000, { count: 5 })]);
const synAcks = on(
  'port=40005',
  [2000, 4000].map((at) => `${at} < 0 SYN back=1 lacks=100`),
);
const idleForMinutes = timeouts(100_000, { count: 5 });
const activeUntilThen = (words: string) => on(words, [...exchanges(3, { from: 99_000 }), ...timeouts(100_100, { count: 5 })]);
/** Six segments of one flight are lost, and one is repaired every 300 ms. */
const oneBurst = [
  ...repeated(12, 0.1, (at) => [`${1000 + at} > 1000`]),
  ...repeated(6, 1, (index) => [
    `${1002 + 300 * index} < 0 lacks=${12_000 - 1000 * index} sack=6000`,
    `${1300 + 300 * index} > 1000 back=${12_000 - 1000 * index}`,
  ]),
  '2802 < 0',
];
const lateOriginals = repeated(3, 1000, (at) => [...lostSegment(6000 + at), `${6220 + at} < 0 sack=4000`]);
const tailLosses = repeated(5, 1000, (at) => [...timeouts(1000 + at, { count: 1 }), `${1202 + at} < 0`]);
const nagleWaits = (count: number) => repeated(count, 100, (at) => [`${2000 + at} > 30`, `${2042 + at} < 0`, ...exchange(2042.2 + at)]);
const eagerWrites = [...repeated(20, 0.1, (at) => [`${1000 + at} > 30`]), '1004 < 50', '1004.1 > 0'];
const far = (rows: readonly string[]) => on('host=7', rows);
const farHandshake = far(['0 > 0 SYN', '80 < 0 SYN', '80.1 > 0']);
const farExchanges = far(repeated(4, 200, (at) => [`${at} > 100`, `${at + 80} < 50`, `${at + 80.1} > 0`]));
const flights = (count: number, window: number) =>
  far(repeated(count, 80.5, (at) => [`${2000 + at} > 16000`, `${2080 + at} < 0 win=${window}`]));

/** For each sign: a capture that has it, nearly the same without it, and the causes that the findings name in each. */
const cases: Record<SignName, readonly [withSign: Rows, causes: string, without: Rows, causesWithout: string]> = {
  repeatedFailures: [[timeouts(1000, { count: 5 })], 'cut host-down', [timeouts(1000, { count: 2 })], ''],
  lateRetransmission: [
    [['1000 > 100'], retransmitted(100, 100, 2000, 6000), ['6002 < 0']],
    'loss',
    [['1000 > 100'], retransmitted(100, 100, 2000, 3000, 6000), ['6002 < 0']],
    'cut host-down',
  ],
  lastingHole: [[holeFilledLate(1448)], 'cut loss', [holeFilledLate(1448).map((row) => row.replace(/^7000/, '2000'))], ''],
  heavyLoss: [
    [losses(5), timeouts(5500, { count: 4 }), ['8502 < 0']],
    'loss',
    [losses(5), on('port=40001', exchanges(400, { from: 1000, period: 10 })), timeouts(5500, { count: 4 }), ['8502 < 0']],
    'cut host-down loss',
  ],
  receiverHeard: [[timeouts(1000, { count: 5 }), otherHost], 'cut', [timeouts(1000, { count: 5 }), on('to=2', otherHost)], 'cut host-down'],
  pathDelivered: [[timeouts(1000, { count: 5 }), otherConnection], '', [timeouts(1000, { count: 5 }), otherHost], 'cut'],
  onlySmallerDelivered: [
    [timeouts(1000, { count: 5, bytes: 1448 }), otherConnection],
    'mtu',
    [timeouts(1000, { count: 5, bytes: 1100 }), otherConnection],
    '',
  ],
  onlySmallerSacked: [[sackedBehind(300)], 'mtu', [sackedBehind(300), retransmitted(1448, 1748, 7200), ['7202 < 0']], 'cut host-down'],
  fallback: [
    [timeouts(1000, { count: 4, bytes: 1448 }), retransmitted(536, 1448, 7200), ['7202 < 0 lacks=912']],
    'mtu cut host-down',
    [timeouts(1000, { count: 4, bytes: 1448 }), retransmitted(536, 1448, 7200, 13_600), ['13602 < 0 lacks=912']],
    'cut host-down',
  ],
  icmpTooBig: [
    [on('icmp=1400', timeouts(1000, { count: 5, bytes: 1448 }))],
    'mtu',
    [on('icmp=1400', timeouts(1000, { count: 5, bytes: 1348 }))],
    'cut host-down',
  ],
  equalArrived: [
    [timeouts(1000, { count: 5, bytes: 1448 }), otherConnection, fullSizeUploads],
    '',
    [timeouts(1000, { count: 5, bytes: 1448 }), otherConnection],
    'mtu',
  ],
  longIdle: [[idleForMinutes], 'idle-timeout cut host-down', [timeouts(50_000, { count: 5 })], 'cut host-down'],
  onlyIdleFailed: [
    [timeouts(8555, { count: 5 }), on('port=40001', exchanges(3, { from: 15_000 }))],
    'idle-timeout',
    [timeouts(8555, { count: 5 }), ['14757 < 0'], on('port=40001', exchanges(3, { from: 15_000 }))],
    'cut host-down',
  ],
  activeFailed: [
    [idleForMinutes, activeUntilThen('to=2 port=40001')],
    'cut host-down',
    [idleForMinutes, activeUntilThen('to=2 host=8')],
    'idle-timeout cut host-down',
  ],
  repeatedSynAck: [[firstData, synAcks], 'accept-queue', [firstData], 'cut host-down'],
  firstDataIgnored: [
    [firstData, otherConnection],
    'accept-queue',
    [on('port=40005', [...handshake(900), ...exchange(950), ...timeouts(1000, { count: 5 })]), otherConnection],
    '',
  ],
  neededRetransmissions: [[losses(5)], 'loss', [losses(4)], ''],
  singleBurst: [[oneBurst], '', [oneBurst, repeated(2, 1000, (at) => lostSegment(4000 + at))], 'loss'],
  reordering: [[losses(5), lateOriginals], '', [losses(5), lateOriginals.slice(0, 20)], 'loss'],
  mostlySpurious: [[tailLosses, repeated(5, 100, (at) => spuriousProbe(7000 + at))], '', [tailLosses], 'loss'],
  sentAtDelayedAck: [[nagleWaits(10)], 'nagle', [nagleWaits(9)], ''],
  smallWithoutWaiting: [[eagerWrites, nagleWaits(10)], '', [on('port=40001', eagerWrites), nagleWaits(10)], 'nagle'],
  steadyFlight: [
    [farExchanges, flights(45, 60_000)],
    'receive-buffer send-buffer congestion-window',
    [farExchanges, flights(30, 60_000)],
    '',
  ],
  windowFull: [
    [farHandshake, flights(45, 16_384)],
    'receive-buffer',
    [farExchanges, flights(45, 16_384)],
    'receive-buffer send-buffer congestion-window',
  ],
  windowUnused: [
    [farHandshake, flights(45, 60_000)],
    'send-buffer congestion-window',
    [farHandshake, flights(45, 20_000)],
    'receive-buffer',
  ],
};

for (const [name, [withSign, causes, without, causesWithout]] of Object.entries(cases)) {
  test(`${name}: ${SIGNS[name as SignName].shows}`, async (t) => {
    t.deepEqual([await causesOf(withSign), await causesOf(without)], [causes, causesWithout]);
  });
}

test('a full-size segment behind the lost one rules out the MTU, with and without SACK', async (t) => {
  t.is(await causesOf([sackedBehind(1448)]), 'cut host-down');
  const duplicateAcks = (bytes: number) => [
    '1000 > 1448',
    ...[1, 2, 3].flatMap((index) => [`1000.${index} > ${bytes}`, `1002.${index} < 0 lacks=${1448 + 3 * bytes}`]),
    ...retransmitted(1448, 1448 + 3 * bytes, 1200, 1600, 2400, 4000),
  ];
  t.is(await causesOf([duplicateAcks(1448)]), 'cut host-down');
  t.is(await causesOf([duplicateAcks(200)]), 'mtu');
});

test('a lower MSS than the usual one is not taken for smaller segments', async (t) => {
  t.is(await causesOf([holeFilledLate(1348)]), 'cut loss');
});

test('a wait ends at the last packet that shows it, however long the capture goes on', async (t) => {
  const [finding] = await findingsOf([timeouts(1000, { count: 5 }), on('host=8', exchanges(60, { from: 0, period: 1000 }))]);
  t.regex(finding?.text ?? '', /at least 6.2 s/);
});

test('a hole on a connection that leaves the capture is no lasting fault', async (t) => {
  const hole = (at: number) => [`${at} > 2896 unseen`, `${at + 1} > 300`, `${at + 1.1} < 0 lacks=3196 sack=300`];
  const severities = async (...rows: Rows) => (await findingsOf([otherConnection, ...rows])).map(({ severity }) => severity);
  t.deepEqual(await severities(hole(1000), fullSizeUploads), []);
  t.deepEqual(await severities(hole(1000)), ['notice']);
  t.deepEqual(await severities(hole(1000), on('port=40003', [...exchanges(3), ...hole(3000)])), ['problem']);
});

test('a client host that goes silent is one finding, for its idle and its active connections', async (t) => {
  const idle = on('to=2 port=40001', [...exchanges(3), ...timeouts(100_000, { count: 5, from: '<' })]);
  const findings = await findingsOf([exchanges(3, { from: 99_000 }), timeouts(100_000, { count: 5, from: '<' }), idle]);
  t.is(findings.length, 1);
  t.regex(findings[0]?.text ?? '', /client's host was silent .* Probably the client's host was unreachable/);
});

test('the rate of loss counts the whole flight in which it began', async (t) => {
  const [finding] = await findingsOf([oneBurst, repeated(2, 1000, (at) => lostSegment(4000 + at))]);
  t.regex(finding?.text ?? '', / 8 of 2[89] segments/);
});

test('a paced download that fills the receive window is found without the handshake, unlike a steady stream', async (t) => {
  const download = (bytes: number, window: number) =>
    far(repeated(1200, 4, (at) => [`${2000 + at} < ${bytes}`, `${2000.1 + at} > 0 win=${window}`]));
  t.regex(await causesOf([farExchanges, download(1448, 30_000)]), /receive-buffer/);
  t.regex(await causesOf([farExchanges, download(1448, 235)]), /receive-buffer/);
  t.is(await causesOf([farExchanges, download(1448, 60_000)]), '');
  t.is(await causesOf([farExchanges, download(1000, 21_000)]), '');
});

test('trace has the packets of stalls and episodes as Wireshark filters', async (t) => {
  const steps = async (rows: Rows) => (await trace(capture(rows))).map(({ text }) => text).join('\n');
  t.regex(
    await steps([timeouts(1000, { count: 5 })]),
    /not acknowledged .*; Wireshark: tcp.port == 40000 and frame.number in \{49\.\.54\}$/m,
  );
  t.regex(await steps([losses(5)]), /client was lost, .* after 212 ms; Wireshark: tcp.port == 40000 and frame.number in \{49\.\.57\}$/m);
  t.regex(
    await steps([nagleWaits(10)]),
    /held a small write back for 42 ms; Wireshark: tcp.port == 40000 and frame.number in \{49\.\.51\}$/m,
  );
});

test("Nagle's algorithm is found at a sender that goes on faster than it acknowledges", async (t) => {
  const waits = repeated(10, 100, (at) => [`${2000 + at} > 30`, `${2042 + at} < 0`, ...exchange(2042.02 + at)]);
  t.is(await causesOf([waits]), 'nagle');
});

// biome-ignore format: a table
const endings: readonly (readonly [about: string, rows: Rows, ending: RegExp])[] = [
  ['the most specific of several causes', [idleForMinutes], /Probably a firewall or NAT had forgotten the connection\.$/],
  ['no cause if a cut path and loss fit alike', [holeFilledLate(1348)], /^(?!.*Probably).* does not show why .* recovered/],
  ['the MTU if nothing else fits', [sackedBehind(200)], /Probably the path is an MTU black hole\.$/],
];

for (const [about, rows, ending] of endings)
  test(`a finding names ${about}`, async (t) => t.regex((await findingsOf(rows))[0]?.text ?? '', ending));
