import { execFileSync, spawnSync } from 'node:child_process';
import test from 'ava';
import { summary } from '../../src/index.ts';

const withTshark = spawnSync('tshark', ['-v']).status === 0 ? test : test.skip;
const FIELDS = ['ip.src', 'ip.dst', 'tcp.stream', 'tcp.analysis.ack_rtt', 'tcp.analysis.zero_window'];

function segmentsOf(capture: string) {
  const words = ['-n', '-r', capture, '-Y', 'tcp', '-T', 'fields', ...FIELDS.flatMap((field) => ['-e', field])];
  return execFileSync('tshark', words, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] })
    .split('\n')
    .map((line) => line.split('\t'))
    .map(([from, to, stream, rtt, zero]) => ({ from, to, stream, millis: rtt ? Number(rtt) * 1000 : Infinity, isZero: Boolean(zero) }));
}

/** tshark marks each segment with a zero window; a path counts how often the window closed. */
function closings(segments: ReturnType<typeof segmentsOf>): number {
  const before = (index: number) => segments.slice(0, index).findLast(({ stream }) => stream === segments[index]?.stream);
  return segments.filter(({ isZero }, index) => isZero && !before(index)?.isZero).length;
}

for (const [capture, hasZeroWindows] of [
  ['test/data/network/far-at-client.pcap.gz', false],
  ['test/data/network/reader-stopped-headers.pcap.gz', true],
  ['captures/network-cut-tls-headers.pcap.gz', false],
] as const) {
  withTshark(`round trips and zero windows of ${capture} are those of tshark`, async (t) => {
    const segments = segmentsOf(capture);
    const paths = (await summary(capture)).filter((row) => row.type === 'path');
    t.true(paths.length > 0);
    t.is(closings(segments) > 0, hasZeroWindows);
    for (const { client, rttMs, toServer, toClient } of paths) {
      const sides = [segments.filter(({ to }) => to === client), segments.filter(({ from }) => from === client)];
      const least = sides.reduce((sum, side) => sum + Math.min(...side.map(({ millis }) => millis)), 0);
      // We time one segment in each round trip, tshark all.
      t.true(rttMs !== null && Math.abs(rttMs - least) <= 0.01 + least / 100, `${rttMs} ms, by tshark ${least}`);
      t.deepEqual([toServer.zeroWindows, toClient.zeroWindows], sides.map(closings));
    }
  });
}
