import test from 'ava';
import { MAX_FRAME_ELEMENTS, MAX_RECORD_OBJECTS, MAX_ROWS_PER_RESOURCE } from '../../src/limits.ts';
import { longCapture } from '../helpers/long-capture.ts';
import { readAll } from '../helpers/read-all.ts';
import { recordBatch } from '../helpers/record-batch.ts';
import { runCli, spawnCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { wideCapture } from '../helpers/wide-cluster.ts';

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

/** Each synonym has a key of seven bytes and a value of two, so that the limit on fields isn't reached first. */
const NAMED_SYNONYM = Buffer.from('\0\x07log.key\0\x0210\x05', 'latin1');
const configWithNamedSynonyms = Buffer.concat([Buffer.alloc(CONFIG_BYTES - 4), arrayOf(50_000, NAMED_SYNONYM)]);

/** An OffsetFetch request of version 1 for 24 million partitions, in topics of 100,000. */
function offsetFetch(): Buffer {
  const topic = Buffer.concat([Buffer.from('000174', 'hex'), arrayOf(100_000, Buffer.alloc(4))]);
  return frameOf(Buffer.concat([Buffer.from('0009000100000001000161000167', 'hex'), arrayOf(240, topic)]));
}

for (const [about, frames, commands, limit] of [
  [
    '24 million partitions',
    () => [offsetFetch(), frameOf(Buffer.from('0000000100000000', 'hex'))],
    ['trace -f ndjson', 'report'],
    'partitions',
  ],
  [
    '7 million synonyms',
    () => [frameOf(REQUEST), responseWith(arrayOf(140, configWithNamedSynonyms))],
    ['--redact -f line'],
    `more than ${MAX_FRAME_ELEMENTS} array elements`,
  ],
] as const) {
  for (const command of commands) {
    test.serial(`${command} refuses a frame with ${about} in a heap of 1 GiB, and reads the next exchange`, async (t) => {
      const [request, response] = frames() as [Buffer, Buffer];
      const capture = longCapture((long) => {
        long.link().open().send(0, request).send(1, response);
        long
          .link()
          .open()
          .send(0, frameOf(REQUEST))
          .send(1, responseWith(counted(0, Buffer.alloc(0))));
      });
      const environment = { NODE_OPTIONS: '--max-old-space-size=1024' };
      const { code, stderr } = await spawnCli([...command.split(' '), '--verbose', scratchFile(t, 'a.pcapng', capture)], { environment });

      t.is(code, 0);
      t.true(stderr.includes(`${limit} in one frame`), stderr);
      t.regex(stderr, /frames +2 requests, 2 responses$/m);
      t.regex(stderr, /lost +frame-size-invalid 1 \(\d+ bytes\)$/m);
    });
  }
}

test.serial('the library leaves out the records of an exchange beyond its limit, and reports that', async (t) => {
  const HEADERS = 9999;
  const record = { key: null, value: null, headers: new Array(HEADERS).fill({ key: Buffer.from('h'), value: null }) };
  const fittingRecords = Math.floor(MAX_RECORD_OBJECTS / (1 + HEADERS));
  const partition = (index: number, records: number) => ({ index, records: recordBatch(0, 0, new Array(records).fill(record)) });
  const topicData = [{ name: 'orders', partitionData: [partition(0, fittingRecords - 1), partition(1, 2)] }];
  const request = { transactionalId: null, acks: 0, timeoutMs: 1000, topicData };

  const { exchanges, codes } = await readAll(wideCapture({ api: 0, version: 9, at: 0, request, response: null }), { apis: ['Produce'] });
  const json = JSON.stringify(exchanges);
  t.is(json.match(/"headers":/g)?.length, fittingRecords);
  t.is(json.match(/"recordsError":"more than \d+ records and headers/g)?.length, 1);
  t.deepEqual(codes, ['records-unreadable']);
});

test.serial('the default view counts the rows of a resource beyond its limit', async (t) => {
  const response = responseWith(arrayOf(MAX_ROWS_PER_RESOURCE + 2, Buffer.alloc(CONFIG_BYTES)));
  const capture = longCapture((long) => long.link().open().send(0, frameOf(REQUEST)).send(1, response));
  const { stdout } = await runCli(['-f', 'table', scratchFile(t, 'a.pcapng', capture)]);
  t.true(stdout.includes(' 2 more rows not shown'));
});
