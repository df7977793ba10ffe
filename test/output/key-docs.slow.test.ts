import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import test from 'ava';
import { Chalk } from 'chalk';
import { configPage } from '../../src/output/explain/config-docs.ts';
import { describeKey, keyDocsByOwner } from '../../src/output/explain/key-docs/index.ts';
import { createTheme } from '../../src/output/theme.ts';
import { listenerConfig } from '../../src/protocol/schema/broker-configs.ts';
import { configKeys } from '../../src/protocol/schema/config-keys.ts';
import { errorNames } from '../../src/protocol/schema/error-codes.ts';

const keys = [...configKeys().values()].flat();
const written = Object.entries(keyDocsByOwner).flatMap(([owner, table]) =>
  Object.entries(table).map(([name, { text }]) => ({ owner, name, text })),
);
const isInCatalogue = (key: { owner: string; name: string }) =>
  configKeys()
    .get(key.name)
    ?.some(({ owner }) => owner === key.owner);
const namesInTexts = (pattern: RegExp) => written.flatMap(({ text }) => text.match(pattern) ?? []);

test('every topic key has a description', (t) => {
  t.deepEqual(
    keys.filter((key) => key.owner === 'topic' && describeKey(key) === null),
    [],
  );
});

test('every described key, and every key that it depends on, exists for its owner', (t) => {
  const named = [...written, ...keys.flatMap((key) => describeKey(key)?.dependsOn ?? [])];
  t.deepEqual(
    named.filter((key) => !isInCatalogue(key)),
    [],
  );
});

test('the keys and errors that descriptions mention exist', (t) => {
  const unknownKeys = namesInTexts(/\b[a-z]+(\.[a-z][a-z\d]*)+/g).filter((name) => !configKeys().has(listenerConfig(name) ?? name));
  // The authorizer defines this one, outside the broker's ConfigDef.
  t.deepEqual(unknownKeys, ['super.users']);
  const constants = new Set([...errorNames.values(), 'SASL_SSL', 'SASL_PLAINTEXT']);
  t.deepEqual(
    namesInTexts(/\b[A-Z]+(_[A-Z]+)+/g).filter((name) => !constants.has(name)),
    [],
  );
});

test('a description of a key is one or two sentences', (t) => {
  t.deepEqual(
    written.filter(({ text }) => !text.endsWith('.') || text.split('. ').length > 2),
    [],
  );
});

test('the page of every key fits a terminal of 80 columns', (t) => {
  const theme = createTheme(new Chalk({ level: 0 }));
  const lines = [...configKeys().keys()].flatMap((name) => configPage(name, 80, theme)?.split('\n') ?? []);
  t.true(lines.length > keys.length);
  t.deepEqual(
    lines.filter((line) => line.length > 80),
    [],
  );
});

test('the descriptions of keys are loaded only by explain and describe, and those of topics also by summary and report', (t) => {
  const folder = join('dist', 'bundle');
  const scripts = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) => /\.c?js$/.test(file));
  const containing = (text: string) =>
    scripts.filter((file) => readFileSync(join(folder, file), 'utf8').includes(text)).map((file) => basename(file));
  // The bundler numbers the files of modules that have the same name.
  const loading = (file: string) =>
    containing(`require("./${file}")`)
      .map((name) => name.replace(/\d+\./, '.'))
      .sort();
  t.deepEqual(containing('How long records are kept'), ['topic.cjs']);
  t.deepEqual(loading('topic.cjs'), ['key-docs.cjs', 'report.cjs', 'summary.cjs']);
  t.deepEqual(loading('key-docs.cjs'), ['describe.cjs', 'explain-code.cjs']);
});
