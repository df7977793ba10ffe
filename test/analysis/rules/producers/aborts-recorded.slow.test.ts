import test from 'ava';
import { readFile } from '../../../helpers/capture-bytes.ts';
import { pcapFile } from '../../../helpers/packets.ts';
import { findingsIn, markOf } from '../scene.ts';

// test/live/cures.live.ts made the recording. Its faults begin after 25 s, and are cured after 103 s.
const recording = readFile('test/data/findings/aborts-and-old-commits.pcap.gz');
const PORTS = { producer: [40052], markers: [50224], billing: [40090], mailer: [50438, 40088] };
/** After the Ethernet and IPv4 headers. */
const TCP_START = 34;

/** The packets of some connections, between two times in seconds since the start. */
async function partOf(ports: readonly number[], from: number, to: number): Promise<Uint8Array> {
  const { packets } = await recording;
  const start = packets[0]?.seconds ?? 0;
  const kept = packets
    .map(({ data, seconds, nanos }) => ({ bytes: Buffer.from(data, 'hex'), seconds, nanos }))
    .filter(({ bytes }) => [bytes.readUInt16BE(TCP_START), bytes.readUInt16BE(TCP_START + 2)].some((port) => ports.includes(port)))
    .filter(({ seconds }) => from <= seconds - start && seconds - start < to);
  return pcapFile(kept);
}

for (const [connection, code] of [
  ['producer', 'transactions-aborted'],
  ['markers', 'transactions-aborted'],
  ['billing', 'transactions-aborted'],
  ['mailer', 'commits-went-back'],
] as const) {
  for (const [period, from, to, expected] of [
    ['before the fault', 0, 24, []],
    ['within the fault', 40, 90, [`${code} ongoing`]],
    ['across the cure', 40, 200, [`${code} ended`]],
    ['after the cure', 105, 200, []],
  ] as const) {
    test(`the connection "${connection}" alone, ${period}`, async (t) => {
      const problems = (await findingsIn(await partOf(PORTS[connection], from, to))).filter(({ severity }) => severity === 'problem');
      t.deepEqual<string[], readonly string[]>(
        problems.map((row) => `${row.code} ${markOf(row)}`),
        expected,
      );
    });
  }
}

test('each of three applications of librdkafka has its own cause', async (t) => {
  const findings = await findingsIn('test/data/findings/aborts-and-shared-group.pcap.gz');
  const problems = findings.filter(({ severity }) => severity === 'problem');
  t.deepEqual(problems.map(({ code, clientId }) => `${code} ${clientId}`).sort(), [
    'commits-went-back job-b',
    'consumer-stuck eos-in',
    'transactions-aborted pay',
  ]);

  const abortsOfJob = findings.find(({ code, clientId }) => code === 'transactions-aborted' && clientId === 'eos-out');
  t.is(abortsOfJob?.causedBy, problems.find(({ code }) => code === 'consumer-stuck')?.id);
  t.regex(problems.find(({ code }) => code === 'commits-went-back')?.advice ?? '', /^Give client "job-b" .* a group\.id of its own/);
});
