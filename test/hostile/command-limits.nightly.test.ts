import { gzipSync } from 'node:zlib';
import test, { type ExecutionContext } from 'ava';
import { execute } from '../../src/cli/execute.ts';
import { traffic } from '../../src/index.ts';
import {
  DIAGNOSTICS_SHOWN_PER_CODE,
  MAX_CHART_SERIES,
  MAX_PROXY_HEADER_BYTES,
  MAX_REMEMBERED_BYTES,
  MAX_REPORT_EXCHANGES,
  MAX_REPORT_POOL_BYTES,
  MAX_RETRIED_BATCHES,
  MAX_SERIES_POINTS,
  MAX_SHEET_COLUMNS,
  MAX_UNPACKED_BATCH_BYTES,
  MAX_UNPACKED_BYTES,
  OUTPUT_FLUSH_BYTES,
  OUTPUT_SPILL_BYTES,
  SEEK_BYTES,
  UNDECIDED_BYTES,
} from '../../src/limits.ts';
import { changed, range } from '../helpers/group-lab.ts';
import { describeConfigsRequest, describeConfigsResponse } from '../helpers/kafka-script.ts';
import { frame, type ScriptedExchange } from '../helpers/lab.ts';
import { type Link, longCapture } from '../helpers/long-capture.ts';
import { addressBytes, bigEndian, concat, hex } from '../helpers/packets.ts';
import { readAll } from '../helpers/read-all.ts';
import { runCli, withStreams } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { batch, commit, type Places, produce } from '../helpers/traffic-lab.ts';
import { pageOf } from '../report/incident.ts';

// The limits in pipeline-limits.nightly.test.ts are reported by a diagnostic of their own. These show only in the result of a whole run.

const NOT_LEADER_OR_FOLLOWER = 6;
const LONG_NAME_BYTES = 32_000;

const noise = (bytes: number) => Buffer.alloc(bytes, 0xee);
const fileOf = (t: ExecutionContext, capture: Uint8Array) => scratchFile(t, 'capture.pcapng', capture);

function exchange(link: Link, id: number, topic = 'orders', clientId = 'adm'): Link {
  return link.send(0, describeConfigsRequest(id, topic, clientId)).send(1, describeConfigsResponse(id, topic));
}

/** One connection, on which `send` is called so many times. */
function repeatedly(count: number, send: (link: Link, index: number) => void): Uint8Array {
  return longCapture((capture) => {
    const link = capture.link().open();
    for (const index of range(count)) send(link, index);
  });
}

/** Exchanges of any size on one connection, each at its second. */
function conversation(script: readonly ScriptedExchange[]): Uint8Array {
  return longCapture((capture) => {
    const link = capture.link().open();
    for (const { api, version, at, clientId = 'tool', ...scripted } of script) {
      capture.micros = Math.max(capture.micros, at * 1e6);
      link.send(0, frame(api, version, 'request', { correlationId: 1, clientId }, scripted.request));
      link.send(1, frame(api, version, 'response', { correlationId: 1 }, scripted.response ?? {}));
    }
  });
}

function partitionsOf(topic: string, count: number, fields: Places[string]): Places {
  return Object.fromEntries(range(count).map((partition) => [`${topic}-${partition}`, fields]));
}

async function correlationIds(capture: Uint8Array) {
  return (await readAll(capture)).exchanges.map(({ correlationId }) => correlationId).sort();
}

test.serial('dissect() skips a response that takes more than SEEK_BYTES to find', async (t) => {
  // A search needs 128 bytes of memory for each segment, and these have one byte each.
  const found = async (memory: number) => {
    const { exchanges } = await readAll(
      longCapture((capture) => {
        const link = exchange(capture.link().open(), 1).send(0, describeConfigsRequest(2, 'a')).send(1, noise(100));
        for (const byte of describeConfigsResponse(2, 'a', memory / 128)) link.send(1, Uint8Array.of(byte));
        exchange(link, 3);
      }),
    );
    return exchanges.filter(({ status }) => status === 'complete').map(({ correlationId }) => correlationId);
  };
  t.deepEqual(await found(SEEK_BYTES * 0.75), [1, 2, 3]);
  t.deepEqual(await found(SEEK_BYTES * 1.25), [1, 3]);
});

test.serial('dissect() skips a request that came more than UNDECIDED_BYTES before the client was known', async (t) => {
  // The first request is followed by other bytes, so it doesn't show which side is the client.
  const found = (bytes: number) =>
    correlationIds(
      longCapture((capture) => {
        const link = capture.link().send(0, concat(noise(100), describeConfigsRequest(1, 'orders')));
        exchange(link.send(0, noise(bytes)), 2);
      }),
    );
  t.deepEqual(await found(UNDECIDED_BYTES * 0.75), [1, 2]);
  t.deepEqual(await found(UNDECIDED_BYTES * 1.25), [2]);
});

