import { writeFileSync } from 'node:fs';
import test from 'ava';
import { scratchFile } from '../helpers/scratch.ts';
import { describedText, type Read, type Write } from './simulation/cluster.ts';
import { outputOf } from './simulation/output.ts';
import type { Step } from './simulation/series.ts';
import { Truth } from './simulation/truth.ts';
import { simulatedCapture } from './simulation/wire.ts';

// APPEND and SUBTRACT on each spelling of a list. Responses are the same for several spellings, so a guess is wrong for one of them.

const CONFIG = { resource: 'topic:orders', key: 'cleanup.policy' };
const STORED_TEXTS = ['compact,delete', 'compact, delete', 'delete,compact,delete', 'delete', ' delete'];
const EDITS = [
  ['SUBTRACT', 'delete'],
  ['SUBTRACT', 'compact, delete'],
  ['APPEND', 'compact'],
] as const;

const READ: Read = { api: 'DescribeConfigs', resources: [CONFIG.resource], keys: [CONFIG.key], includeSynonyms: false };
const CREATION: Write = { api: 'CreateTopics', resource: CONFIG.resource, edits: [], validateOnly: false };

function write(operation: Write['edits'][number]['operation'], value: string): Write {
  return { ...CREATION, api: 'IncrementalAlterConfigs', edits: [{ key: CONFIG.key, operation, value }] };
}

function stepOf(request: Read | Write, index: number): Step {
  return { at: 1 + 100 * index, clientId: `client-${index}`, broker: 1, request, version: 1, missing: 'nothing', isDelayed: false };
}

const itemsOf = (value: string | null) =>
  describedText(value ?? '')
    .split(',')
    .sort();

for (const isSetInCapture of [true, false]) {
  const result = isSetInCapture ? 'is known if the list was written' : 'is never wrong if the list was only described';

  test.serial(`the result of APPEND and SUBTRACT ${result}`, async (t) => {
    const file = scratchFile(t, 'list.pcap', '');
    for (const text of STORED_TEXTS) {
      for (const [operation, value] of EDITS) {
        const set = write('SET', text);
        const requests = [...(isSetInCapture ? [set] : []), READ, write(operation, value)];
        const truth = new Truth({ past: isSetInCapture ? [CREATION] : [CREATION, set], steps: requests.map(stepOf) });
        writeFileSync(file, simulatedCapture(truth));

        const { history, lastValues } = await outputOf(file);
        const newValue = history.at(-1)?.to.value ?? null;
        const [last] = lastValues;
        const expected = itemsOf(truth.value(truth.end, CONFIG, 1).value);
        const story = truth.story().join('\n');

        if (newValue === null) {
          t.true(!isSetInCapture && operation === 'SUBTRACT', story);
          t.like(last, { value: describedText(text), isOutdated: true }, story);
        } else {
          t.deepEqual([itemsOf(newValue), itemsOf(last?.value ?? null)], [expected, expected], story);
        }
      }
    }
  });
}
