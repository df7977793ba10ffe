import test from 'ava';
import { summary } from '../../src/index.ts';
import { connectionFrom, ordersMetadata, unanswered } from '../helpers/cluster-lab.ts';
import { reads, writes } from '../helpers/consumer-lab.ts';
import { changed, join } from '../helpers/group-lab.ts';
import { type ScriptedConnection, type ScriptedExchange, timeAt } from '../helpers/lab.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { captureFrom, segmentsIn } from '../property/rewritten.ts';
import { pageOf, tableOf } from './queries/describe/page.ts';

// All screens agree on what became of a request.

interface Case {
  readonly about: string;
  /** Sent in second 1, and never answered. */
  readonly request: ScriptedExchange;
  /** Sent just before it on the same connection, and never answered either. */
  readonly ahead?: ScriptedExchange;
  readonly connection?: Partial<ScriptedConnection>;
  readonly endsAt?: number;
  readonly hasOnlyRequests?: true;
  /** In `-f line` and `trace`. */
  readonly says: string;
  /** In the totals of the main command. */
  readonly total: string;
  /** The column of the page's table of requests that counts it, and that of its table of writes. */
  readonly columns: readonly [requests?: keyof typeof MEMBERS, writes?: string];
}

/** The member of the `api` row for each column. */
const MEMBERS = { 'no response': 'unanswered', 'in flight': 'inFlight', 'response not found': 'notCaptured' } as const;
const TIMED_OUT = 'timed out or unanswered';
const WRITE_COLUMNS = [TIMED_OUT, 'in flight', 'response not found'];

const write = writes(1, 0);
const poll = (maxWaitMs: number) => changed(reads(1, { offset: 0, count: 0, highWatermark: 0 }), { maxWaitMs });
const inFlight = { says: 'in flight when the capture ended', total: '0 unanswered, 1 in flight at the end' };
const overdue = { endsAt: 41, says: 'no response for 40 s: capture ended', total: '1 unanswered' };

const cases: Case[] = [
  { about: 'a Produce just before the end', request: write, ...inFlight, columns: ['in flight', 'in flight'] },
  { about: 'a Fetch just before the end', request: poll(500), ...inFlight, columns: ['in flight'] },
  { about: 'a Fetch within its long wait', request: poll(60_000), endsAt: 41, ...inFlight, columns: ['in flight'] },
  { about: 'a JoinGroup during a long rebalance', request: join(1, 1), endsAt: 41, ...inFlight, columns: ['in flight'] },
  { about: 'a Produce to a frozen broker', request: write, ...overdue, columns: ['no response', TIMED_OUT] },
  { about: 'a Fetch from a frozen broker', request: poll(500), ...overdue, columns: ['no response'] },
  {
    about: 'a Produce behind a long poll',
    request: write,
    ahead: poll(60_000),
    endsAt: 41,
    says: inFlight.says,
    total: '0 unanswered, 2 in flight at the end',
    columns: ['in flight', 'in flight'],
  },
  {
    about: 'a Produce behind a short poll to a frozen broker',
    request: write,
    ahead: poll(500),
    ...overdue,
    total: '2 unanswered',
    columns: ['no response', TIMED_OUT],
  },
  { about: 'a Produce 3 s before the end', request: write, endsAt: 4, ...inFlight, columns: ['in flight', 'in flight'] },
  {
    about: 'a Produce whose connection the broker closes',
    request: write,
    connection: { closedBy: 'server' },
    says: 'no response: connection closed',
    total: '1 unanswered',
    columns: ['no response', TIMED_OUT],
  },
  {
    about: 'a Produce with acks=0',
    request: changed(write, { acks: 0 }),
    says: 'acks=0',
    total: '0 unanswered, 1 with acks=0',
    columns: [],
  },
  {
    about: 'a Produce in a capture of only the requests',
    request: write,
    connection: { closedBy: 'client', closedAt: 40 },
    hasOnlyRequests: true,
    says: 'response not captured: no packets from the server',
    total: '0 unanswered, 3 with the response not found',
    columns: ['response not found', 'response not found'],
  },
];

