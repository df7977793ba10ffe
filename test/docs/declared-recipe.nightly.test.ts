import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import test from 'ava';
import { linuxTest } from '../helpers/linux.ts';
import { whyMissing } from '../helpers/maven.ts';
import { runScript } from '../helpers/run-cli.ts';
import { scratchFolder } from '../helpers/scratch.ts';
import { examplesOf } from './console.ts';

const recipe = examplesOf(readFileSync('docs/jq.md', 'utf8')).find(({ command }) => command.startsWith('cat > declared.jq'));
const jqTest = whyMissing('jq') === null ? linuxTest : test.skip;

const STAGES = 'configs/two-stages';

for (const [about, capture, declared, error] of [
  [
    'passes numbers, flags and lists',
    STAGES,
    { 'prod.users': { 'cleanup.policy': ['compact'], preallocate: false, 'min.insync.replicas': 1 } },
    '',
  ],
  [
    'names a value that differs',
    STAGES,
    { 'prod.orders': { 'retention.ms': 604800000 } },
    'prod.orders retention.ms: declared 604800000, is 259200000\n',
  ],
  [
    'fails for a key that the capture lacks',
    STAGES,
    { 'prod.users': { 'retention.sm': 1 } },
    'prod.users retention.sm: declared 1, not in the capture\n',
  ],
  [
    'fails for a topic that the capture lacks',
    STAGES,
    { payroll: { 'retention.ms': 1 } },
    'payroll retention.ms: declared 1, not in the capture\n',
  ],
  ['fails if nothing is declared', STAGES, { 'prod.users': {} }, 'nothing is declared\n'],
  [
    'finds the value of a stale broker',
    'outcomes/stale-to-the-end',
    { bookings: { 'retention.ms': '1209600000' } },
    'bookings retention.ms: declared 1209600000, is 3600000\n',
  ],
] as const) {
  jqTest(`declared.jq of docs/jq.md ${about}`, async (t) => {
    const rows = 'kafka_dissect describe --rows lastValue "$FILE" 2> /dev/null';
    const script = `${recipe?.command}\necho "$DECLARED" > declared.json\n${rows} | jq -s --slurpfile declared declared.json -f declared.jq`;
    const environment = { FILE: resolve(`test/data/${capture}.pcap.gz`), DECLARED: JSON.stringify(declared) };
    const { code, stderr } = await runScript(script, environment, scratchFolder(t));

    t.deepEqual([code, stderr], [error === '' ? 0 : 5, error]);
  });
}
