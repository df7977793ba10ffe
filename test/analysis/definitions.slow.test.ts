import test from 'ava';
import * as say from '../../src/analysis/names/say.ts';
import type { ExchangeRecord } from '../../src/contract/records.ts';
import { summary, trace } from '../../src/index.ts';
import { messageText } from '../../src/wording/message.ts';
import { connectionFrom, ordersMetadata, unanswered } from '../helpers/cluster-lab.ts';
import { everySecond, reads, writes } from '../helpers/consumer-lab.ts';
import { changed, join, range } from '../helpers/group-lab.ts';
import { captureOf, type ScriptedExchange, timeAt } from '../helpers/lab.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { captureFrom, segmentsIn } from '../property/rewritten.ts';
import { pageOf, tableOf, textOf } from './queries/describe/page.ts';
import { scenes as rebalanceScenes } from './rules/groups/rebalance-slow.scenes.ts';
import { inputOf } from './rules/scene.ts';

// The quantities in the table of definitions of docs/output.md.

async function exchanges(...words: string[]): Promise<ExchangeRecord[]> {
  const { stdout } = await runCli(['-q', '--api', 'all', ...words]);
  return stdout.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)));
}

const findingsOf = async (capture: Parameters<typeof summary>[0]) => (await summary(capture)).filter((row) => row.type === 'finding');
const poll = (at: number, takes: number) => ({
  ...changed(reads(at, { offset: 0, count: 0, highWatermark: 0 }), { maxWaitMs: 2000 }),
  takes,
});
const open = (id: string, ...script: ScriptedExchange[]) => connectionFrom(id, script, { closedBy: null });

test.serial('the delay leaves out the wait that a request allowed, and --slower-than does not', async (t) => {
  const script = [poll(1, 1.5), poll(10, 3), { ...writes(20, 0), takes: 1.5 }, { ...join(30, 1), takes: 9 }];
  const file = scratchFile(t, 'a.pcap', captureOf(open('shop', ...script)));
  const delays = async (...words: string[]) => (await exchanges(...words, file)).map(({ delayMs }) => delayMs && Math.round(delayMs));
  t.deepEqual(await delays('--slower-than', '1s'), [0, 1000, 1500, null]);
  t.deepEqual(await delays('--delayed-by', '1.2s'), [1500]);
});

const frozenFor = (seconds: number, ...before: ScriptedExchange[]) => [
  open('shop', ordersMetadata(0), ...before, unanswered(writes(1, 10))),
  open('other', ordersMetadata(2), ordersMetadata(1 + seconds)),
];

test.serial('the wait for a response continues in the next rotated file', async (t) => {
  const segments = await segmentsIn(frozenFor(20));
  const files = [segments.slice(0, -2), segments.slice(-2)].map((part, at) => scratchFile(t, `${at}.pcap`, captureFrom(part)));
  t.deepEqual(
    (await exchanges('--status', 'overdue', ...files)).map(({ overdueMs = 0 }) => Math.round(overdueMs / 1000)),
    [20],
  );
});

for (const [about, connections, overdue] of [
  ['after 3 s', frozenFor(3), 0],
  ['after 20 s', frozenFor(20), 1],
  ['after 20 s of which a quota took 18', frozenFor(20, changed(writes(0.9, 0), {}, { throttleTimeMs: 18_000 })), 0],
] as const) {
  test.serial(`exchanges, summary and trace agree on whether a response is overdue ${about}`, async (t) => {
    const file = scratchFile(t, 'a.pcap', captureOf(...connections));
    const produce = (await summary(file)).find((row) => row.type === 'api' && row.apiName === 'Produce');
    t.like(produce, { unanswered: overdue });
    t.is((await exchanges('--status', 'overdue', file)).length, overdue);
    t.is((await trace(file)).filter(({ kind }) => kind === 'error').length, overdue);
  });
}

test.serial('a producer that sends its records at once has no backlog, however slow the responses get', async (t) => {
  const script = everySecond(20, (n) => ({ ...writes(n, 10 * n, { timestamp: Date.parse(timeAt(n)) }), takes: n / 2 }));
  const codes = (await findingsOf(captureOf(open('shop', ...script)))).map(({ code }) => code);
  t.false(codes.includes('producer-backlog'));
});

test.serial("a broker's page has the follower's delay that the finding has", async (t) => {
  const file = 'test/data/findings/one-follower-holds-the-acks.pcap.gz';
  const finding = (await findingsOf(file)).find(({ code }) => code === 'follower-slow');
  const row = tableOf(await pageOf(['--resource', 'broker:3'], file, 200), 'Replication').find((each) => each['follower'] === 'broker 3');
  t.true(finding?.text.includes(`took ${row?.['delay']} (median)`), row?.['delay']);
});

test.serial('a page does not call all members present if a finding says that one was gone', async (t) => {
  for (const [at, { trigger }] of rebalanceScenes.entries()) {
    const [input] = inputOf(trigger);
    if (!(input instanceof Uint8Array)) continue;
    const finding = (await findingsOf(input)).find(({ title }) => title?.includes('was gone'));
    if (finding === undefined) continue;
    const page = await pageOf(['--group', finding.resourceName ?? ''], scratchFile(t, `${at}.pcap`, input), 200);
    t.regex(textOf(page, 'Members'), /gone, last seen at|disconnected at/);
  }
});

test('a list of clients counts the rest in clients, and not in names', (t) => {
  const clients = ['a', 'b', 'c', 'd', 'e'].flatMap((id) => range(4).map((n) => ({ id, host: `10.0.0.${n}` })));
  t.is(messageText(say.clients(clients)), 'clients "a", "b", "c" and 8 more clients');
});
