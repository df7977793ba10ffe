// Compares the change rows with the history of `timeline`, in every recording.

import { globSync } from 'node:fs';
import test from 'ava';
import { type ConfigChangeRow, configChanges, type HistoryRow } from '../../src/index.ts';
import { isSameValue } from '../../src/protocol/schema/config-verdicts.ts';
import { runCli } from '../helpers/run-cli.ts';
import { sweep } from '../helpers/sweep.ts';

const isOfSameConfig = (one: ConfigChangeRow, other: HistoryRow) =>
  one.resourceTypeName === other.resourceTypeName && one.resourceName === other.resourceName && one.key === other.key;
const isComparable = (value: string | null): value is string => value !== null && !/^<redacted|^value-/.test(value);

/** A request that a broker forwards is in the capture twice, and either packet may stand for it. */
function rowOfWrite(rows: readonly ConfigChangeRow[], change: HistoryRow): ConfigChangeRow | undefined {
  const [cause] = change.by;
  const candidates = rows.filter((row) => isOfSameConfig(row, change) && row.result !== 'refused');
  const isAtSameTime = ({ time }: ConfigChangeRow) => Math.abs(Date.parse(time ?? '') - Date.parse(change.notBefore ?? '')) < 1000;
  return (
    candidates.find((row) => row.packet === cause?.packet) ??
    candidates.find((row) => row.clientId === cause?.clientId && isAtSameTime(row))
  );
}

function writeFault(rows: readonly ConfigChangeRow[], change: HistoryRow): string | null {
  const [cause] = change.by;
  const isOmitted = cause?.value === null && cause.op !== 'DELETE';
  if (cause === undefined || isOmitted) return null;

  const row = rowOfWrite(rows, change);
  if (row === undefined) return 'has no row';
  if (row.clientId !== cause.clientId || row.principal !== cause.principal) return `has the author ${row.clientId} ${row.principal}`;
  if (row.op !== 'DELETE' && row.value !== cause.value) return `has the value ${row.value}`;

  const { value: oldValue } = change.from;
  const hasOtherOldValue = isComparable(row.oldValue) && isComparable(oldValue) && !isSameValue(change.key, row.oldValue, oldValue);
  return hasOtherOldValue ? `has the old value ${row.oldValue}, not ${oldValue}` : null;
}

/** A topic's change that only responses show must have a row too. */
function unwrittenFault(rows: readonly ConfigChangeRow[], change: HistoryRow): string | null {
  const { by, inherited, evidence, resourceTypeName, from, to } = change;
  const isOnlyDescribed = by.length === 0 && inherited.length === 0 && evidence.join() === 'described';
  const hasNewValue = isComparable(from.value) && isComparable(to.value) && from.value !== to.value;
  if (!isOnlyDescribed || resourceTypeName !== 'TOPIC' || !hasNewValue) return null;
  return rows.some((row) => isOfSameConfig(row, change) && row.value === to.value) ? null : 'has no row of a response';
}

/** The rows lack a change whose response waited behind a gap until later ones were read, and one whose old value only CreateTopics returned. */
const WITH_FEWER_ROWS = /lost-answer-same-id-other-resource|override-written-after-creation/;
const recordings = globSync('{captures,test/data}/**/*.{pcap,pcapng}{,.gz,.zst}').filter((path) => !WITH_FEWER_ROWS.test(path));

for (const path of sweep(recordings.sort())) {
  test.serial(`the change rows of ${path} agree with its timeline`, async (t) => {
    const { stdout } = await runCli(['timeline', '-q', '--rows', 'history', path]);
    const history: HistoryRow[] = stdout.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)));
    const rows = history.length === 0 ? [] : await Array.fromAsync(configChanges(path));
    const faults = history.flatMap((change) => {
      const fault = writeFault(rows, change) ?? unwrittenFault(rows, change);
      return fault === null ? [] : `${change.resourceName} ${change.key} at ${change.notBefore} ${fault}`;
    });
    t.deepEqual(faults, []);
  });
}
