import { writeFileSync } from 'node:fs';
import { join as joinPath } from 'node:path';
import { mock } from 'node:test';
import test from 'ava';
import { Counter } from '../../src/analysis/model/statistics/counter.ts';
import { Gauge } from '../../src/analysis/model/statistics/gauge.ts';
import { ScopeFacts } from '../../src/analysis/queries/shared/scope-facts.ts';
import { sumOf } from '../../src/base/collections.ts';
import { summary } from '../../src/index.ts';
import { RecordReader } from '../../src/pipeline/capture/record-reader.ts';
import { reads } from '../helpers/consumer-lab.ts';
import { changed, connectionOnPort, join, leave, listOffsets, offsetFetch, range } from '../helpers/group-lab.ts';
import { captureOf, describeConfigs } from '../helpers/lab.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile, scratchFolder } from '../helpers/scratch.ts';
import { batch, commit, fetchExchange, produce } from '../helpers/traffic-lab.ts';
import { pageOf } from '../report/incident.ts';

// Needs its own process: its hook restores all mocks.

// These count the calls that would grow with the square of the input.

const COUNT = 200;

test.afterEach.always(() => mock.restoreAll());

/** All members run three times, five minutes apart, and each commits so many of the 10 new records of its partition. */
function batchJob(members: number, recordsRead: number): Uint8Array {
  const stay = (member: number, run: number) => {
    const [at, memberId, place] = [300 * run + member / 1000, `m${member}-${run}`, `orders-${member}`];
    const fetched = fetchExchange(at + 1, { [place]: { fetchOffset: recordsRead * run } }, { [place]: { highWatermark: 10 * run + 10 } });
    const committed = commit(at + 2, 'billing', { [place]: { committedOffset: recordsRead * (run + 1) } });
    const script = [join(at, run + 1, memberId), fetched, changed(committed, { memberId, generationIdOrMemberEpoch: run + 1 })];
    return {
      ...connectionOnPort(`worker-${member}`, 0, script, leave(at + 4, memberId)),
      client: `10.1.0.${member + 1}:${40_000 + 1000 * run + member}`,
    };
  };
  return captureOf(...range(members).flatMap((member) => range(3).map((run) => stay(member, run))));
}

for (const { recordsRead, isUnsettled } of [
  { recordsRead: 10, isUnsettled: false },
  { recordsRead: 1, isUnsettled: true },
]) {
  test.serial(
    `members that rejoin together and read ${recordsRead} of 10 records are judged in one pass over the partitions`,
    async (t) => {
      const lookups = mock.method(Gauge.prototype, 'at');
      const lookupsFor = async (members: number) => {
        lookups.mock.resetCalls();
        const rows = await summary(batchJob(members, recordsRead));
        t.is(
          rows.some((row) => row.type === 'finding' && row.code === 'group-unsettled'),
          isUnsettled,
        );
        return lookups.mock.callCount();
      };
      const few = await lookupsFor(COUNT / 4);
      const many = await lookupsFor(COUNT);
      t.true(many < 5 * few, `${few} lookups, and ${many} for four times as many members`);
    },
  );
}

/** Each group has one member, which begins at the end of the same partition, reads twice and commits. */
function groupsOnOnePartition(count: number): Uint8Array {
  const member = (group: number) => {
    const [at, groupId] = [group / 1000, `group-${group}`];
    const ofGroup = [join(at, 1), offsetFetch(at + 1, -1)].map((scripted) => changed(scripted, { groupId }));
    const fetches = [
      listOffsets(at + 2, { timestamp: -1, offset: 50 }),
      reads(at + 3, { offset: 50, count: 5, highWatermark: 60 }),
      reads(at + 30, { offset: 55, count: 5, highWatermark: 90 }),
    ];
    return connectionOnPort(`app-${group}`, group, ofGroup, fetches, commit(at + 31, groupId, { 'orders-0': { committedOffset: 60 } }));
  };
  return captureOf(...range(count).map(member));
}

