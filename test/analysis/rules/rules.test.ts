import { readdirSync } from 'node:fs';
import { sep } from 'node:path';
import test from 'ava';
import { fold } from '../../../src/analysis/findings/fold.ts';
import { findingsIn as foundIn } from '../../../src/analysis/queries/shared/findings/findings.ts';
import { rules } from '../../../src/analysis/rules/index.ts';
import type { FindingCode } from '../../../src/contract/findings.ts';
import { findingCodes } from '../../../src/contract/findings.ts';
import type { FindingRow } from '../../../src/contract/rows.ts';
import { Pseudonyms } from '../../../src/redact/pseudonyms.ts';
import { redactRow } from '../../../src/redact/redact-record.ts';
import { PacketNames } from '../../../src/request/instants.ts';
import { findingsIn, modelOf } from './scene.ts';
import { sceneFiles, scenes } from './scenes.ts';
import { unstatedNames, wordingFaults, wordsOf } from './wording.ts';

const allWords = (row: FindingRow) => [wordsOf(row), row.cause, row.probableCause, row.advice].join(' ');

for (const { code, about, trigger, expected, also = [], nearMiss } of scenes) {
  test(`${code}: ${about}`, async (t) => {
    const scope = await modelOf(trigger);
    const analysis = foundIn(scope, new PacketNames(['-']));
    const all = analysis.map(({ row }) => row);
    const found = all.find((row) => row.code === code);
    if (found === undefined) return t.fail(`found only: ${all.map(({ text }) => text).join('\n')}`);
    const actual = `${found.severity}: ${found.title} | ${found.text}`;
    if (typeof expected === 'string') t.is(actual, expected);
    else t.regex(actual, expected);
    t.deepEqual([...new Set(all.map((row) => row.code))].sort(), [code, ...also].sort(), 'the trigger has other findings');
    for (const each of analysis.filter(({ row }) => row.code === code)) {
      t.deepEqual(wordingFaults(each.row), []);
      // A cause also tells the harm of its symptoms.
      if (each.linked.symptoms.length === 0) t.deepEqual(unstatedNames(each), [], '`about` lacks what the text names');
    }
    const linked = analysis.map((each) => each.linked);
    const shown = fold(scope.model, linked).flatMap(({ members }) => members);
    t.true(
      linked.every((each) => each.cause !== null || shown.includes(each)),
      'tables leave out a root finding',
    );
    t.true(Boolean(found.causedBy || found.advice), 'a root finding has no advice');
    t.notRegex(found.advice ?? '', /run explain/i);
    const redacted = allWords(redactRow(found, new Pseudonyms('key')));
    const names = allWords(found).match(/"(?:[^"\\]|\\.)*"|\d+\.\d+\.\d+\.\d+/g) ?? [];
    t.deepEqual(
      names.filter((name) => !/^"(\d*|User:ANONYMOUS)"$/.test(name) && redacted.includes(name)),
      [],
      '--redact leaves names',
    );
    t.deepEqual(
      (await findingsIn(nearMiss)).filter((row) => row.code === code),
      [],
      'the near miss triggers it',
    );
  });
}

test('the scenes of each rule, and no others, lie at the path that mirrors the rule', (t) => {
  const paths = readdirSync(new URL('../../../src/analysis/rules/', import.meta.url), { recursive: true, encoding: 'utf8' });
  // A rule is a file, or a folder of the same name.
  const names = paths.map((path) => path.replaceAll(sep, '/').replace(/\.js$/, ''));
  const pathOf = (code: FindingCode) => names.find((name) => name.match(/^\w+\/([\w-]+)$/)?.[1] === code);
  t.deepEqual(
    Object.fromEntries(sceneFiles.map((file) => [file.rule, [...new Set(file.scenes.map(({ code }) => code))]])),
    // No capture triggers check-failed, so it has a test of its own instead of scenes.
    Object.fromEntries(rules.filter(({ code }) => code !== 'check-failed').map(({ code }) => [pathOf(code), [code]])),
  );
});

test('no finding can be its own cause', (t) => {
  const visit = (path: readonly FindingCode[]) => {
    for (const cause of rules.find(({ code }) => code === path.at(-1))?.causedBy ?? []) {
      if (path.includes(cause)) throw new Error([...path, cause].join(' <- '));
      visit([...path, cause]);
    }
  };
  t.notThrows(() => rules.map(({ code }) => visit([code])));
});

test('every code of the output contract has one rule', (t) => {
  t.deepEqual(rules.map(({ code }) => code).sort(), [...findingCodes].sort());
});
