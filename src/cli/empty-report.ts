import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { FillReport } from '../output/report/report.ts';

// Loads the files that tools/report.ts builds from src/report: the HTML report without data, and the function that fills it.

export function emptyReport(): string {
  return readFileSync(new URL('../../report.html', import.meta.url), 'utf8');
}

export const { fillReport } = createRequire(import.meta.url)('../../bundle/fill-report.cjs') as { readonly fillReport: FillReport };
