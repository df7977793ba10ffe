import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { argumentsOf, type CommandLine, type Line, outcomeOf, parseLines } from './command-lines.ts';

// Records what a release does with command lines: see test/data/released/README.md.

/** Sentences and suggested commands are for people and may change. A finding's id is valid only within one run. */
function withoutProse(line: Line): Line {
  if (line['type'] === 'finding') return { ...line, text: null, see: null, id: undefined, causedBy: undefined };
  return line['type'] === 'step' ? { ...line, text: null } : line;
}

const [script = 'bin/kafka-dissect.js'] = process.argv.slice(2);
const folder = mkdtempSync(join(tmpdir(), 'kafka-dissect-'));
for (const [index, commandLine] of parseLines<CommandLine>(readFileSync(0, 'utf8')).entries()) {
  const args = argumentsOf(commandLine, join(folder, `${index}.html`));
  const { status, stdout } = spawnSync(process.execPath, [script, ...args], { encoding: 'utf8', maxBuffer: 1 << 28 });
  const outcome = outcomeOf(status, stdout);
  console.log(JSON.stringify({ ...commandLine, ...outcome, lines: outcome.lines?.map(withoutProse) ?? null }));
}
rmSync(folder, { recursive: true });
