import test from 'ava';
import { interruptionText } from '../../src/cli/run/interruption.ts';

const FILE = { bytes: 2_000_000, live: undefined };

for (const [title, inputBytes, inputs, isRepeat, expected] of [
  ['a file', 501_000, FILE, false, /^reading was interrupted after 1,932 packets, within the first 26% of 2\.0 MB; .* end of the capture$/],
  ['a file whose last piece was read ahead', 2_000_000, FILE, false, /after 1,932 packets; /],
  ['a pipe', 501_000, { bytes: 0, live: 'standard input' }, false, /after 1,932 packets of standard input; /],
  ['a second pass', 501_000, FILE, true, /a second time was interrupted after 1,932 packets, within the first 26% of 2\.0 MB$/],
] as const) {
  test(`an interruption says how far reading came in ${title}`, (t) => {
    t.regex(interruptionText({ packets: 1932, inputBytes }, inputs, isRepeat), expected);
  });
}
