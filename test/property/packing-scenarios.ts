// Real recordings, cut into rotated files and into the captures of several hosts.

import type { Random } from '../bench/random.ts';
import { readPackets, segmentsOf } from '../helpers/dissect-packets.ts';
import type { CapturedPacket } from '../helpers/packets.ts';
import type { Files } from '../helpers/packings.ts';
import { shifted } from '../live/twins.ts';

const RECORDINGS = [
  'configs/limit-raised-and-undone',
  'configs/cut-then-stale',
  'configs/deletion-behind-a-proxy-whole',
  'cluster/acl-deleted',
  'findings/acknowledged-then-lost',
];
const MAX_FILES_PER_RING = 6;

export interface Scenario {
  readonly files: Files;
  /** The packings that drop what is needed to tell these files apart. */
  readonly without?: readonly string[];
}

type Packets = readonly (CapturedPacket & { readonly clientPort: number })[];

export async function recordingOf(name: string): Promise<{ packets: Packets; linkType: number }> {
  const all = await readPackets(`test/data/${name}.pcap.gz`);
  const packets = all.map((packet) => {
    const { bytes, start, end, seconds, nanos, originalLength } = packet;
    const [segment] = segmentsOf([packet]);
    const clientPort = Math.max(segment?.sourcePort ?? 0, segment?.destinationPort ?? 0);
    return { bytes: bytes.subarray(start, end), seconds, nanos, originalLength, clientPort };
  });
  return { packets, linkType: all[0]?.linkType ?? 1 };
}

/** Rotated files whose ring has wrapped around. */
function ring(packets: readonly CapturedPacket[], random: Random): Files {
  const count = 2 + random.below(MAX_FILES_PER_RING - 1);
  const starts = Array.from({ length: count }, (_, index) => Math.floor(((index + random.below(100) / 200) * packets.length) / count)).with(
    0,
    0,
  );
  const files = starts.map((start, index) => packets.slice(start, starts[index + 1]));
  const oldest = 1 + random.below(count - 1);
  return [...files.slice(oldest), ...files.slice(0, oldest)];
}

/** Two capture points. Both have the busiest connection and a third of the others, and the clock of the first is ahead. */
function hosts(packets: Packets, random: Random, aheadSeconds: number): Files {
  const byPort = [...Map.groupBy(packets, ({ clientPort }) => clientPort)].sort(([, one], [, other]) => other.length - one.length);
  const thirds = new Map(byPort.map(([port], index) => [port, index === 0 ? 2 : random.below(3)]));
  const without = (third: number) => packets.filter(({ clientPort }) => thirds.get(clientPort) !== third);
  return [shifted(without(0), aheadSeconds), without(1)];
}

const secondsOf = (packets: Packets) => (packets.at(-1)?.seconds ?? 0) - (packets[0]?.seconds ?? 0);
const someSeconds = (random: Random) => 1 + random.below(14_000) / 1000;

const SCENARIOS: Record<string, (packets: Packets, random: Random) => Scenario> = {
  'a ring that has wrapped around': (packets, random) => ({ files: ring(packets, random) }),
  'a ring in reverse order': (packets, random) => ({ files: ring(packets, random).toReversed() }),
  'two hosts with different clocks': (packets, random) => ({ files: hosts(packets, random, someSeconds(random)) }),
  'two hosts whose offset is longer than their files': (packets, random) => ({
    files: hosts(packets, random, secondsOf(packets) + 60 + someSeconds(random)),
  }),
  'a ring from each of two hosts': (packets, random) => ({
    files: hosts(packets, random, someSeconds(random)).flatMap((host) => ring(host, random)),
    // Where one host's files end and the other's begin, the time need not go back.
    without: ['mergecap -a'],
  }),
};

/** Leaves out what says in which file something is. */
export function withoutPlaces(rows: readonly object[]): unknown {
  const isPlace = (key: string) => /(packets?|capture|^files)$/i.test(key);
  return JSON.parse(JSON.stringify(rows, (key, value) => (isPlace(key) || typeof value === 'bigint' ? undefined : value)));
}

export const CASES = RECORDINGS.flatMap((name) => Object.entries(SCENARIOS).map(([title, scenario]) => ({ name, title, scenario })));
