import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { writeManPage } from '../../tools/write-man-page.ts';
import { codePages } from '../docs/code-pages.ts';
import { withLimitsTable } from '../docs/limits-table.ts';
import { goldenRuns } from './golden-captures.ts';
import { runCli } from './run-cli.ts';

// Writes what is generated, to be reviewed as a diff: what kafka-dissect prints of captures/ into test/golden/captures, the limits into
// docs/limits.md, the pages of findings, diagnostics and errors, and the manual page.
for (const { path, words } of goldenRuns()) {
  const { code, stdout, stderr } = await runCli(words);
  if (code !== 0) throw new Error(`kafka-dissect ${words.join(' ')} ended with ${code}: ${stderr}`);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, stdout);
}
writeFileSync('docs/limits.md', withLimitsTable(readFileSync('docs/limits.md', 'utf8')));
for (const [path, text] of Object.entries(codePages)) writeFileSync(path, text);
await writeManPage();
