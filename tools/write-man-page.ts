import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageVersion } from '../src/base/platform/version.ts';
import { manPage } from './man-page.ts';

export const MAN_PAGE = join('bin', 'kafka-dissect.1');

/** The manual page for the commands and options of this build. */
export function currentManPage(): string {
  return manPage(packageVersion());
}

export async function writeManPage(): Promise<void> {
  writeFileSync(MAN_PAGE, currentManPage());
}
