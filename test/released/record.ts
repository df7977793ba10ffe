import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { argumentsOf, type CommandLine, type Line, outcomeOf, parseLines } from './command-lines.ts';

// Records what a release does with command lines: see test/data/released/README.md.

/**
 * Sentences, suggested commands and what counts as unusual are for people and may change. A finding's id is valid only within one run, and
 * each release has its own version.
 */
const WITHOUT_PROSE: Readonly<Record<string, Line>> = {
  finding: {
    text: null,
    title: undefined,
    see: null,
    id: undefined,
    causedBy: undefined,
    cause: undefined,
    probableCause: undefined,
    advice: undefined,
  },
  capture: { version: undefined },
  summary: { version: undefined },
  step: { text: null },
  failure: { text: null },
  refusal: { hint: null },
  unseen: { explanation: null },
  profile: { text: null, lines: null, unusual: null },
};

const withoutProse = (line: Line): Line => ({ ...line, ...WITHOUT_PROSE[String(line['type'])] });

const [script = 'bin/kafka-dissect.js'] = process.argv.slice(2);
const folder = mkdtempSync(join(tmpdir(), 'kafka-dissect-'));
for (const [index, commandLine] of parseLines<CommandLine>(readFileSync(0, 'utf8')).entries()) {
  const args = argumentsOf(commandLine, join(folder, `${index}.html`));
  const { status, stdout } = spawnSync(process.execPath, [script, ...args], { encoding: 'utf8', maxBuffer: 1 << 28 });
  const outcome = outcomeOf(status, stdout);
  console.log(JSON.stringify({ args: commandLine.args, ...outcome, lines: outcome.lines?.map(withoutProse) ?? null }));
}
rmSync(folder, { recursive: true });
