import test from 'ava';
import { type CapturedPacket, pcapFile, tcpConversation } from '../helpers/packets.ts';
import { runCli, spawnCli } from '../helpers/run-cli.ts';
import { sampleMessages } from '../helpers/sample-capture.ts';
import { scratchFile } from '../helpers/scratch.ts';

const START_SECONDS = 1_700_000_000;
/** Each part is longer than one read. */
const EXCHANGES_PER_PART = 1500;
const SECONDS_PER_PART = 30;

/** One connection, cut into three parts between exchanges. Its packets are 10 ms apart. */
function parts(): CapturedPacket[][] {
  const frames = tcpConversation({ messages: sampleMessages(3 * EXCHANGES_PER_PART), handshake: false, close: false });
  const packets = frames.map((bytes, index) => ({ bytes, seconds: START_SECONDS + Math.floor(index / 100), nanos: (index % 100) * 1e7 }));
  return [0, 1, 2].map((part) => packets.slice(2 * part * EXCHANGES_PER_PART, 2 * (part + 1) * EXCHANGES_PER_PART));
}

const endOfPart = (part: number) => new Date((START_SECONDS + (part + 1) * SECONDS_PER_PART) * 1000 - 5).toISOString();

const CASES: [order: number[], lastWantedPart: number][] = [
  [[0, 1, 2], 0],
  [[1, 0], 0],
  [[2, 1, 0], 0],
  [[0, 2, 1], 1],
  [[2, 0, 1], 1],
];

for (const [order, lastWantedPart] of CASES) {
  test(`--until the end of part ${lastWantedPart} gives all its exchanges from a file with the parts ${order.join(', ')}`, async (t) => {
    const all = parts();
    const path = scratchFile(t, 'concatenated.pcap', pcapFile(order.flatMap((part) => all[part] ?? [])));
    const { stdout, stderr } = await runCli(['--until', endOfPart(lastWantedPart), '--status', 'complete', '-f', 'line', path]);

    t.is(stdout.split('\n').length - 1, (lastWantedPart + 1) * EXCHANGES_PER_PART);
    t.notRegex(stderr, /capture-unsorted|time-goes-back|tcp-gap|tcp-dropped/);
  });
}

test('--until gives the same exchanges from a pipe as from a file, if the later part comes first', async (t) => {
  const [first = [], second = []] = parts();
  const input = pcapFile([...second, ...first]);
  const words = ['--until', endOfPart(0), '-f', 'line'];
  const piped = await spawnCli([...words, '-'], { input });

  t.is(piped.stdout.split('\n').length - 1, EXCHANGES_PER_PART);
  // A pipe that doesn't end at once is numbered in its stored order.
  const unnumbered = (lines: string) => lines.replaceAll(/^ *\d+ (\S+) s\d+/gm, '$1');
  t.is(unnumbered(piped.stdout), unnumbered((await runCli([...words, scratchFile(t, 'concatenated.pcap', input)])).stdout));
});
