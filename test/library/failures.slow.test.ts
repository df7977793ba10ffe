import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream, readFileSync } from 'node:fs';
import { PassThrough, Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import test from 'ava';
import { CaptureError, describe, diff, dissect, type GivenCapture, records, summary, timeline, trace, traffic } from '../../src/index.ts';
import { sampleCapture } from '../helpers/sample-capture.ts';
import { scratchFile } from '../helpers/scratch.ts';

// AVA fails on an unhandled 'error' event or rejection, which would end a server.

const CAPTURE = 'captures/kafka2.8-franz-v4.pcap';
const missingStream = () => createReadStream('no-such-file.pcap');

async function countRows(rows: Promise<object[]> | AsyncIterable<object>): Promise<number> {
  let count = 0;
  for await (const _ of await rows) count++;
  return count;
}

for (const call of [dissect, records, summary, describe, timeline, trace, traffic, diff]) {
  test(`${call.name} rejects if a stream fails before its first byte`, async (t) => {
    const inputs: (() => GivenCapture[])[] = [() => [missingStream(), CAPTURE], () => [CAPTURE, { name: 'tap', stream: missingStream() }]];
    for (const captures of inputs) {
      const error = await t.throwsAsync(countRows(call(captures())), { instanceOf: CaptureError });
      t.like(error, { problem: 'missing', cause: { code: 'ENOENT' } });
    }
  });
}

test('a stream may fail before the iteration begins', async (t) => {
  const stream = new PassThrough();
  const exchanges = dissect(stream);
  stream.destroy(new Error('cable cut'));
  await setImmediate();
  await t.throwsAsync(exchanges.next(), { instanceOf: CaptureError, message: /cable cut/ });
});

/** The capture must fit into the pipe's buffer, or the child can't exit before it is read. */
function childThatPrints(capture: Uint8Array) {
  const child = spawn(process.execPath, ['-e', 'process.stdin.pipe(process.stdout)']);
  child.stdin.end(capture);
  return { stdout: child.stdout, exited: once(child, 'exit').then(() => setImmediate()) };
}

test('a stream that is also piped elsewhere arrives whole in both places', async (t) => {
  const capture = sampleCapture(3);
  const stream = new PassThrough().end(capture);
  const copy = buffer(stream.pipe(new PassThrough()));
  const exchanges = dissect(stream);
  await setImmediate();

  t.is(await countRows(exchanges), 3);
  t.true((await copy).equals(capture));
});

test('the output of a child process is kept if it exits before the iteration begins', async (t) => {
  const { stdout, exited } = childThatPrints(sampleCapture(3));
  const exchanges = dissect(stdout);
  await exited;
  t.is(await countRows(exchanges), 3);
});

for (const call of [dissect, records, summary, describe, timeline, trace, traffic, diff]) {
  test(`${call.name} keeps the output of a child process that exits while it waits for another capture`, async (t) => {
    async function countPackets(captures: GivenCapture[]) {
      let count = 0;
      // The two captures have no config in common, for which `diff` would reject.
      const settings = call === diff ? { onUnseen() {} } : {};
      await countRows(call(captures, { ...settings, onSummary: ({ packets }) => (count += packets) }));
      return count;
    }
    const [first, second] = [readFileSync(CAPTURE), sampleCapture(3)];
    const expected = await countPackets([first, second]);

    const { stdout, exited } = childThatPrints(second);
    async function* firstAfterExit() {
      await exited;
      yield first;
    }
    t.is(await countPackets([firstAfterExit(), stdout]), expected);
  });

  test(`${call.name} destroys the remaining streams if the first one fails`, async (t) => {
    const second = new PassThrough({ autoDestroy: false }).end(sampleCapture(3));
    await t.throwsAsync(countRows(call([missingStream(), second])), { instanceOf: CaptureError });
    t.true(second.destroyed);
  });

  test(`the caller can still read its stream after ${call.name} refused a filter`, async (t) => {
    const stream = Readable.from([sampleCapture(3)]);
    await t.throwsAsync(async () => countRows(call([CAPTURE, stream], { filter: { since: 'no time' } })), { name: 'FilterError' });
    await t.notThrowsAsync(once(stream.resume(), 'end'));
  });
}

test('a stream may fail after the call was refused', async (t) => {
  const [first, second] = [new PassThrough(), new PassThrough()];
  await t.throwsAsync(summary([3 as never, first]), { instanceOf: TypeError });
  await t.throwsAsync(describe(second, { filter: { status: 'partial' } as never }), { name: 'FilterError' });
  for (const stream of [first, second]) t.notThrows(() => stream.emit('error', new Error('cable cut')));
});

test('a stream that fails after some packets gives their exchanges and a diagnostic', async (t) => {
  async function* failing() {
    yield sampleCapture(3);
    await sleep(50);
    throw new Error('cable cut');
  }
  const diagnostics: string[] = [];
  t.is(await countRows(dissect(failing(), { onDiagnostic: ({ code, message }) => diagnostics.push(`${code}: ${message}`) })), 3);
  t.deepEqual(diagnostics, ['capture-unreadable: reading stopped: cable cut']);
});

test('reading may fail while the caller is busy with an exchange', async (t) => {
  const onProgress = ({ packets }: { packets: number }) => {
    if (packets > 0) throw new Error('enough');
  };
  const slowLoop = async () => {
    for await (const _ of dissect(sampleCapture(3), { onProgress })) await setImmediate();
  };
  await t.throwsAsync(slowLoop, { message: 'enough' });
});

for (const [problem, bytes] of [
  ['empty', Buffer.alloc(0)],
  ['cut-off', readFileSync(CAPTURE).subarray(0, 10)],
  ['unreadable', Buffer.from('Only some lines of text.\n'.repeat(9))],
] as const) {
  test(`CaptureError names the problem ${problem}`, async (t) => {
    const path = scratchFile(t, 'capture', bytes);
    for (const capture of [path, bytes, createReadStream(path)]) t.like(await t.throwsAsync(summary(capture)), { problem });
    t.is(await countRows(dissect([createReadStream(path), CAPTURE])), await countRows(dissect(CAPTURE)));
  });
}

test('CaptureError names the problem missing', async (t) => {
  t.like(await t.throwsAsync(summary('no-such-file.pcap')), { problem: 'missing' });
});

test('the event loop runs between reads, so that it can abort a Buffer or a small compressed file', async (t) => {
  const bytes = sampleCapture(2000);
  for (const capture of [bytes, scratchFile(t, 'capture.gz', gzipSync(bytes))]) {
    const controller = new AbortController();
    const onProgress = ({ packets }: { packets: number }) => packets > 0 && setImmediate().then(() => controller.abort());
    await t.throwsAsync(summary(capture, { signal: controller.signal, onProgress }), { any: true, name: 'AbortError' });
  }
});
