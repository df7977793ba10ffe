import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { writeManPage } from '../../tools/write-man-page.ts';
import { codePages } from '../docs/code-pages.ts';
import { withLimitsTable } from '../docs/limits-table.ts';
import { goldenRuns } from './golden-captures.ts';
import { withVersionPlaceholder } from './provenance.ts';
import { runCli } from './run-cli.ts';

// Regenerates the generated files, whose changes are then reviewed as a diff: the output for captures/ in test/golden/captures, the table
// in docs/limits.md, the reference pages for findings, diagnostics and errors, and the manual page.
for (const { path, words } of goldenRuns()) {
  const { code, stdout, stderr } = await runCli(words);
  if (code !== 0) throw new Error(`kafka-dissect ${words.join(' ')} ended with ${code}: ${stderr}`);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, withVersionPlaceholder(stdout));
}
writeFileSync('docs/limits.md', withLimitsTable(readFileSync('docs/limits.md', 'utf8')));
for (const [path, text] of Object.entries(codePages)) writeFileSync(path, text);
await writeManPage();
