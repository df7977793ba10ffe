import test from 'ava';
import { MAX_PACKET_RANGES } from '../../../src/limits.ts';
import { dissectPackets, readPackets } from '../../helpers/dissect-packets.ts';
import { type CapturedPacket, pcapFile } from '../../helpers/packets.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { repeated, scriptedPackets } from '../../helpers/tcp-script.ts';

const traffic = (port: number, periodMillis = 1000) =>
  scriptedPackets(repeated(12, periodMillis, (at) => [`${at} > 100 port=${port}`, `${at + periodMillis / 4} < 200 port=${port}`]));

/** Splits the packets into equal parts, and concatenates these in an order such as `021`. */
function concatenated<Item>(packets: readonly Item[], order: string): Item[] {
  const size = Math.ceil(packets.length / order.length);
  return [...order].flatMap((part) => packets.slice(Number(part) * size).slice(0, size));
}

function withClockSetBack(packets: readonly CapturedPacket[], from: number): CapturedPacket[] {
  return packets.map((packet, index) => (index < from ? packet : { ...packet, seconds: Number(packet.seconds) - 60 }));
}

const one = traffic(40_000);
const lossy = scriptedPackets(['0 > 100', '10 > 100 unseen', '20 > 100', '300 > 100 back=200']);

const cases: readonly (readonly [title: string, packets: readonly CapturedPacket[], code: string | null])[] = [
  ...['10', '021', '102', '120', '201', '210', '0213', '012435'].map(
    (order) => [`parts in the order ${order}`, concatenated(one, order), 'capture-unsorted'] as const,
  ),
  ['swapped parts of a few milliseconds', concatenated(traffic(40_000, 2), '10'), 'capture-unsorted'],
  ['a sorted file', one, null],
  ['a retransmission', lossy, null],
  ['packets that two queues swapped', concatenated(traffic(40_000, 0.1), '0213'), null],
  ["a second interface's batch of copies", [...traffic(40_000, 20), ...traffic(40_000, 20)], null],
  ['a clock that was set back', withClockSetBack(one, 12), 'time-goes-back'],
  ['a retransmission after the clock was set back', withClockSetBack(lossy, 2), 'time-goes-back'],
  ['a keep-alive after the clock was set back', withClockSetBack(scriptedPackets(['0 > 0', '9 > 1 back=1']), 1), 'time-goes-back'],
  ['unrelated captures', [...one, ...traffic(40_001)], 'time-goes-back'],
  ['the same capture twice', [...one, ...one], 'time-goes-back'],
];

for (const [title, packets, code] of cases) {
  test(`the check of the packets' order reports ${code ?? 'nothing'} for ${title}`, async (t) => {
    const { diagnostics } = dissectPackets(await readPackets(pcapFile(packets)));
    const codes = diagnostics.filter(({ message }) => message.includes('reordercap')).map((each) => each.code);
    t.deepEqual(codes, code === null ? [] : [code]);
  });
}

test('a concatenated file that is read after a later one gets a warning, even if they share no connection', async (t) => {
  const { diagnostics } = dissectPackets(await readPackets(Buffer.concat([pcapFile(one), pcapFile(traffic(40_001))])));
  t.like(
    diagnostics.filter(({ message }) => message.includes('is older than the one before it')),
    [{ code: 'record-suspicious', packet: one.length + 1 }],
  );
});

test('a file with too many parts to be sorted loses no exchange inside its parts, and is not called complete', async (t) => {
  const packets = await readPackets('captures/incident-max-message-bytes.pcap.gz');
  const captured = packets.map(({ bytes, start, end, seconds, nanos }) => ({ bytes: bytes.subarray(start, end), seconds, nanos }));
  const unsorted = concatenated(captured, '201');
  const filler = (index: number) => ({ bytes: new Uint8Array(60).fill(0xee), seconds: Number(unsorted[0]?.seconds) - (index % 2) });
  const bytes = pcapFile(unsorted);
  const file = scratchFile(
    t,
    'parts.pcap',
    pcapFile([...Array.from({ length: 2 * MAX_PACKET_RANGES + 1 }, (_, index) => filler(index)), ...unsorted]),
  );

  const linesOf = async (path: string) => (await runCli(['--api', 'all', '--status', 'complete', '-f', 'line', path])).stdout.split('\n');
  const lost = (await linesOf(scratchFile(t, 'concatenated.pcap', bytes))).length - (await linesOf(file)).length;
  // These were in flight when the last part ended and the first began.
  t.is(lost, 6);

  const { code, stderr } = await runCli([file]);
  t.is(code, 0);
  t.regex(stderr, /packet \d+: capture-unsorted: .*reordercap/);
  t.regex(stderr, /lost .*capture-unsorted 1/);
  const { stdout } = await runCli(['summary', '--rows', 'finding', file]);
  t.regex(stdout, /not in time order: sort it with reordercap/);
  t.notRegex(stdout, /TCP data is missing/);
});
