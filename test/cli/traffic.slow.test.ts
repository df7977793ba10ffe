import test from 'ava';
import { Chalk } from 'chalk';
import { type FindingRow, type FlowRow, type SummaryRecord, summary, traffic, type Unread } from '../../src/index.ts';
import { Cells } from '../../src/output/tables/cells.ts';
import { type LivePace, LiveView } from '../../src/output/tables/live-view.ts';
import { RowTimes } from '../../src/output/tables/row-times.ts';
import { TablePrinter } from '../../src/output/tables/table.ts';
import { candidateRows, showAllTraffic, showTraffic } from '../../src/output/tables/traffic-view.ts';
import { createTheme } from '../../src/output/theme.ts';
import { errorCodeOf } from '../helpers/error-codes.ts';
import { captureOf, frame, metadata, type ScriptedExchange, timeAt } from '../helpers/lab.ts';
import { linuxTest } from '../helpers/linux.ts';
import { pcapFile, tcpConversation } from '../helpers/packets.ts';
import { beyondPipeMemory } from '../helpers/packings.ts';
import { runCli, spawnCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { onTerminal } from '../helpers/terminal.ts';
import { batch, commit, fetchExchange, idOf, produce, topicNames } from '../helpers/traffic-lab.ts';

const INCIDENT = 'captures/incident-max-message-bytes.pcap.gz';
const theme = createTheme(new Chalk({ level: 0 }));
const printer = new TablePrinter(80, theme);
const cells = new Cells(theme, new RowTimes('utc', { firstTime: timeAt(0), lastTime: timeAt(9) }), {
  captures: [],
  keyLogs: [],
  isRedacted: false,
});
const records = [batch(5, { offset: 120 })];

test('the tables fit 80 columns, and show the refused records and the pause', async (t) => {
  const text = showTraffic(await traffic(INCIDENT), printer, cells);
  t.regex(text, /billing .*MESSAGE_TOO_LARGE +30\n[\s\S]*invoices .*\n.*from billing +30 +30 .*[▁-█]_{4,}[▁-█]/);
  t.deepEqual(
    text.split('\n').filter((line) => line.length > 80),
    [],
  );
});

test('--redact leaves no name, id or address, in any format', async (t) => {
  const script = [
    produce(1, { 'orders-0': { records }, 'audit-0': { records } }, { version: 13 }),
    topicNames(2, 'orders'),
    commit(3, 'billing', { 'orders-0': { committedOffset: 1 } }),
  ];
  const path = scratchFile(t, 'a.pcap', captureOf({ client: '[2001:db8::4711]:40000', server: '[2001:db8::1]:9092', script }));
  for (const format of ['table', 'ndjson', 'csv', 'markdown']) {
    const { stdout, stderr } = await runCli(['traffic', '--redact', '-f', format, path]);
    t.regex(stdout, /group-[\da-f]{12}/);
    t.notRegex(stdout + stderr, new RegExp(`orders|billing|writer|:4711|:db8|${idOf('orders')}|${idOf('audit')}`));
  }
});

const lines: [ScriptedExchange, string][] = [
  [
    produce(1, { 'orders-0': { records, baseOffset: 120 } }),
    'Produce orders-0: 5 records (146 B, acks=all, not idempotent) → offsets 120-124',
  ],
  [
    produce(1, { 'orders-0': { records, errorCode: errorCodeOf('MESSAGE_TOO_LARGE') } }),
    'Produce orders-0: 5 records (146 B, acks=all, not idempotent) → MESSAGE_TOO_LARGE',
  ],
  [
    produce(1, { 'a-0': { records }, 'b-1': { records, errorCode: errorCodeOf('NOT_LEADER_OR_FOLLOWER') } }),
    'Produce a-0: 5 records, b-1: 5 records (292 B, acks=all, not idempotent) → b-1: NOT_LEADER_OR_FOLLOWER',
  ],
  [
    produce(1, { 'orders-0': { records } }, { acks: 0, version: 13 }),
    `Produce ${idOf('orders')}-0: 5 records (146 B, not idempotent) → acks=0`,
  ],
  [fetchExchange(1, { 'orders-0': { fetchOffset: 120 } }, { 'orders-0': { records } }), 'Fetch orders-0 @120 → 5 records @120-124'],
  [fetchExchange(1, {}, { 'orders-0': { records } }), 'Fetch orders-0 → 5 records @120-124'],
  [fetchExchange(1, { 'a-0': {}, 'a-1': {}, 'a-2': {}, 'a-3': {} }, { 'a-0': {} }), 'Fetch a-[0-3] → no records'],
  [commit(1, 'billing', { 'orders-0': { committedOffset: 125 } }), 'OffsetCommit group billing orders-0 @125 → committed'],
  [metadata(1, [[1, 'kafka', 9092]]), 'Metadata no topics → broker 1 at kafka:9092'],
];

for (const [scripted, line] of lines) {
  test(`-f line: ${line}`, async (t) => {
    const { stdout } = await runCli(['--api', 'all', '-f', 'line', scratchFile(t, 'a.pcap', captureOf({ script: [scripted] }))]);
    t.is(/ v\d+ (.*) (-|\S+ ms)\n/.exec(stdout.replaceAll(/ +/g, ' '))?.[1], line);
  });
}

const byId = (at: number, topic: string) => produce(at, { [`${topic}-0`]: { records } }, { version: 13 });
const lateName = captureOf({ script: [byId(1, 'orders'), byId(2, 'audit'), topicNames(3, 'orders'), byId(4, 'orders')] });
const choose = (resource: string) => ['--api', 'Produce', '-f', 'line', '--resource', resource];

test('a filter by name finds exchanges of a file before the name comes, and counts those without one', async (t) => {
  const { stdout, stderr } = await runCli([...choose('topic:orders'), scratchFile(t, 'a.pcap', lateName)]);
  t.is(stdout.match(/Produce orders-0/g)?.length, 2);
  t.regex(stderr, /could not judge 1 exchange,/);
});

test('a small pipe is read ahead for the name, like a file', async (t) => {
  const { stdout } = await spawnCli([...choose('topic:orders'), '-'], { input: lateName });
  t.is(stdout.match(/Produce orders-0/g)?.length, 2);
});

test('in a large pipe it names the id that would have matched', async (t) => {
  const { stdout, stderr } = await spawnCli([...choose('topic:orders'), '-'], { input: beyondPipeMemory(lateName) });
  t.is(stdout.match(/Produce/g)?.length, 1);
  t.regex(stderr, new RegExp(`could not judge 2 exchanges.*topic:${idOf('orders')}`));
});

test('a filter takes an id, which is explained once', async (t) => {
  const { stdout, stderr } = await runCli([...choose(`topic:${idOf('audit')}`), scratchFile(t, 'a.pcap', lateName)]);
  t.is(stdout.match(/Produce/g)?.length, 1);
  t.is(stderr.match(/shown by its id/g)?.length, 1);
});

test('the page does not call a producer unseen that the filter left out', async (t) => {
  const reads = fetchExchange(2, { 'orders-0': { fetchOffset: 120 } }, { 'orders-0': { records } });
  const input = captureOf({ script: [produce(1, { 'orders-0': { records } })] }, { client: '10.0.0.8:40000', script: [reads] });
  const { stdout } = await spawnCli(['report', '--client', '10.0.0.8', '-'], { input });
  const topics = /<section id="topics">.*?<\/section>/s.exec(stdout)?.[0].replace(/<[^>]*>/g, ' ') ?? '';
  t.log(topics);
  t.regex(topics, /orders .*fetched 5 records/);
  t.notRegex(topics, /no (writ|record)|none seen/);
});

test('a terminal shows the largest of 6,000 flows and the one that fails, and counts the others', async (t) => {
  const rows = await traffic(lateName);
  const flow = rows.find((row) => row.type === 'flow') as FlowRow;
  const flows = Array.from({ length: 6000 }, (_, index) => ({
    ...flow,
    clientId: `app-${index}`,
    errors: index === 5999 ? { INVALID_RECORD: 1 } : {},
  }));
  const leftOut = {};
  const kept = [...candidateRows([...rows.slice(0, 1), ...flows], leftOut)];
  t.regex(
    showTraffic(kept, printer, cells, leftOut),
    /Errors.*\n.*\n.*app-5999 .*INVALID_RECORD +1\n[\s\S]*app-3 .*\n.*app-5999 .*\n.*from at least 4,996 more producers .*\n +and 5,995 more/,
  );
});

test('a long table comes in parts, with every row, and each topic in one part', async (t) => {
  const flow = (await traffic(lateName)).find((row) => row.type === 'flow') as FlowRow;
  const flows = Array.from({ length: 1200 }, (_, index) => ({ ...flow, clientId: `app-${index}`, topic: `t${Math.floor(index / 3)}` }));
  const [, ...parts] = showAllTraffic(flows, new TablePrinter(null, theme), cells);
  t.deepEqual(
    parts.map((part) => part.match(/ app-/g)?.length),
    [1002, 198],
  );
});

test('the live view shows recent rates, also across the naming of an id, and fits its screen', async (t) => {
  const flow = (await traffic(lateName)).find((row) => row.type === 'flow') as FlowRow;
  const recentFindings = (await summary(INCIDENT)).filter((row) => row.type === 'finding');
  const idle = Array.from({ length: 40 }, (_, index) => ({ ...flow, clientId: `idle-${index}` }));
  const view = new LiveView();
  let screen: string[] = [];
  for (let second = 1; second <= 20; second++) {
    const total = second <= 15 ? 1000 * second : 15_000 + 100 * (second - 15);
    const busy = { ...flow, topic: second < 19 ? idOf('orders') : 'orders', records: total, bytes: 10 * total };
    const record = { packets: 1, firstTime: timeAt(0), lastTime: timeAt(second), unread: [] as readonly Unread[] } as SummaryRecord;
    screen = view.lines({ flows: [...idle, busy], groups: [], recentFindings }, record, printer, cells, 23);
  }
  t.regex(screen.join('\n'), /newest findings[\s\S]*of 41\n.*\n +writer → orders +100 +1\.0 kB +█{7}▁{5} +15,500\n/);
  t.is(screen.length, 23);
});

test('the live view keeps a problem above its newer symptoms', (t) => {
  const finding = (id: string, severity: string, causedBy: string | null) => ({ id, text: id, severity, causedBy, firstTime: timeAt(0) });
  const symptoms = Array.from({ length: 20 }, (_, index) => finding(`symptom-${index}`, 'notice', 'outage'));
  const recentFindings = [finding('change', 'notice', null), ...symptoms, finding('outage', 'problem', null)] as FindingRow[];
  const record = { packets: 1, unread: [] as readonly Unread[] } as SummaryRecord;
  const screen = new LiveView().lines({ flows: [], groups: [], recentFindings }, record, printer, cells, 23);
  t.regex(screen.join('\n'), /of 22\n.*✖ +outage\n(.*└ +symptom-\d\n)+.*• +change$/);
});

test('the live view says below its heading how far it is behind, what to do, and when it is redrawn rarely', (t) => {
  const record = { packets: 0, unread: [] as readonly Unread[] } as SummaryRecord;
  const notes = (changes: Partial<LivePace>) => {
    const pace = { behindMillis: null, intervalMillis: 500, isPiped: false, ...changes };
    return new LiveView().lines({ flows: [], groups: [], recentFindings: [], pace }, record, printer, cells, 23).slice(1);
  };
  t.deepEqual(notes({}), []);
  t.deepEqual(notes({ behindMillis: 12_900 }), [
    'This screen is at least 12 s behind: packets arrive faster than they are read.',
    'Capture fewer packets with --filter, or capture to a file and read that.',
  ]);
  t.deepEqual(notes({ behindMillis: 750_000, isPiped: true }), [
    'This screen is at least 12 min behind: packets arrive faster than they are read.',
    'Narrow the capture filter, or capture to a file and read that.',
  ]);
  t.deepEqual(notes({ intervalMillis: 8200 }), ['Redrawn about every 8 s, to leave time for reading packets.']);
});

linuxTest('a live pipe is drawn on the alternate screen, and the totals follow when it ends', async (t) => {
  const path = scratchFile(t, 'a.pcap', lateName);
  const seen = scratchFile(t, 'seen.txt', '');
  // The writer keeps the pipe open until the flow is on the screen.
  const writer = `cat ${path}; for i in $(seq 600); do grep -q "order[s]" ${seen} && break; sleep 0.1; done`;
  const command = `script -qfec '(${writer}) | kafka_dissect traffic --client-id writer' ${seen}`;
  const sent = await onTerminal(command, { NO_COLOR: '1' }, 80);
  const [live = '', totals = ''] = sent.split('\x1b[?1049l');
  t.regex(live, /\[\?1049h[\s\S]*Filter: --client-id writer[\s\S]*writer → orders/);
  t.regex(totals, /from writer +10 /);
});

test('the tables say where lost or cut packets may make counts too low', async (t) => {
  const { request } = produce(0, { 'orders-0': { records } }, { acks: 0 });
  const bytes = frame(0, 9, 'request', { correlationId: 1, clientId: 'writer' }, request);
  const packets = tcpConversation({ messages: Array(3).fill({ from: 'client', bytes }) });
  for (const [capture, warning] of [
    [pcapFile(packets), ''],
    [
      pcapFile(packets.toSpliced(4, 1)),
      'Counts may be too low. Missed by the capture or dropped by the network: 1 gap where TCP data was never captured (192 B).',
    ],
    [
      pcapFile(packets, { snaplen: 200 }),
      'Counts may be too low. Incomplete capture (use tcpdump -s 0): packets cut by the snapshot length (138 B).',
    ],
  ] as const) {
    const { stdout } = await runCli(['traffic', '-f', 'table', scratchFile(t, 'lossy.pcap', capture)]);
    t.is(stdout.split('\n')[1], warning);
  }
});

test('a topic that was only read is listed after those that were written', async (t) => {
  const script = [produce(1, { 'orders-0': { records } }), fetchExchange(2, { 'audit-0': {} }, { 'audit-0': { records: [batch(50)] } })];
  const rows = await traffic(scratchFile(t, 'a.pcap', captureOf({ script })));
  const topics = rows.filter((row) => row.type === 'topic');
  t.is(topics[0]?.topic, 'audit');
  t.regex(showTraffic(rows, printer, cells), /\n {2}orders .*\n {2}audit\n.*\n {2}orders-0 .*\n {2}audit-0 /s);
});
