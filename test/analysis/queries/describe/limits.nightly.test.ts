import { gzipSync } from 'node:zlib';
import test from 'ava';
import { MAX_API_USAGES, MAX_INSPECTED_BYTES, MAX_INSPECTED_RECORDS, MAX_PARTITION_DETAILS } from '../../../../src/limits.ts';
import { changed, connectionOnPort, heartbeat, listOffsets, range } from '../../../helpers/group-lab.ts';
import { apiVersions, captureOf } from '../../../helpers/lab.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { batch, produce } from '../../../helpers/traffic-lab.ts';
import { pageOf, tableOf, textOf } from './page.ts';

const HEADER_BYTES = 61;
const GZIP = 1;

function compressed(records: number, valueBytes: number): Buffer {
  const plain = batch(records, { valueBytes, attributes: GZIP });
  const packed = Buffer.concat([plain.subarray(0, HEADER_BYTES), gzipSync(plain.subarray(HEADER_BYTES))]);
  packed.writeInt32BE(packed.length - 12, 8);
  return packed;
}

const VALUE_BYTES = 2 ** 18;
const inspections = {
  MAX_INSPECTED_RECORDS: { maxRecords: MAX_INSPECTED_RECORDS, perBatch: 10_000, valueBytes: 1 },
  MAX_INSPECTED_BYTES: { maxRecords: MAX_INSPECTED_BYTES / VALUE_BYTES, perBatch: 8, valueBytes: VALUE_BYTES },
};

for (const [limit, { maxRecords, perBatch, valueBytes }] of Object.entries(inspections)) {
  test.serial(`keys and values are counted up to ${limit}, and the page says so`, async (t) => {
    const records = [compressed(perBatch, valueBytes)];
    const script = range(maxRecords / perBatch + 1).map((index) =>
      produce(index, { 'orders-0': { baseOffset: index * perBatch, records } }),
    );
    const page = await pageOf(['--topic', 'orders'], scratchFile(t, 'a.pcap', captureOf({ script })));
    t.regex(textOf(page, 'Keys and values'), new RegExp(`the first ${maxRecords.toLocaleString('en-US')} records written`));
  });
}

test.serial('the offsets of partitions beyond MAX_PARTITION_DETAILS are dropped and reported', async (t) => {
  const one = { currentLeaderEpoch: -1, timestamp: -2, errorCode: 0, offset: 0, leaderEpoch: 0 };
  const topics = [{ name: 'orders', partitions: range(MAX_PARTITION_DETAILS + 1).map((partitionIndex) => ({ ...one, partitionIndex })) }];
  const file = scratchFile(
    t,
    'a.pcap',
    captureOf({ script: [changed(listOffsets(0, { timestamp: -2, offset: 0 }), { topics }, { topics })] }),
  );
  t.regex((await runCli(['describe', '--topic', 'orders', file])).stderr, /a limit was reached, and 1 details of partitions were dropped/);
});

test.serial('with too many clients for MAX_API_USAGES, the totals of a broker stay exact and the busiest client stays first', async (t) => {
  const clients = MAX_API_USAGES / 2 + 10;
  const busiest = range(50).map((index) => heartbeat(index / 1000));
  const others = range(clients).flatMap((index) =>
    [apiVersions(1 + index / 100, 'a', '1'), heartbeat(1.005 + index / 100)].map((each) => ({ ...each, clientId: `c${index}` })),
  );
  // The first request of this client is dropped while its connection stays open.
  const quiet = connectionOnPort('quiet', 2, { ...heartbeat(0), takes: 0.25 }, heartbeat(clients));
  const file = scratchFile(t, 'a.pcap', captureOf(connectionOnPort('busiest', 1, busiest), quiet, { script: others }));
  const { stdout, stderr } = await runCli(['describe', '-f', 'table', 'broker', '10.0.0.1:9092', file]);
  const page = stdout.toString();
  t.like(tableOf(page, 'Requests'), [
    { API: 'Heartbeat v4', count: (clients + 52).toLocaleString('en-US'), slowest: '250 ms' },
    { API: 'ApiVersions v4', count: clients.toLocaleString('en-US') },
  ]);
  t.regex(textOf(page, 'Clients'), /still open busiest 10.0.0.9 50 /);
  t.regex(stderr, /a limit was reached, and 50,?000 request counts of single clients were dropped/);
});
