import test from 'ava';
import { pathsWithUnknownTransit } from '../../../../src/analysis/inference/network/transit.ts';
import { connectionFrom, ordersMetadata } from '../../../helpers/cluster-lab.ts';
import { readPackets, segmentsOf } from '../../../helpers/dissect-packets.ts';
import { captureOf } from '../../../helpers/lab.ts';
import { Flag, pcapFile } from '../../../helpers/packets.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { strictSummary } from '../../../helpers/strict-summary.ts';
import { repeated, scripted } from '../../../helpers/tcp-script.ts';
import { handshake } from '../../../helpers/tcp-situations.ts';
import { modelOf } from '../../rules/scene.ts';

/** Requests that are acknowledged after `ackMillis`, or else by their responses, which take 600 ms. */
const requests = (ackMillis: number | null) =>
  repeated(10, 1000, (at) => [
    `${at + 10} > 100`,
    ...(ackMillis === null ? [] : [`${at + 10 + ackMillis} < 0`]),
    `${at + 610} < 50`,
    `${at + 610.1} > 0`,
  ]);

for (const [about, rows, isUnknown] of [
  ['the server delays its ACKs', [...handshake(0), ...requests(42)], false],
  ['the round trip is long but steady', requests(450), false],
  ['ACKs take far longer than the handshake did', [...handshake(0), ...requests(450)], true],
  ['only slow responses acknowledge the requests', requests(null), true],
] as const) {
  test(`the time in transit is ${isUnknown ? 'unknown' : 'known'} if ${about}`, async (t) => {
    const { model } = await modelOf(scripted(rows));
    t.is(pathsWithUnknownTransit(model).size, Number(isUnknown));
  });
}

test('on a lossy path, no time is given as that of the broker alone', async (t) => {
  const file = 'test/data/network/loss-at-client.pcap.gz';
  const rows = await strictSummary([file]);
  t.deepEqual(new Set(rows.flatMap((row) => (row.type === 'api' ? [row.atBrokerMs] : []))), new Set([null]));
  t.notRegex((await runCli(['summary', '-f', 'table', file])).stdout, /processing p50/);
  const { stdout } = await runCli(['summary', '-f', 'table', '--rows', 'profile', file]);
  t.regex(stdout, /s in transit or at the broker/);
  t.notRegex(stdout, /s at the broker/);
});

test('a capture without bare ACKs says so, and has no round trip and no packet loss', async (t) => {
  const script = [1, 2, 3, 4, 5].map((at) => ordersMetadata(at));
  const summaryOf = async (handshake: boolean) => {
    const file = scratchFile(t, 'a.pcap', captureOf(connectionFrom('app', script, { handshake, closedBy: null })));
    return (await runCli(['summary', '-f', 'table', file])).stdout;
  };
  const [exported, whole] = await Promise.all([summaryOf(false), summaryOf(true)]);
  t.regex(exported, /The capture has only packets with data/);
  t.notRegex(exported, /Network:/);
  t.regex(whole, /Network: 1 path, round trip/);
  t.notRegex(whole, /only packets with data/);
});

test('an export that keeps SYN and FIN but no pure ACKs says so, and has no round trip', async (t) => {
  const all = await readPackets('captures/incident-max-message-bytes.pcap.gz');
  const kept = all
    .filter((packet) => segmentsOf([packet]).some(({ flags, payloadLength }) => payloadLength > 0 || flags !== Flag.ack))
    .map(({ bytes, start, end, seconds, nanos }) => ({ bytes: bytes.subarray(start, end), seconds, nanos }));
  const file = scratchFile(t, 'export.pcap', pcapFile(kept, { linkType: all[0]?.linkType ?? 1 }));
  const { stdout } = await runCli(['summary', '-f', 'table', file]);
  t.regex(stdout, /The capture has no pure ACKs/);
  t.notRegex(stdout, /round trip \d/);
});

test('a capture of a refused connection is not taken for an export', async (t) => {
  const file = scratchFile(t, 'refused.pcap', captureOf({ script: [ordersMetadata(1)], syn: 'refused' }));
  t.notRegex((await runCli(['summary', '-f', 'table', file])).stdout, /display filter/);
});
