import { appendFileSync } from 'node:fs';
import { basename } from 'node:path';
import test from 'ava';

// Writes the CPU time of each test to the file in `TEST_SECONDS`, for tools/weigh-tests.ts. Child processes are not counted.

export interface WeighedTest {
  readonly group: string;
  readonly file: string;
  readonly title: string;
  readonly seconds: number;
}

const HOOK = 'weighing';
const group = basename(test.meta.file, '.group.ts');

let file = '';
let start = process.cpuUsage();

export const beginFile = test.macro((t, path: string) => {
  file = path;
  t.pass();
});

// A serial hook waits for that of one-at-a-time.ts, so the test's turn has come.
test.serial.beforeEach(() => {
  start = process.cpuUsage();
});

test.afterEach(HOOK, (t) => {
  const { user, system } = process.cpuUsage(start);
  const weighed: WeighedTest = { group, file, title: t.title.slice(`${HOOK} for `.length), seconds: (user + system) / 1e6 };
  appendFileSync(process.env['TEST_SECONDS'] as string, `${JSON.stringify(weighed)}\n`);
});
