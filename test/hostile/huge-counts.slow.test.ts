import test from 'ava';
import { MAX_ROWS_PER_RESOURCE } from '../../src/limits.ts';
import { longCapture } from '../helpers/long-capture.ts';
import { runCli, spawnCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

// DescribeConfigs responses of version 1, whose counts are followed by zeros. Zeros are valid configs and synonyms with empty names.

const CONFIG_BYTES = 11;
const SYNONYM_BYTES = 5;
const REQUEST = Buffer.from('00200001000000010001610000000102000161ffffffff00', 'hex');
const RESULT_OF_TOPIC = Buffer.from('0000ffff02000161', 'hex');

function counted(count: number, content: Buffer): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(4), content]);
  bytes.writeInt32BE(count);
  return bytes;
}

const arrayOf = (count: number, element: Buffer) => counted(count, Buffer.alloc(count * element.length, element));
const frameOf = (content: Buffer) => counted(content.length, content);

function responseWith(configs: Buffer): Buffer {
  const correlationAndThrottle = Buffer.from('0000000100000000', 'hex');
  return frameOf(Buffer.concat([correlationAndThrottle, arrayOf(1, Buffer.concat([RESULT_OF_TOPIC, configs]))]));
}

const configWithSynonyms = Buffer.concat([Buffer.alloc(CONFIG_BYTES - 4), arrayOf(4000, Buffer.alloc(SYNONYM_BYTES))]);

for (const [about, configs, limit] of [
  ['a count of 80 million', () => counted(80_000_000, Buffer.alloc(90_000_000)), 'array'],
  ['4 million empty configs', () => arrayOf(4_000_000, Buffer.alloc(CONFIG_BYTES)), 'array'],
  ['4,000 configs of 4,000 synonyms', () => arrayOf(4000, configWithSynonyms), 'frame'],
] as const) {
  test.serial(`the default view reports ${about} with a heap of 512 MiB, and prints the next exchange`, async (t) => {
    t.timeout(120_000);
    const capture = longCapture((long) => {
      for (const each of [configs(), counted(0, Buffer.alloc(0))]) long.link().open().send(0, frameOf(REQUEST)).send(1, responseWith(each));
    });
    const environment = { NODE_OPTIONS: '--max-old-space-size=512' };
    const { code, stdout, stderr } = await spawnCli(['-f', 'table', scratchFile(t, 'a.pcapng', capture)], { environment });

    t.is(code, 0);
    t.true(/^#2 /m.test(stdout));
    t.regex(stderr, new RegExp(`fields in one ${limit}`));
  });
}

test.serial('the default view counts the rows of a resource beyond its limit', async (t) => {
  const response = responseWith(arrayOf(MAX_ROWS_PER_RESOURCE + 2, Buffer.alloc(CONFIG_BYTES)));
  const capture = longCapture((long) => long.link().open().send(0, frameOf(REQUEST)).send(1, response));
  const { stdout } = await runCli(['-f', 'table', scratchFile(t, 'a.pcapng', capture)]);
  t.true(stdout.includes(' 2 more rows not shown'));
});
