import test from 'ava';
import { MAX_WATCHED_CONNECTIONS } from '../../../src/limits.ts';
import { TcpAnalyzer } from '../../../src/pipeline/tcp/analyzer/tcp-analyzer.ts';
import { run } from '../../helpers/segment-table.ts';

function analyzerOf(rows: readonly string[]): TcpAnalyzer {
  const analyzer = new TcpAnalyzer();
  run(rows, { analyzer });
  return analyzer;
}

test('beyond MAX_WATCHED_CONNECTIONS, early and late failures are kept, and the drop is reported', (t) => {
  const rows = Array.from({ length: MAX_WATCHED_CONNECTIONS + 1 }, (_, i) => {
    const isRefused = i === 0 || i === MAX_WATCHED_CONNECTIONS;
    return (isRefused ? ['> 0 SYN', '< 0 RST ack=1'] : ['> 0 SYN', '< 0 SYN ack=1', '< 1 abc ack=1', '> 1 RST']).map(
      (row) => `${row} port=${10_000 + i}`,
    );
  }).flat();
  const analyzer = analyzerOf(rows);
  const facts = analyzer.facts().toArray();
  t.is(facts.length + analyzer.dropped, MAX_WATCHED_CONNECTIONS + 1);
  t.deepEqual([facts[0]?.answer, facts.at(-1)?.answer], ['refused', 'refused']);
  const reported: unknown[] = [];
  analyzer.report({ report: ({ code, count }) => reported.push([code, count]) });
  t.deepEqual(reported, [['answer-limited', MAX_WATCHED_CONNECTIONS / 4]]);
});

test('connections that are open at once are all watched', (t) => {
  const rows = Array.from({ length: MAX_WATCHED_CONNECTIONS + 100 }, (_, i) => `< ${i} abc port=${10_000 + i}`);
  t.is(analyzerOf(rows).facts().toArray().length, rows.length);
});

test('a connection that is captured before and after NAT is reported once', (t) => {
  const rows = ['> 0 SYN', '> 0 SYN host=3', '< 0 RST ack=1 host=3', '< 0 RST ack=1', '> 0 SYN host=3 isn=70000'];
  const analyzer = analyzerOf(rows);
  t.deepEqual(
    analyzer
      .facts()
      .map(({ server, answer }) => [server, answer])
      .toArray(),
    [
      ['0.0.0.2:9092', 'refused'],
      ['0.0.0.3:9092', null],
    ],
  );
});

const running: readonly (readonly [title: string, rows: readonly string[], told: object])[] = [
  [
    'the server is heard first',
    ['< 1 abc', '> 1 de', '< 4 FIN'],
    { clientBytes: 2, serverBytes: 3, answer: 'accepted', endedBy: 'server' },
  ],
  ['the server is gone', ['> 1 abc', '> 1 abc t=2', '> 1 abc t=5', '> 4 FIN t=9'], { answer: null, endedBy: 'client' }],
  ['the server only resets it', ['< 1 RST'], { answer: 'accepted', endedBy: 'server' }],
];

for (const [title, rows, told] of running) {
  test(`a connection that was there before the capture: ${title}`, (t) => {
    const analyzer = analyzerOf(rows);
    const [facts] = analyzer.facts();
    t.like(facts, { synCount: 0, clientFirstBytes: new Uint8Array(0), serverFirstBytes: new Uint8Array(0), ...told });
  });
}