/** Runs a task, and adds up the lengths of the arrays on which it calls these methods. */
async function withItemCount<Result>(methods: readonly ('filter' | 'map' | 'flatMap' | 'some')[], task: () => Promise<Result>) {
  const originals = methods.map((name) => [name, Array.prototype[name] as (...given: unknown[]) => unknown] as const);
  let items = 0;
  // `mock.method` refuses arrays, and Array.prototype is one.
  for (const [name, original] of originals) {
    Object.assign(Array.prototype, {
      [name](this: unknown[], ...given: unknown[]) {
        items += this.length;
        return original.apply(this, given);
      },
    });
  }
  try {
    return { result: await task(), items };
  } finally {
    Object.assign(Array.prototype, Object.fromEntries(originals));
  }
}

test.serial('a consumer is related to its group without going through all readers of the partition', async (t) => {
  const itemsFiltered = async (groups: number) => {
    const capture = groupsOnOnePartition(groups);
    const { result: rows, items } = await withItemCount(['filter'], () => summary(capture));
    t.is(rows.filter((row) => row.type === 'finding' && row.code === 'began-at-end').length, groups);
    return items;
  };
  const [few, many] = [await itemsFiltered(COUNT / 4), await itemsFiltered(COUNT)];
  t.true(many < 5 * few, `${few} items, and ${many} for four times as many groups`);
});

/** Each application has a topic and a group of its own, a producer that is refused once, and a consumer. */
function applications(count: number): Uint8Array {
  const clientsOf = (index: number) => {
    const [at, groupId, place] = [index / 1000, `group${index}`, `topic${index}-0`];
    const writes = [29, 0].map((errorCode, turn) => produce(at + turn, { [place]: { records: [batch(1)], errorCode } }));
    const fetched = fetchExchange(at + 2, { [place]: { fetchOffset: 0 } }, { [place]: { highWatermark: 1, records: [batch(1)] } });
    const committed = commit(at + 3, groupId, { [place]: { committedOffset: 1 } });
    return [
      connectionOnPort(`writer${index}`, 2 * index, describeConfigs(at, `topic:topic${index}`, []), writes),
      connectionOnPort(`reader${index}`, 2 * index + 1, changed(join(at, 1), { groupId }), fetched, committed),
    ];
  };
  return captureOf(...range(count).flatMap(clientsOf));
}

test.serial('a report has a page for every subject, and no page searches the whole capture', async (t) => {
  const path = joinPath(scratchFolder(t), 'applications.pcap');
  const itemsSearched = async (count: number) => {
    writeFileSync(path, applications(count));
    const { result, items } = await withItemCount(['filter', 'map', 'flatMap'], () => pageOf(path));
    t.true(result.report.pages.filter(({ content }) => content !== null).length > 4 * count);
    t.true(result.report.pages.every(({ content }) => content !== null));
    return items;
  };
  const [few, many] = [await itemsSearched(COUNT / 4), await itemsSearched(COUNT)];
  t.true(many < 4.2 * few, `${few} items, and ${many} for four times as many subjects`);
});

/** Consumers of one partition, each on a host of its own. */
function consumersOnHosts(count: number, idOf: (host: number) => string): Uint8Array {
  const consumer = (host: number) => ({
    ...connectionOnPort(
      idOf(host),
      host,
      reads(host / 10, { offset: 0, count: 5, highWatermark: 10 }),
      reads(30 + host / 10, { offset: 5, count: 5, highWatermark: 10 }),
    ),
    client: `10.1.0.${host + 1}:${40_000 + host}`,
  });
  return captureOf(...range(count).map(consumer));
}

test.serial('the time series of one client id on many hosts are added up in one pass', async (t) => {
  const path = scratchFile(
    t,
    'hosts.pcap',
    consumersOnHosts(COUNT, () => 'cart'),
  );
  const listed = mock.method(Counter.prototype, 'buckets');
  const { stdout } = await runCli(['describe', '-f', 'table', '--topic', 'orders', path]);
  t.regex(stdout, /cart on 200 hosts .* 2,000 /);
  const buckets = sumOf(listed.mock.calls, ({ result }) => result?.length ?? 0);
  t.true(buckets < 10 * COUNT, `${buckets} buckets`);
});