test.serial('dissect() waits for the rest of a PROXY header only within MAX_PROXY_HEADER_BYTES', async (t) => {
  const addresses = [...addressBytes('203.0.113.24'), ...addressBytes('10.0.0.1'), ...bigEndian(51_544, 2), ...bigEndian(9092, 2)];
  const padding = [4, ...bigEndian(MAX_PROXY_HEADER_BYTES, 2), ...Array(MAX_PROXY_HEADER_BYTES).fill(0)];
  const header = concat(hex('0d0a0d0a000d0a515549540a2111'), bigEndian(addresses.length + padding.length, 2), addresses, padding);
  const namesClient = async (split: number) => {
    const capture = repeatedly(1, (link) => exchange(link.send(0, header.subarray(0, split)).send(0, header.subarray(split)), 1));
    return (await readAll(capture)).exchanges.some(({ proxiedFor }) => proxiedFor === '203.0.113.24:51544');
  };
  t.deepEqual([await namesClient(MAX_PROXY_HEADER_BYTES - 1), await namesClient(MAX_PROXY_HEADER_BYTES)], [true, false]);
});

test.serial('dissect() unpacks no more than MAX_UNPACKED_BYTES of one message, and reports it', async (t) => {
  // Zeros are no records, so the unpacked bytes aren't kept in the result.
  const bytes = MAX_UNPACKED_BATCH_BYTES / 16;
  const packed = Buffer.concat([batch(1, { attributes: 1 }).subarray(0, 61), gzipSync(Buffer.alloc(bytes))]);
  packed.writeInt32BE(packed.length - 12, 8);
  const capture = conversation([produce(0, { 'orders-0': { records: Array(MAX_UNPACKED_BYTES / bytes + 1).fill(packed) } })]);
  const { diagnostics } = await readAll(capture, { apis: ['Produce'], showRecords: true });
  t.true(diagnostics.some(({ message }) => message.includes(`holds more than ${MAX_UNPACKED_BYTES} bytes of records`)));
});

test.serial('traffic() counts a retry as a new batch beyond MAX_RETRIED_BATCHES', async (t) => {
  const records = [batch(1)];
  const refusedInTheEnd = async (others: number) => {
    const capture = conversation([
      produce(0, { 'orders-0': { records, errorCode: NOT_LEADER_OR_FOLLOWER } }),
      produce(1, partitionsOf('other', others, { records, errorCode: NOT_LEADER_OR_FOLLOWER })),
      produce(2, { 'orders-0': { records } }),
    ]);
    return (await traffic(capture)).flatMap((row) => (row.type === 'topic' && row.topic === 'orders' ? [row.recordsRefused] : []));
  };
  // The limit is the size of each of two generations.
  t.deepEqual([await refusedInTheEnd(10), await refusedInTheEnd(2 * MAX_RETRIED_BATCHES)], [[0], [1]]);
});

test.serial('traffic() widens its time buckets beyond MAX_SERIES_POINTS', async (t) => {
  const records = [batch(1)];
  const bytesOverTime = async (others: number) => {
    // A series takes a share of the points once it has four.
    const crowd = range(4).map((at) => produce(at, partitionsOf('other', others, { records, baseOffset: at })));
    // The capture lasts 600 seconds, and nothing is written in its seventh part of twelve.
    const seconds = range(601).filter((at) => (at > 150 && at < 299) || at > 351);
    const rows = await traffic(conversation([...crowd, ...seconds.map((at) => produce(at, { 'orders-0': { records } }))]));
    return rows.flatMap((row) => (row.type === 'topic' && row.topic === 'orders' ? (row.bytesOverTime ?? []) : []));
  };
  const [fine, wide] = [await bytesOverTime(1), await bytesOverTime(MAX_SERIES_POINTS / 64)];
  t.deepEqual([fine[6] === 0, wide[6] === 0], [true, false]);
});

test.serial('lines no longer mark a commit that goes back beyond MAX_REMEMBERED_BYTES', async (t) => {
  const committed = { committedOffset: 1, committedLeaderEpoch: -1, committedMetadata: '' };
  const isMarked = async (bytes: number) => {
    // Each commit takes more than 150 bytes.
    const partitions = range(Math.ceil(bytes / 150)).map((partitionIndex) => ({ partitionIndex, ...committed }));
    const capture = conversation([
      commit(0, 'billing', { 'orders-0': { committedOffset: 9 } }),
      changed(commit(1, 'billing', {}), { topics: [{ name: 'other', partitions }] }),
      commit(2, 'billing', { 'orders-0': { committedOffset: 5 } }),
    ]);
    const { stdout } = await runCli(['--api', 'OffsetCommit', '--format', 'line', fileOf(t, capture)]);
    return stdout.includes('goes back from @9 to @5');
  };
  // Commits have a quarter of the limit.
  t.deepEqual([await isMarked(MAX_REMEMBERED_BYTES / 100), await isMarked(MAX_REMEMBERED_BYTES / 4)], [true, false]);
});

