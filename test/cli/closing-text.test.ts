import test from 'ava';
import { ExitCode } from '../../src/cli/exit-code.ts';
import { type ClosingSettings, closingText } from '../../src/cli/run/closing-text.ts';
import { type Conclusion, Outcome, type PassResult, type Subject } from '../../src/cli/run/outcome.ts';
import { NOTE_PREFIX } from '../../src/cli/run/reporter.ts';
import type { SummaryRecord } from '../../src/contract/records.ts';
import type { Unread } from '../../src/contract/unread.ts';
import type { DiagnosticCode } from '../../src/diagnostics.ts';

const cleanRecord = {
  packets: 65,
  bytes: 9000,
  firstTime: null,
  lastTime: null,
  connections: { kafka: 1, tls: 0, other: 0 },
  frames: { requests: 8, responses: 8 },
  exchanges: { complete: 8, partial: 0, unanswered: 0 },
  unread: [],
} as unknown as SummaryRecord;

/** A pass that listed exchanges. Each of its diagnostics has the line `<CODE>`. */
function passWith(codes: DiagnosticCode[], record: Partial<SummaryRecord> = {}): PassResult {
  return {
    diagnostics: new Map(codes.map((code) => [code, `<${code}>\n`])),
    notices: new Map(),
    record: { ...cleanRecord, ...record },
    inputs: { keyLogs: [], keyLogBeside: 'incident/kafka.keys' },
    exitCode: ExitCode.ok,
    printsAtEnd: false,
    showsSummary: false,
    countedApis: ['DescribeConfigs'],
    isAnalysis: false,
  };
}

function passWithLoss(diagnostic: Unread['diagnostic'], reason: Unread['reason'], details: Partial<Unread> = {}) {
  return passWith([diagnostic], { unread: [{ diagnostic, reason, count: 1, bytes: 1448, ...details }] });
}

interface Events {
  readonly passes: PassResult[];
  readonly reported?: Subject[];
  readonly conclusions?: Conclusion[];
  readonly hasPrintedNote?: boolean;
  readonly signalCode?: ExitCode;
}

function outcomeOf({ passes, reported = [], conclusions = [], hasPrintedNote = false, signalCode }: Events) {
  const outcome = new Outcome();
  outcome.passes.push(...passes);
  outcome.markReported(reported);
  for (const conclusion of conclusions) outcome.conclude(conclusion);
  outcome.hasPrintedNote = hasPrintedNote;
  outcome.signalCode = signalCode ?? null;
  return outcome;
}

const clean = passWith([]);
const summary = { ...clean, printsAtEnd: true, showsSummary: true };
const gap = passWithLoss('tcp-gap', 'not-captured');
const oneWay = passWithLoss('responses-not-captured', 'not-captured');
const encrypted = passWithLoss('not-kafka', 'not-decrypted', { tlsReason: 'no-key-log' });
const truncated = { ...passWithLoss('capture-truncated', 'file-damaged'), exitCode: ExitCode.unreadable };
const lagHolds = { condition: 'lag', text: 'Group "billing" falls behind', exitCode: ExitCode.conditionHolds };

const PIPE: ClosingSettings = { ending: 'finished', detail: 'full', terminal: null, isRedacted: false, duplicatesCommand: 'COMMAND' };
const TERMINAL: ClosingSettings = { ...PIPE, detail: 'brief', terminal: { columns: 0 } };

const STATUS = /^8 exchanges in 65 packets$/;
const TOTALS = /^read 65 packets/;
const INCOMPLETE = /^warning: the output may be incomplete/;
const UNDECRYPTED = /TLS connection/;
const KEY_LOG = /add --keylog incident\/kafka\.keys$/;
const FILTER = /^The capture filter may be why/;
const DUPLICATES = /The copies of \d+ exchanges? are left out.*\n {2}COMMAND$/;
const LAG = /^--fail-on lag: Group "billing" falls behind$/;
const GAP = /^<tcp-gap>$/;

