import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export const FINDINGS_FOLDER = 'test/data/findings';

const [table = ''] = readFileSync(join(FINDINGS_FOLDER, 'README.md'), 'utf8').split('## Other recordings');

/** The rows of the table that gives each finding code a recording: the code, the links, what happened, and the facts. */
export const recordingRows = [...table.matchAll(/^\| `(.+)` \| (.+) \| (.+) \| (.+) \|$/gm)];

export const capturesIn = (links = '') => (links.match(/(?<=\]\()[^)]+/g) ?? []).map((path) => join(FINDINGS_FOLDER, path));

/** The paths of all recordings in that table. */
export const findingRecordings = [...new Set(recordingRows.flatMap(([, , links]) => capturesIn(links)))];
