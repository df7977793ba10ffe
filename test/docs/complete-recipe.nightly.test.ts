import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import test from 'ava';
import { captureOf, describeAll } from '../helpers/lab.ts';
import { linuxTest } from '../helpers/linux.ts';
import { resizedBy, withChanged } from '../helpers/malformed-lab.ts';
import { whyMissing } from '../helpers/maven.ts';
import { runScript } from '../helpers/run-cli.ts';
import { scratchFile, scratchFolder } from '../helpers/scratch.ts';
import { batch, produce } from '../helpers/traffic-lab.ts';
import { examplesOf } from './console.ts';
import { documents } from './documents.ts';

const DESCRIBE = describeAll(1, 'topic:orders');
const recipe = examplesOf(readFileSync('docs/jq.md', 'utf8')).find(({ command }) => command.startsWith('cat > complete.jq'));
const jqTest = whyMissing('jq') === null ? linuxTest : test.skip;

/** A capture or its path, and what the recipe says is wrong with it. */
const captures: Record<string, readonly [capture: string | Uint8Array, faults: string | null]> = {
  'a whole capture': ['captures/incident-max-message-bytes.pcap.gz', null],
  'a padded request': [captureOf({ script: withChanged('request', resizedBy(3), DESCRIBE) }), null],
  TLS: ['captures/kafka4.1-tls1.3.pcap', 'no requests, not-decrypted'],
  'a gap': ['captures/kafka2.8-gap-in-response-v4.pcap', 'not-captured, partial'],
  'bytes after a response': [captureOf({ script: withChanged('response', resizedBy(3), DESCRIBE) }), 'partial, undecodable'],
  'an unanswered request': [captureOf({ script: [{ ...DESCRIBE, response: null }] }), 'unanswered'],
  'no Kafka traffic': [captureOf({ script: [] }), 'no requests'],
};

for (const [name, [capture, faults]] of Object.entries(captures)) {
  jqTest(`complete.jq of docs/jq.md ${faults === null ? 'passes' : 'fails on'} ${name}`, async (t) => {
    const file = typeof capture === 'string' ? resolve(capture) : scratchFile(t, 'a.pcap', capture);
    const script = `${recipe?.command}\nkafka_dissect --events "$FILE" 2> /dev/null | jq -c -f complete.jq`;
    const { code, stdout, stderr } = await runScript(script, { FILE: file }, scratchFolder(t));
    t.deepEqual([code, stderr], faults === null ? [0, ''] : [5, `incomplete: ${faults}\n`]);
    if (faults === null) t.regex(stdout, /^(\{"type":"exchange".*\n)+$/);
  });
}

test('no example of the manual hides warnings with -q', (t) => {
  const commands = documents.flatMap((name) => examplesOf(readFileSync(name, 'utf8'))).map(({ command }) => command);
  t.true(commands.length > 20);
  t.deepEqual(
    commands.filter((command) => /kafka-dissect\b[^|]* (-q|--quiet)\b/.test(command)),
    [],
  );
});

jqTest('complete.jq of docs/jq.md passes a Produce that asks for no response', async (t) => {
  const write = produce(1, { 'orders-0': { records: [batch(1)] } });
  const file = scratchFile(t, 'a.pcap', captureOf({ script: [{ ...write, request: { ...write.request, acks: 0 }, response: null }] }));
  const script = `${recipe?.command}\nkafka_dissect --api all --events "$FILE" 2> /dev/null | jq -c -f complete.jq`;
  const { code, stdout } = await runScript(script, { FILE: file }, scratchFolder(t));
  t.is(code, 0);
  t.like(JSON.parse(stdout), { apiName: 'Produce', status: 'unanswered' });
});
