// Compares `--api all` on a terminal with the NDJSON of the same recording.

import { readdirSync } from 'node:fs';
import test from 'ava';
import { sumOf } from '../../src/base/collections.ts';
import { MAX_STEADY_TRAFFIC_BYTES } from '../../src/limits.ts';
import { heartbeat, range } from '../helpers/group-lab.ts';
import { runInProcess } from '../helpers/run-cli.ts';
import { inTurn, screenOf } from './terminal-screen.ts';

const recordings = ['routine', 'share-groups', 'consumers'].flatMap((folder) =>
  readdirSync(`test/data/${folder}`)
    .filter((name) => name.endsWith('.pcap.gz'))
    .map((name) => `test/data/${folder}/${name}`),
);

/** An entry of the list, which stands for `count` of the exchanges from `first` to `last`. */
interface Entry {
  readonly kind: 'shown' | 'routine' | 'merged';
  readonly first: number;
  readonly last: number;
  readonly count: number;
  readonly text: string;
}

const numberOf = (text: string) => Number(text.replaceAll(',', ''));

function entriesOf(screen: string): Entry[] {
  const [list = ''] = screen.split(/^(?:Changes seen|Differences seen|The fields of)/m);
  return list.split(/\n(?=\S)/).flatMap((lines): Entry | [] => {
    const text = lines.replaceAll(/\s+/g, ' ');
    const [, first, last = first, subject = ''] = /^#(\d+)(?: to #(\d+))? (.*)/.exec(text) ?? [];
    if (first === undefined) return [];

    const span = { first: Number(first), last: Number(last), text };
    if (/^\d{4}-/.test(subject)) return { ...span, kind: 'shown', count: 1 };
    if (subject.startsWith('routine'))
      return { ...span, kind: 'routine', count: sumOf(subject.match(/(?<=[:,] )\d[\d,]*(?= [A-Z])/g) ?? [], numberOf) };
    return { ...span, kind: 'merged', count: first === last ? 1 : numberOf(/^[\d,]+/.exec(subject)?.[0] ?? '') };
  });
}

function errorCountOf({ text, count }: Entry): number {
  const [, some] = /including ([\d,]+) error/.exec(text) ?? [];
  return some === undefined ? count : numberOf(some);
}

/** The members of an NDJSON line that the test reads. */
interface Line {
  readonly number: number;
  readonly status: string;
  readonly response: object | null;
}

const hasError = ({ response }: Line) => /rrorCode":(?!0\b)/.test(JSON.stringify(response));

for (const file of recordings) {
  test.serial(`each exchange is shown or counted, and no failure is routine: ${file}`, async (t) => {
    const args = ['-q', '--no-color', '--api', 'all', file];
    const ndjson = (await runInProcess(args)).stdout.toString();
    const lines: Line[] = ndjson
      .split('\n')
      .filter(Boolean)
      .map((line) => JSON.parse(line));
    const entries = entriesOf((await runInProcess(args, { columns: 80, rows: 24 })).stdout.toString());

    t.is(
      sumOf(entries, ({ count }) => count),
      lines.length,
    );

    const shown = new Set(entries.filter(({ kind }) => kind === 'shown').map(({ first }) => first));
    const failures = entries.filter(({ kind, text }) => kind === 'merged' && /an error|including [\d,]+ error|, as in #/.test(text));
    const isVisible = ({ number }: Line) => shown.has(number) || failures.some(({ first, last }) => first <= number && number <= last);
    const hidden = lines.filter((line) => (hasError(line) || line.status !== 'complete') && !isVisible(line));
    t.deepEqual(
      hidden.map(({ number }) => number),
      [],
    );

    // The ranges of entries overlap, so an error could otherwise have been counted as routine.
    const foldedErrors = lines.filter((line) => hasError(line) && !shown.has(line.number));
    t.is(sumOf(failures, errorCountOf), foldedErrors.length);
  });
}

test.serial('beyond MAX_STEADY_TRAFFIC_BYTES a routine exchange is shown once more, and then folded again', async (t) => {
  const memberId = (index: number) => String(index).padEnd(30_000, 'm');
  // A character counts as two bytes.
  const count = Math.ceil(MAX_STEADY_TRAFFIC_BYTES / (2 * 30_000));
  const steady = { client: '10.0.1.8:40000', script: [0.5, 1.5, count, count + 1, count + 2].map((at) => heartbeat(at)) };
  const screen = await screenOf(t, [...inTurn(range(count).map((index) => heartbeat(0, memberId(index)))), steady], ['--api', 'all']);

  t.is(screen.match(/10\.0\.1\.8:40000/g)?.length, 2);
  t.deepEqual(screen.match(/\d+(?= Heartbeat$)/gm), ['1', '2']);
});