test.serial("a consumer's page doesn't go through the other consumers of its partition", async (t) => {
  const itemsSearched = async (count: number) => {
    const path = scratchFile(
      t,
      `${count}.pcap`,
      consumersOnHosts(count, (host) => `app${host}`),
    );
    const { result, items } = await withItemCount(['filter', 'map', 'flatMap', 'some'], () => pageOf(path));
    t.true(result.report.pages.filter(({ content }) => content !== null).length > count);
    return items;
  };
  const few = await itemsSearched(COUNT / 4);
  const many = await itemsSearched(COUNT);
  t.true(many < 4.2 * few, `${few} items, and ${many} for four times as many consumers`);
});

test.serial("a producer's slow response is judged without going through the other producers of its topic", async (t) => {
  const producer = (n: number) =>
    connectionOnPort(`app${n}`, n, { ...produce(n / 100, { 'orders-0': { records: [batch(1)], baseOffset: n } }), takes: 8 });
  const itemsSearched = async (count: number) => {
    const prompt = connectionOnPort(
      'admin',
      count,
      range(12).map((at) => describeConfigs(at, 'topic:orders', [])),
    );
    const capture = captureOf(prompt, ...range(count).map(producer));
    const { result: rows, items } = await withItemCount(['some'], () => summary(capture));
    t.true(rows.some((row) => row.type === 'finding' && row.code === 'answers-slow'));
    return items;
  };
  const few = await itemsSearched(COUNT / 4);
  const many = await itemsSearched(COUNT);
  t.true(many < 4.2 * few, `${few} items, and ${many} for four times as many producers`);
});

test.serial('the progress of many overlapping captures is known without asking each of them', async (t) => {
  const asked = mock.getter(RecordReader.prototype, 'inputBytesRead');
  const callsFor = async (count: number) => {
    const folder = scratchFolder(t);
    const captures = range(count).map((host) =>
      captureOf({
        client: `10.1.0.${host + 1}:${40_000 + host}`,
        script: [1, 2].map((at) => describeConfigs(at + host / 1000, 'topic:orders', [])),
      }),
    );
    const paths = captures.map((capture, host) => {
      const path = joinPath(folder, `${host}.pcap`);
      writeFileSync(path, capture);
      return path;
    });
    asked.mock.resetCalls();
    const progress: number[] = [];
    const rows = await summary(paths, { onProgress: ({ inputBytes }) => progress.push(inputBytes) });
    t.is(rows.filter(({ type }) => type === 'path').length, count);
    t.deepEqual(
      progress,
      progress.toSorted((one, other) => one - other),
    );
    t.is(progress.at(-1), Buffer.concat(captures).length);
    return asked.mock.callCount();
  };
  const few = await callsFor(COUNT / 4);
  const many = await callsFor(COUNT);
  t.true(many < 5 * few, `${few} calls, and ${many} for four times as many captures`);
});

test.serial("a report builds a group's tables once, and not for the page of each member", async (t) => {
  const visits = mock.method(ScopeFacts.prototype, 'countTowardsWorkLimit');
  const visitsFor = async (members: number) => {
    visits.mock.resetCalls();
    const connections = range(members).map((member) => {
      const [at, memberId, place] = [member / 1000, `m${member}`, `orders-${member}`];
      const fetched = fetchExchange(at + 1, { [place]: { fetchOffset: 0 } }, { [place]: { highWatermark: 10 } });
      const committed = changed(commit(at + 2, 'billing', { [place]: { committedOffset: 5 } }), { memberId });
      return connectionOnPort(`worker-${member}`, member, [join(at, 1, memberId), fetched, committed]);
    });
    const { code } = await runCli([
      'report',
      scratchFile(t, 'group.pcap', captureOf(...connections)),
      '-o',
      scratchFile(t, 'group.html', ''),
    ]);
    t.is(code, 0);
    return sumOf(visits.mock.calls, ({ arguments: [items] }) => items.length);
  };
  const few = await visitsFor(COUNT / 8);
  const many = await visitsFor(COUNT / 2);
  t.true(many < 5 * few, `${few} items, and ${many} for four times as many members`);
});
