import test, { type Implementation, type TestFn } from 'ava';

const skip = (title: string, implementation: Implementation<[]>) => test.skip(`${title} (needs Linux)`, implementation);

/**
 * AVA's `test` for tests that need bash, util-linux's `script`, /proc, devices, FIFOs, symbolic links or signals. On other platforms the
 * tests are skipped, with "(needs Linux)" added to their titles.
 */
export const linuxTest =
  process.platform === 'linux' ? test : (Object.assign(skip, { serial: skip, skip, before: test.before, after: test.after }) as TestFn);
