import test from 'ava';
import { configText } from '../../../src/base/text/config-values.ts';
import { bytesText, durationText, millisText, pluralize, pluralizeRaw } from '../../../src/base/text/quantities.ts';
import { settingMessage } from '../../../src/configs/wording/changes.ts';
import { wrapText } from '../../../src/output/wrap.ts';
import { messageText } from '../../../src/wording/message.ts';

for (const [millis, symbols] of [
  [0.254, '0.25 ms'],
  [640.3, '640 ms'],
  [1500, '1.5 s'],
  [60_000, '1 min'],
  [68_000, '68 s'],
  [150_000, '2.5 min'],
  [100_000_000, '27.8 h'],
  [604_800_000, '7 d'],
] as const) {
  test(`${millis} ms are ${symbols}`, (t) => t.is(durationText(millis), symbols));
}

for (const [key, value, shown] of [
  ['retention.ms', '-1', '-1 (unlimited)'],
  ['retention.ms', '100000000', '100000000 (27.8 hours)'],
  ['retention.ms', '604800000', '604800000 (7 days)'],
  ['retention.ms', '129600000', '129600000 (36 hours)'],
  ['retention.ms', '9223372036854775807', '9223372036854775807 (unlimited)'],
  ['segment.ms', '1500', '1500 (1.5 s)'],
  ['segment.bytes', '1610612736', '1610612736 (1.5 GiB)'],
  ['segment.bytes', '1048576', '1048576 (1 MiB)'],
  ['flush.ms', '500', '500'],
  ['local.retention.ms', '-2', '-2 (the same as retention.ms)'],
  ['max.message.bytes', '1000', '1000'],
  ['max.message.bytes', '1048588', '1048588 (1 MiB)'],
  ['min.insync.replicas', '2', '2'],
  ['cleanup.policy', 'compact,delete', '[compact,delete]'],
] as const) {
  test(`${key}=${shown} is spelled alike in tables and sentences`, (t) => {
    t.is(configText(key, value), `${key}=${shown}`);
    t.is(messageText(settingMessage(key, value, false)), `${key}=${shown}`);
  });
}

test('a value and its meaning stay on one line', (t) => {
  t.deepEqual(wrapText('it was set to 2048 (2 KiB)', 20), ['it was set to', '2048 (2 KiB)']);
});

test('nouns agree with their count', (t) => {
  const texts = [pluralizeRaw(1, 'batch'), pluralizeRaw(2, 'batch'), pluralizeRaw(0, 'epoch'), pluralize(7221, 'packet')];
  t.deepEqual(texts, ['1 batch', '2 batches', '0 epochs', '7,221 packets']);
});

test('a size changes its unit where rounding would give a fourth digit', (t) => {
  const texts = [0, 999, 1000, 3146, 9949, 9950, 999_499, 999_500, 999_950_000].map(bytesText);
  t.deepEqual(texts, ['0 B', '999 B', '1.0 kB', '3.1 kB', '9.9 kB', '10 kB', '999 kB', '1.0 MB', '1.0 GB']);
});

test('a latency has the unit that a duration of the same length has', (t) => {
  const millis = [0.33, 4.1, 640, 1500, 9879, 150_000];
  t.deepEqual(millis.map(millisText), ['0.33 ms', '4.1 ms', '640 ms', '1.5 s', '9.9 s', '2.5 min']);
  t.deepEqual(
    millis.map((each) => durationText(each)),
    millis.map(millisText),
  );
});

test('a line is not broken between a number and its unit', (t) => {
  t.deepEqual(wrapText('waited for 3.1 s, sent 12 samples', 14), ['waited for', '3.1 s, sent 12', 'samples']);
});
