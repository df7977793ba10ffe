import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import test from 'ava';
import { Buffer as BrowserBuffer } from '../../src/base/platform/browser/buffer.ts';

// The code that the report shares with the command is type-checked against Node's Buffer, but runs on a subset of it.

const BYTES = [0x80, 1, 2, 0xff, 4, 5, 6, 0x87, 8, 9, 10, 11];

/** The program of the report's worker, which the report holds as gzip in base64. */
function workerCode(): string {
  const [packed = ''] = /H4sI[\w+/=]{1000,}/.exec(readFileSync('dist/report.html', 'utf8')) ?? [];
  return gunzipSync(Buffer.from(packed, 'base64')).toString();
}

test("the browser's Buffer has each of Node's methods that the report's worker calls", (t) => {
  const code = workerCode();
  // Dates and our own classes have a method toJSON too.
  const methods = Object.keys(Buffer.prototype).filter((name) => name !== 'toJSON' && code.includes(`.${name}(`));
  const functions = Object.keys(Buffer).filter((name) => code.includes(`BrowserBuffer.${name}(`));
  t.true(methods.includes('readUInt32LE') && functions.includes('concat'));

  const missing = [
    ...methods.filter((name) => !(name in BrowserBuffer.prototype)),
    ...functions.filter((name) => !(name in BrowserBuffer)),
  ];
  t.deepEqual(missing, []);
});

for (const [name, ...args] of [
  ['readInt8', 2],
  ['readInt32LE', 3],
  ['readBigInt64BE', 2],
  ['readBigUInt64BE', 2],
  ['writeInt16BE', -2, 1],
  ['writeInt32BE', -70_000, 1],
  ['writeUInt16BE', 0xfffe, 1],
  ['writeUInt32BE', 0xfffffffe, 1],
  ['swap16'],
] as const)
  test(`${name} of the browser's Buffer does what Node's does`, (t) => {
    const [ours, nodes] = [BrowserBuffer.from(BYTES), Buffer.from(BYTES)].map((bytes) => {
      const part = bytes.subarray(1, 11);
      const result = Reflect.apply(Reflect.get(part, name), part, args);
      return { result: result === part ? 'itself' : result, bytes: [...bytes] };
    });
    t.deepEqual(ours, nodes);
  });

test("the browser's Buffer.compare orders plain byte arrays as Node's does", (t) => {
  const arrays = [[], [1], [1, 0], [2]].map((bytes) => Uint8Array.from(bytes));
  for (const one of arrays) for (const other of arrays) t.is(BrowserBuffer.compare(one, other), Buffer.compare(one, other));
});
