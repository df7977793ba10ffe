// Every view of a capture must agree with its decoded responses, and with `timeline`.

import { readFileSync, writeFileSync } from 'node:fs';
import type { ConfigRecord } from '../../../src/contract/config-row.ts';
import type { FindingRow, HistoryRow } from '../../../src/contract/rows.ts';
import type { StepRow } from '../../../src/contract/step-row.ts';
import { printed } from './output.ts';
import { captureOfHistory, type History, textOf } from './short-history.ts';

type Row = ConfigRecord | FindingRow | HistoryRow | StepRow;

const hasNumber = (text: string, value: string | null) => new RegExp(`(?<!\\d)${value}(?!\\d)`).test(text);
const clockOf = (time: string | null) => time?.slice('2026-11-29T'.length, '2026-11-29T18:13:47'.length);

async function rowsOf<Type extends Row['type']>(type: Type, ...args: string[]): Promise<Extract<Row, { type: Type }>[]> {
  const lines = (await printed([...args, '-f', 'ndjson'])).split('\n').filter(Boolean);
  return lines.map((line) => JSON.parse(line)).filter((row) => row.type === type);
}

/** The broken laws of these histories, as an override and as a default. `file` is overwritten with each capture. */
export async function brokenViewLawsIn(histories: Iterable<History>, file: string): Promise<string[]> {
  const brokenLaws = new Set<string>();
  for (const history of histories) {
    for (const level of ['override', 'default'] as const) {
      writeFileSync(file, captureOfHistory(history, level));
      for (const laws of [lawsBrokenByTrace(file), misdatedChanges(file)]) {
        for await (const law of laws) brokenLaws.add(`${level} '${textOf(history)}': ${law}`);
      }
    }
  }
  return [...brokenLaws];
}

async function* lawsBrokenByTrace(file: string): AsyncGenerator<string> {
  const responses = await rowsOf('config', '--rows', 'config', '--status', 'complete', file);
  const steps = (await rowsOf('step', 'trace', file)).filter(({ apiName }) => apiName === 'DescribeConfigs');
  const table = await printed(['trace', '-f', 'table', file]);

  for (const { time, server, value } of responses) {
    const broker = server.replace(/.*\.(\d+):\d+$/, '$1');
    const spansResponse = ({ firstTime, lastTime }: StepRow) => `${firstTime}` <= `${time}` && `${time}` <= `${lastTime}`;
    const own = steps.filter((step) => step.brokers.includes(broker) && spansResponse(step));

    if (!own.some(({ text }) => hasNumber(text, value))) yield 'no step of trace has a response with its value';
    if (!hasNumber(table, value)) yield 'the table of trace omits a value';
  }
}

/** The time at which a change was first seen is not the time at which it was made. */
async function* misdatedChanges(file: string): AsyncGenerator<string> {
  const uncaptured = (await rowsOf('history', 'timeline', file)).filter(
    ({ effect, by, inherited, isOfNewTopic }) => effect === 'changed' && by.length + inherited.length === 0 && !isOfNewTopic,
  );
  if (uncaptured.length === 0) return;

  const page = await printed(['describe', 'topic', 'orders', '-f', 'table', file]);
  await printed(['report', '-o', `${file}.html`, file]);
  const reportedChanges = /<section id="changes">.*?<\/table>/s.exec(readFileSync(`${file}.html`, 'utf8'))?.[0] ?? '';

  // A changed default has a row of its own, and one for the topic. A page has one line for equal changes, with the time of the first.
  const ofTopic = uncaptured.filter(({ resourceName }) => resourceName === 'orders');
  const ofLevels = uncaptured.filter(
    (change) => change === (uncaptured.find((other) => other.resourceName === '' && other.notAfter === change.notAfter) ?? change),
  );
  const firstOfEqual = ofTopic.filter(
    (change) => change === ofTopic.find(({ from, to }) => from.value === change.from.value && to.value === change.to.value),
  );
  const isDatedIn =
    (text: string) =>
    ({ notBefore }: HistoryRow) =>
      text.includes(`between ${clockOf(notBefore)}`);

  if (!firstOfEqual.every(isDatedIn(page))) yield 'describe gives an uncaptured change a time';
  if (!ofLevels.every(isDatedIn(reportedChanges))) yield 'the report gives an uncaptured change a time';

  const summary = await printed(['summary', '--full', '-f', 'table', file]);
  for (const finding of await rowsOf('finding', 'summary', file)) {
    const change = ofLevels.find(({ notAfter }) => notAfter === finding.firstTime);
    if (change === undefined || !['retention-cut', 'config-changed'].includes(finding.code)) continue;

    if (finding.notBefore !== change.notBefore) yield 'a finding lacks the earliest time of its change';
    if (!summary.includes(`between ${clockOf(change.notBefore)} and ${clockOf(change.notAfter)}`))
      yield 'summary gives an uncaptured change a time';
  }
}