for (const [name, count, topicBytes] of [
  ['MAX_REPORT_EXCHANGES', MAX_REPORT_EXCHANGES + 1, 1],
  ['MAX_REPORT_POOL_BYTES', Math.ceil(MAX_REPORT_POOL_BYTES / LONG_NAME_BYTES), LONG_NAME_BYTES],
] as const) {
  test.serial(`report keeps half of the exchanges beyond ${name}, and says so`, async (t) => {
    const capture = repeatedly(count, (link, id) =>
      link.send(0, describeConfigsRequest(id, String(id).padEnd(topicBytes))).send(1, describeConfigsResponse(id, 'orders')),
    );
    const { html, report } = await pageOf(fileOf(t, capture));
    const leftOut = count - report.exchanges.length;
    t.true(Math.abs(leftOut - count / 2) < 10, `${leftOut} of ${count} are left out`);
    t.true(html.includes(`left out to keep this report small: ${leftOut.toLocaleString('en')} exchanges`));
  });
}

test.serial('report draws the clients beyond MAX_CHART_SERIES together', async (t) => {
  const capture = repeatedly(MAX_CHART_SERIES + 50, (link, id) => exchange(link, id, 'orders', `client-${id}`));
  const { report } = await pageOf(fileOf(t, capture));
  const { series = [], omitted = 0 } = report.charts.find(({ kind }) => kind === 'describes') ?? {};
  t.is(series.length + omitted, MAX_CHART_SERIES + 1);
  t.is(
    series.find(({ subject }) => subject === 'others')?.values.reduce((sum, requests) => (sum ?? 0) + (requests ?? 0)),
    50,
  );
});

test.serial('CSV has one column for all clients beyond MAX_SHEET_COLUMNS', async (t) => {
  const clientColumns = async (clients: number) => {
    const capture = repeatedly(clients, (link, id) => exchange(link, id, 'orders', `client-${id}`));
    const { stdout } = await runCli(['timeline', '--key', 'k', '--format', 'csv', fileOf(t, capture)]);
    return stdout.split(/[,\r\n]/).filter((cell) => /^clients(\.|$)/.test(cell)).length;
  };
  t.deepEqual([await clientColumns(MAX_SHEET_COLUMNS), await clientColumns(MAX_SHEET_COLUMNS + 1)], [MAX_SHEET_COLUMNS, 1]);
});

test.serial('stderr has no more than DIAGNOSTICS_SHOWN_PER_CODE lines for one code', async (t) => {
  const cut = repeatedly(1, exchange).subarray(0, -10);
  const { stderr } = await runCli(range(DIAGNOSTICS_SHOWN_PER_CODE + 5).map(() => fileOf(t, cut)));
  t.is(stderr.match(/: capture-truncated: /g)?.length, DIAGNOSTICS_SHOWN_PER_CODE, stderr);
});

/** The size of each write to stdout. */
async function writeSizes(args: readonly string[]): Promise<number[]> {
  const sizes: number[] = [];
  await withStreams((streams) => execute(args, { ...streams, stdout: ({ length }) => sizes.push(length) }));
  return sizes;
}

test.serial('output is written whenever it has reached OUTPUT_FLUSH_BYTES', async (t) => {
  const sizes = await writeSizes(['--format', 'ndjson', fileOf(t, repeatedly(500, exchange))]);
  t.true(sizes.length > 2);
  t.is(Math.round(Math.max(...sizes) / OUTPUT_FLUSH_BYTES), 1);
});

for (const format of ['ndjson', 'tree']) {
  test.serial(`one exchange is written as ${format} in parts of OUTPUT_SPILL_BYTES`, async (t) => {
    const topics = range((4 * OUTPUT_SPILL_BYTES) / 1024).map(String);
    const capture = repeatedly(1, (link) =>
      link.send(0, describeConfigsRequest(1, topics)).send(1, describeConfigsResponse(1, topics, 1024)),
    );
    const sizes = await writeSizes(['--format', format, fileOf(t, capture)]);
    t.true(sizes.length > 2);
    t.is(Math.round(Math.max(...sizes) / OUTPUT_SPILL_BYTES), 1);
  });
}
