// What the commands must keep on every short history. These laws need no knowledge of what really happened.

import { writeFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { printed } from './output.ts';
import { captureOfHistory, type History, isRead, type LevelName, textOf, VALUES, type ValueName } from './short-history.ts';

const CHANGE_CODES = ['retention-cut', 'config-changed', 'change-without-effect', 'topic-replaced'];

export interface Change {
  readonly from: ValueName | null;
  readonly to: ValueName | null;
  readonly isWritten: boolean;
  /** The old and the new value are known to differ. */
  readonly isShown: boolean;
  /** What a captured request has written to the default since the previous change. */
  readonly writtenDefault: ValueName | null;
}

/** What the commands say about one history. */
export interface Account {
  readonly changes: readonly Change[];
  /** The values of all rows of `timeline`. */
  readonly listedValues: readonly (ValueName | null)[];
  readonly isDisputed: boolean;
  readonly codes: readonly string[];
  readonly summary: string;
  /** The lists that follow the exchanges in a terminal. */
  readonly closingLists: string;
}

const nameOf = (value: string | null) => (Object.keys(VALUES) as ValueName[]).find((name) => VALUES[name] === value) ?? null;

export async function accountOf(file: string): Promise<Account> {
  const rows = async (...args: string[]) =>
    (await printed([...args, '-f', 'ndjson', file])).split('\n').flatMap((line) => (line ? JSON.parse(line) : []));

  const timeline = await rows('timeline');
  const changes: Change[] = [];
  let writtenDefault: ValueName | null = null;
  for (const row of timeline.filter(({ type, effect }) => type === 'history' && effect !== 'none')) {
    const [from, to, isWritten] = [nameOf(row.from.value), nameOf(row.to.value), row.clientId !== null];
    if (row.resourceName === 'orders') {
      changes.push({ from, to, isWritten, isShown: row.effect === 'changed', writtenDefault });
      writtenDefault = null;
    } else if (isWritten) writtenDefault = to;
  }

  const reportedValues = timeline.map((row) => nameOf(row.type === 'value' ? row.value : row.conflictingRead?.value));

  const [exchanges = ''] = (await printed(['-f', 'table', file])).split(/^The fields of/m);
  return {
    changes,
    listedValues: [...changes.flatMap(({ from, to }) => [from, to]), ...reportedValues],
    isDisputed: timeline.some((row) => row.isDisputed),
    codes: (await rows('summary', '--rows', 'finding')).map(({ code }) => code),
    summary: await printed(['summary', '-f', 'table', file]),
    closingLists: /^(Changes|Differences) seen.*/ms.exec(exchanges)?.[0] ?? '',
  };
}

/** The broken laws of these histories, as an override and as a default. `file` is overwritten with each capture. */
export async function brokenLawsIn(histories: Iterable<History>, file: string, secondsApart = 30): Promise<string[]> {
  const accountAt = (history: History, level: LevelName) => {
    writeFileSync(file, captureOfHistory(history, level, secondsApart));
    return accountOf(file);
  };

  const brokenLaws: string[] = [];
  for (const history of histories) {
    const report = (level: LevelName, laws: Iterable<string>) => {
      for (const law of new Set(laws)) brokenLaws.push(`${level} '${textOf(history)}': ${law}`);
    };

    const ofOverride = await accountAt(history, 'override');
    report('override', lawsBrokenBy(ofOverride, history));

    if (history.some(({ kind }) => kind === 'read without request')) {
      const withRequests = history.map((event) => (isRead(event) ? { ...event, kind: 'read' as const } : event));
      const { changes } = await accountAt(withRequests, 'override');
      if (!isDeepStrictEqual(changes, ofOverride.changes)) report('override', ['a lost request alters the changes']);
    }

    // The creation of a topic sets no default.
    if (history.some(({ kind }) => kind === 'recreation')) continue;

    const ofDefault = await accountAt(history, 'default');
    report('default', lawsBrokenBy(ofDefault, history));

    // Both levels are one value for the whole cluster, which each broker copies from the metadata log.
    if (history.every(isRead) && !isDeepStrictEqual(ofDefault.changes, ofOverride.changes))
      report('default', ['other changes than for an override']);
  }
  return brokenLaws;
}

function* lawsBrokenBy(account: Account, history: History): Generator<string> {
  yield* wrongChanges(account, history);
  yield* wrongFindings(account, history);
  if (mayBeAlteredByServer(history)) return;

  yield* hiddenValues(account, history);
  yield* missedChanges(account, history);
}

/** If the first response for a new topic lacks the requested value, the server may have replaced that value, and nobody changed it. */
function mayBeAlteredByServer(history: History): boolean {
  return history.some((event, index) => {
    const next = history[index + 1];
    return event.kind === 'recreation' && next !== undefined && isRead(next) && next.value !== event.value;
  });
}

function* hiddenValues({ listedValues, closingLists, codes, summary }: Account, history: History): Generator<string> {
  const reported = [...new Set(history.filter(isRead).map(({ value }) => value))];
  if (reported.length < 2) return;

  if (reported.some((name) => !listedValues.includes(name))) yield 'timeline omits a reported value';
  if (reported.some((name) => !closingLists.includes(VALUES[name]))) yield "the terminal's closing lists omit a reported value";

  const reads = history.filter(isRead);
  const isShorterLater = reads.some(({ value }, index) => value === 'B' && reads.slice(0, index).some((other) => other.value === 'A'));
  const isMentioned = codes.includes('retention-cut') || codes.includes('brokers-disagree') || summary.includes(VALUES.B);
  // The retention of a deleted topic no longer matters.
  const endsWithNewTopic = history.at(-1)?.kind === 'recreation';
  if (isShorterLater && !isMentioned && !endsWithNewTopic) yield 'summary is silent about a shorter retention';
}

function* wrongChanges({ changes, isDisputed }: Account, history: History): Generator<string> {
  for (const [index, { from, to, isWritten, writtenDefault }] of changes.entries()) {
    // Where servers differ, two changes may be those of different servers.
    const before = changes[index - 1];
    const hasOtherStart = before?.isShown && before.to && from && from !== before.to && from !== writtenDefault;
    if (!isDisputed && hasOtherStart) yield 'a change does not begin where the last one ended';
    if (isWritten) continue;

    if (!history.some((event) => isRead(event) && event.value === to)) yield 'a change to a value that nobody reported';
    else if (history.findIndex(({ value }) => value === from) > history.findLastIndex(({ value }) => value === to))
      yield 'a change in the wrong direction';
  }
}

/** If a broker goes on to a value that has never been seen, lag can't explain that. */
function* missedChanges({ changes, codes }: Account, history: History): Generator<string> {
  for (const [index, event] of history.entries()) {
    const earlier = history.slice(0, index);
    const hasReportedBefore = earlier.some((other) => isRead(other) && other.broker === event.broker);
    if (!isRead(event) || !hasReportedBefore || earlier.some(({ value }) => value === event.value)) continue;

    if (!changes.some(({ to }) => to === event.value)) yield "a broker's new value is no change";
    const isCut = earlier.every(({ value }) => Number(VALUES[value]) > Number(VALUES[event.value]));
    if (isCut && !codes.includes('retention-cut')) yield "a broker's cut is no retention-cut";
  }
}

function* wrongFindings({ changes, isDisputed, codes }: Account, history: History): Generator<string> {
  if (changes.length > 0 && !codes.some((code) => CHANGE_CODES.includes(code))) yield 'timeline has a change, but summary has none';

  if (!codes.includes('brokers-disagree')) return;
  if (!isDisputed) yield 'brokers disagree in summary, but not in timeline';

  const successiveValues = history.map(({ value }) => value).filter((value, index, values) => value !== values[index - 1]);
  if (new Set(successiveValues).size === successiveValues.length) yield 'brokers disagree, although no value came back';
}
