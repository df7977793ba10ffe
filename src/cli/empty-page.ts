import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { FillPage } from '../output/page/report.ts';

// Loads the files that tools/page.ts builds from src/page: the HTML report without data, and the function that fills it.

export function emptyPage(): string {
  return readFileSync(new URL('../../page.html', import.meta.url), 'utf8');
}

export const { fillPage } = createRequire(import.meta.url)('../../bundle/fill-page.cjs') as { readonly fillPage: FillPage };
