import test from 'ava';
import { NOTE_PREFIX, Reporter, type ReporterOptions } from '../../src/cli/run/reporter.ts';
import type { Diagnostic } from '../../src/diagnostics.ts';
import { DIAGNOSTICS_SHOWN_PER_CODE } from '../../src/limits.ts';

/** The lines of a run with these diagnostics, whose output is the line `ANSWER`. */
function printed(diagnostics: readonly Diagnostic[], options: Partial<ReporterOptions> = {}): string[] {
  const texts: string[] = [];
  const write = (text: string) => texts.push(text);
  const reporter = new Reporter({ captures: ['capture.pcap', 'b\u001b[31m.pcap'], quiet: false, verbose: false, write, ...options });
  for (const diagnostic of diagnostics) reporter.report(diagnostic);

  const { buffered } = reporter;
  texts.push('ANSWER\n', ...buffered.diagnostics.values(), ...Array.from(buffered.notices, ([code, count]) => `NOTICE ${code} ${count}\n`));
  return texts.join('').replaceAll(NOTE_PREFIX, '').trimEnd().split('\n');
}

const connection = '10.0.0.2:9092 → 10.0.0.1:51234';

const lines: readonly (readonly [string, Diagnostic, string])[] = [
  [
    'position first, then what it is about, in words and numbers',
    {
      code: 'tcp-gap',
      message: '1448 bytes missing',
      capture: 0,
      packet: 1042,
      stream: 3,
      connection,
      side: 'server',
      streamOffset: 88120,
      bytes: 1448,
    },
    'warning: capture.pcap packet 1042: tcp-gap: 1448 bytes missing, 10.0.0.2:9092 → 10.0.0.1:51234, stream offset 88120',
  ],
  [
    'an offset where there is no packet',
    { code: 'capture-truncated', message: 'the file ends inside a record', capture: 0, fileOffset: 24 },
    'error: capture.pcap offset 24: capture-truncated: the file ends inside a record',
  ],
  [
    'a stream without its addresses, a path and a count',
    { code: 'body-malformed', message: 'negative length', stream: 7, path: 'results[0].configs', count: 3 },
    'warning: body-malformed: negative length, 3 times, stream 7, results[0].configs',
  ],
  [
    'nothing raw: file names, messages, line feeds',
    { code: 'not-kafka', message: 'SNI "a\nb\u009b\u202e"', capture: 1, packet: 1 },
    'warning: b\\u001b[31m.pcap packet 1: not-kafka: SNI "a\\u000ab\\u009b\\u202e"',
  ],
];

for (const [title, diagnostic, line] of lines) test(title, (t) => t.deepEqual(printed([diagnostic]), ['ANSWER', line]));

const mixed: readonly Diagnostic[] = [
  { code: 'capture-unreadable', message: 'no such file' },
  { code: 'frames-skipped', message: '21 bytes', unreadReason: 'capture-edge' },
  { code: 'tcp-gap', message: '5 bytes' },
  { code: 'not-kafka', message: 'HTTP' },
  { code: 'tcp-gap', message: '70 bytes' },
  { code: 'not-kafka', message: 'SSH' },
  { code: 'api-versions-fallback', message: 'v5' },
];
const ERROR = 'error: capture-unreadable: no such file';
const GAP = 'warning: tcp-gap: 5 bytes';
const GAPS = `${GAP}; and 1 more (--verbose prints each)`;
const FOREIGN = ['warning: not-kafka: HTTP', 'warning: not-kafka: SSH'];
const END = ['NOTICE api-versions-fallback 1'];

for (const [title, options, expected] of [
  ['repeats are one line below the answer, and edges have none', {}, [ERROR, 'ANSWER', GAPS, ...FOREIGN, ...END]],
  ['quiet prints errors only', { quiet: true }, [ERROR, 'ANSWER']],
  ['what the tables of summary show is not repeated', { showsSummary: true }, [ERROR, 'ANSWER', GAPS]],
  [
    'live, the first of a kind is printed at once',
    { isLive: true },
    [ERROR, GAP, ...FOREIGN, 'ANSWER', 'warning: tcp-gap: 1 more (--verbose prints each)', ...END],
  ],
] as const)
  test(title, (t) => t.deepEqual(printed(mixed, options), [...expected]));

test('verbose prints each diagnostic as it occurs', (t) => {
  const many = Array.from({ length: 30 }, () => mixed).flat();
  t.is(printed(many, { verbose: true }).indexOf('ANSWER'), many.length);
});

for (const extra of [-1, 0, 1])
  test(`${DIAGNOSTICS_SHOWN_PER_CODE + extra} different messages of a code are all printed or counted`, (t) => {
    const length = DIAGNOSTICS_SHOWN_PER_CODE + extra;
    const shown = printed(Array.from({ length }, (_, i) => ({ code: 'not-kafka', message: 'x'.repeat(i) }))).slice(1);
    t.is(shown.length, Math.min(length, DIAGNOSTICS_SHOWN_PER_CODE));
    t.is(shown.at(-1)?.includes('and 1 more'), extra === 1);
  });