for (const { about, request, ahead, connection, endsAt = 1.2, hasOnlyRequests, says, total, columns } of cases) {
  test.serial(`every screen says what became of ${about}`, async (t) => {
    const segments = await segmentsIn([
      connectionFrom('shop', [ordersMetadata(0), ...(ahead ? [unanswered(ahead)] : []), unanswered(request)], {
        closedBy: null,
        ...connection,
      }),
      connectionFrom('other', [ordersMetadata(endsAt)], { closedBy: null }),
    ]);
    const file = scratchFile(t, 'a.pcap', captureFrom(segments.filter(({ sourcePort }) => !hasOnlyRequests || sourcePort !== 9092)));
    const lines = await runCli(['-f', 'line', '--api', 'all', file]);
    const steps = await runCli(['trace', '-f', 'ndjson', file]);
    for (const { stdout } of [lines, steps]) {
      t.true(stdout.includes(says), stdout);
      t.is(stdout.includes('no response'), says.includes('no response'), stdout);
    }
    const overdueOnes = await runCli(['-f', 'line', '--api', 'all', '--status', 'overdue', file]);
    t.is(overdueOnes.stdout.includes(says), says === overdue.says, overdueOnes.stdout);
    const early = await runCli(['-f', 'line', '--api', 'all', '--until', timeAt(1.1), file]);
    t.true(early.stdout.includes(says), early.stdout);
    t.true(lines.stderr.includes(`0 partial, ${total}\n`), lines.stderr);

    const { stdout } = await runCli(['summary', '--rows', 'api', '-f', 'ndjson', file]);
    const rows = stdout.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)));
    const row = rows.find(({ apiKey }) => apiKey === request.api);
    const page = await pageOf(['--client-id', 'shop'], file, 200);
    const requests = tableOf(page, 'Requests').find((each) => each['API']?.startsWith(row.apiName));
    for (const [heading, member] of Object.entries(MEMBERS)) {
      const count = Number(heading === columns[0]);
      t.deepEqual([row[member], Number(requests?.[heading]) || 0], [count, count], heading);
    }
    const [written] = tableOf(page, 'Writes');
    for (const heading of WRITE_COLUMNS) t.is(written?.[heading], heading === columns[1] ? '10' : undefined, heading);
  });
}

for (const [side, port] of [
  ['requests', 'destinationPort'],
  ['responses', 'sourcePort'],
] as const) {
  test(`the first finding says that a capture has only the ${side}`, async (t) => {
    const segments = await segmentsIn('test/data/cluster/healthy-steady.pcap.gz');
    const rows = await summary(captureFrom(segments.filter((segment) => segment[port] === 9092)));
    t.like(
      rows.find(({ type }) => type === 'finding'),
      { severity: 'problem', title: `The capture is incomplete: it has only the ${side}` },
    );
  });
}

test('a request behind a long poll that is not decoded is not overdue', async (t) => {
  const script = [ordersMetadata(0), unanswered(poll(60_000)), unanswered(write)];
  const segments = await segmentsIn([connectionFrom('shop', script, { closedBy: null }), connectionFrom('other', [ordersMetadata(41)])]);
  const { stdout } = await runCli(['-f', 'line', '--api', 'Produce', scratchFile(t, 'a.pcap', captureFrom(segments))]);
  t.true(stdout.includes(inFlight.says), stdout);
});

const afterPause = (clientId: string, exchange = ordersMetadata(41)) =>
  connectionFrom(clientId, [exchange], { handshake: false, closedBy: null });

const pauses: [about: string, later: ScriptedConnection[], isOverdue: boolean, ownLater?: ScriptedExchange][] = [
  ['two connections appear without a handshake', [afterPause('a'), afterPause('b')], false],
  ['only one connection appears without a handshake', [afterPause('a')], true],
  ['the broker never responds again', ['a', 'b'].map((id) => afterPause(id, unanswered(ordersMetadata(41)))), true],
  ['its own connection continues without a gap', [afterPause('a'), afterPause('b')], true, unanswered(ordersMetadata(41))],
];

for (const [about, later, isOverdue, ownLater] of pauses) {
  test.serial(`a request before a pause of the whole capture is ${isOverdue ? '' : 'not '}overdue if ${about}`, async (t) => {
    const script = [ordersMetadata(0), unanswered(write), ...(ownLater ? [ownLater] : [])];
    const file = scratchFile(t, 'a.pcap', captureFrom(await segmentsIn([connectionFrom('shop', script, { closedBy: null }), ...later])));
    const [written] = tableOf(await pageOf(['--client-id', 'shop'], file, 200), 'Writes');
    t.is(written?.[isOverdue ? TIMED_OUT : 'in flight'], '10');
  });
}