/** What happened, and then the notes on a terminal and in a pipe. */
const texts: [string, Events & Partial<ClosingSettings>, RegExp[], RegExp[]][] = [
  ['a clean run ends with its totals', { passes: [clean] }, [STATUS], [TOTALS]],
  ['an analysis has no status line', { passes: [{ ...clean, printsAtEnd: true }] }, [], [TOTALS]],
  ['the tables of summary replace the totals', { passes: [summary] }, [], []],
  ['--verbose gives the totals after summary too', { passes: [summary], detail: 'verbose' }, [TOTALS], [TOTALS]],
  ['an earlier note replaces the status line', { passes: [clean], hasPrintedNote: true }, [], [TOTALS]],
  ['a loss is reported', { passes: [gap] }, [INCOMPLETE], [GAP, TOTALS]],
  ['a loss in the first of two passes is reported', { passes: [gap, clean] }, [INCOMPLETE], [GAP, TOTALS, TOTALS]],
  ['a terminal is not told twice about a loss', { passes: [gap], reported: ['tcp-gap'] }, [STATUS], [GAP, TOTALS]],
  ['an error is printed in full, and once', { passes: [truncated] }, [/<capture-truncated>/], [/<capture-truncated>/, TOTALS]],
  ['a warning that says what to correct is printed in full', { passes: [passWith(['key-log-damaged'])] }, [/^<key/], [/^<key/, TOTALS]],
  [
    'a file that could not be opened has no totals',
    {
      passes: [
        {
          ...passWith([], { packets: 0, unread: [{ reason: 'file-damaged', diagnostic: 'capture-unreadable', count: 1, bytes: 0 }] }),
          exitCode: ExitCode.unreadable,
        },
      ],
    },
    [],
    [],
  ],
  [
    'a warning without a loss joins the status line',
    { passes: [{ ...clean, notices: new Map([['sensitive-value-exposed', 2]]) }] },
    [/packets; warning: a secret was sent in plain text/],
    [/^hidden notices: sensitive-value-exposed 2 /, TOTALS],
  ],
  [
    'warnings explain why no Kafka traffic was found',
    { passes: [passWith(['not-kafka'], { connections: { ...cleanRecord.connections, kafka: 0 } })] },
    [/<not-kafka>/],
    [/<not-kafka>/, TOTALS],
  ],
  ['TLS points to the key log beside the capture', { passes: [encrypted] }, [INCOMPLETE, KEY_LOG], [UNDECRYPTED, /^</, TOTALS, KEY_LOG]],
  [
    'TLS that was explained, with a key log given, gets no advice',
    { passes: [{ ...encrypted, inputs: { ...encrypted.inputs, keyLogs: ['other.keys'] } }], reported: ['not-kafka'] },
    [STATUS],
    [/<not-kafka>/, TOTALS],
  ],
  ['a missing direction points to the capture filter', { passes: [oneWay] }, [INCOMPLETE, FILTER], [/^<responses/, TOTALS, FILTER]],
  ['advice on the filter is given once', { passes: [oneWay], reported: ['capture-filter-advice'] }, [INCOMPLETE], [/^<responses/, TOTALS]],
  [
    'the note on duplicates comes before the totals',
    { passes: [passWith(['exchanges-translated'], { duplicatesSkipped: 3 })] },
    [DUPLICATES, STATUS],
    [DUPLICATES, /<exchanges-translated>/, TOTALS],
  ],
  ['a conclusion comes last', { passes: [clean], conclusions: [lagHolds] }, [LAG], [TOTALS, LAG]],
  ['--quiet keeps errors and conclusions', { passes: [truncated], conclusions: [lagHolds], detail: 'quiet' }, [/^</, LAG], [/^</, LAG]],
  ['a failure keeps only the losses', { passes: [oneWay], conclusions: [lagHolds], ending: 'failed' }, [INCOMPLETE], [/^<responses/]],
  [
    'a closed pipe keeps the conclusion too',
    { passes: [gap], conclusions: [lagHolds], ending: 'stdout-closed' },
    [INCOMPLETE, LAG],
    [GAP, LAG],
  ],
  ['a clean run whose pipe was closed says nothing', { passes: [clean], ending: 'stdout-closed' }, [], []],
];

for (const [title, events, onTerminal, inPipe] of texts) {
  test(`closing text: ${title}`, (t) => {
    const assertNotes = (settings: ClosingSettings, expected: RegExp[]) => {
      const text = closingText(outcomeOf(events), { ...settings, ...events });
      // An indented line continues a note.
      const notes = text.replaceAll(NOTE_PREFIX, '').match(/^\S.*(\n .*)*/gm) ?? [];
      t.is(notes.length, expected.length, text);
      for (const [at, pattern] of expected.entries()) t.regex(notes[at] ?? '', pattern);
    };

    assertNotes(TERMINAL, onTerminal);
    assertNotes(PIPE, inPipe);
  });
}

test('closing text: losses, advice and conditions fit a narrow terminal', (t) => {
  const outcome = outcomeOf({ passes: [oneWay, gap], conclusions: [{ ...lagHolds, text: 'word '.repeat(40) }] });
  t.notRegex(closingText(outcome, { ...TERMINAL, terminal: { columns: 80 } }), /.{81}/);
});

const failsStrict = { ...gap, exitCode: ExitCode.lossy };

const exitCodes: [string, Events, ExitCode][] = [
  ['a note on a condition is no failure', { passes: [clean], conclusions: [{ condition: 'lag', text: 'Not judged' }] }, ExitCode.ok],
  ['a later note does not undo a condition', { passes: [clean], conclusions: [lagHolds, { text: 'Note' }] }, ExitCode.conditionHolds],
  ['any pass can fail --strict', { passes: [clean, failsStrict, clean] }, ExitCode.lossy],
  ['--fail-on takes precedence over --strict', { passes: [failsStrict], conclusions: [lagHolds] }, ExitCode.conditionHolds],
  ['an unreadable capture takes precedence over --fail-on', { passes: [truncated], conclusions: [lagHolds] }, ExitCode.unreadable],
  ['a signal takes precedence over all', { passes: [truncated], signalCode: ExitCode.interrupted }, ExitCode.interrupted],
];

for (const [title, events, expected] of exitCodes) test(`exit code: ${title}`, (t) => t.is(outcomeOf(events).exitCode, expected));
