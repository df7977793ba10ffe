import test from 'ava';
import { inKafkasForm, kafkaFrames, printedRecords } from '../../../helpers/kafka-records.ts';

const all = { showRecords: true, showSecrets: true };

for (const [index, frame] of kafkaFrames.entries()) {
  test(`frame ${index + 1} (API ${frame.apiKey} version ${frame.apiVersion}) holds the records that Kafka reads in it`, (t) => {
    const { value, text } = printedRecords(frame, Buffer.from(frame.hex, 'hex'), all);
    t.deepEqual(inKafkasForm(value), frame.body);
    t.deepEqual(inKafkasForm(JSON.parse(text)), frame.body);
  });
}

test('without --show-records no key, value or header is printed, only their sizes', (t) => {
  const produced = kafkaFrames.filter(({ side }) => side === 'request');
  const hidden = produced
    .map((frame) => printedRecords(frame, Buffer.from(frame.hex, 'hex'), { showRecords: false, showSecrets: true }).text)
    .join();
  t.regex(hidden, /"value":"<redacted, \d+ bytes>","valueRedacted":true/);
  t.notRegex(hidden, /"(key|value)":"(?!<redacted)/);
});
