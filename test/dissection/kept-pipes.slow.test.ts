import { randomBytes } from 'node:crypto';
import { readdirSync, readlinkSync, statSync } from 'node:fs';
import { PassThrough, Readable } from 'node:stream';
import test from 'ava';
import type { ByteSource } from '../../src/base/platform/byte-source.ts';
import { StreamSource } from '../../src/base/platform/stream-source.ts';
import { dissect } from '../../src/index.ts';
import { MAX_PIPE_FILE_BYTES, MAX_PIPE_MEMORY_BYTES } from '../../src/limits.ts';
import { KeptPipe } from '../../src/pipeline/capture/kept-pipe.ts';
import { pcapFile, tcpConversation } from '../helpers/packets.ts';
import { sampleMessages } from '../helpers/sample-capture.ts';

const content = randomBytes(2.5 * MAX_PIPE_MEMORY_BYTES);
const keptPipe = (maxFileBytes = MAX_PIPE_FILE_BYTES) => new KeptPipe(new StreamSource(Readable.from([content])), maxFileBytes);

async function readAll(source: ByteSource): Promise<Buffer> {
  const bytes = Buffer.alloc(content.length + 1);
  for (let at = 0; ;) {
    const read = await source.read(bytes, at, Math.min(bytes.length, at + 1_000_003));
    if (read === 0) return bytes.subarray(0, at);
    at += read;
  }
}

test.serial('a pipe beyond MAX_PIPE_MEMORY_BYTES can be read again and again', async (t) => {
  const pipe = keptPipe();
  for (let pass = 0; pass < 3; pass++) t.true(content.equals(await readAll(pipe.open())));
  await pipe.close();
});

for (const maxFileBytes of [0, MAX_PIPE_MEMORY_BYTES])
  test.serial(`no byte of a pipe is lost if the temporary file is full at ${maxFileBytes} bytes`, async (t) => {
    const pipe = keptPipe(maxFileBytes);
    await pipe.readToEnd(() => false);
    t.true(pipe.isWhole && !pipe.hasEnded);
    t.true(content.equals(await readAll(pipe.open())));
    t.false(pipe.isWhole);
    await pipe.close();
  });

/** The descriptors of this process that are temporary files of a pipe. */
function temporaryFiles(): string[] {
  const paths = readdirSync('/proc/self/fd').map((name) => `/proc/self/fd/${name}`);
  return paths.filter((path) => statSync(path, { throwIfNoEntry: false }) && /kafka-dissect-[\da-f-]{36}/.test(readlinkSync(path)));
}

(process.platform === 'linux' ? test.serial : test.skip)('the temporary file is private, has no name, and is closed', async (t) => {
  const pipe = keptPipe();
  await readAll(pipe.open());
  const stats = temporaryFiles().map((path) => statSync(path));
  t.like(stats, [{ nlink: 0, mode: 0o100600 }]);

  await pipe.close();
  t.deepEqual(temporaryFiles(), []);
});

for (const [title, ageSeconds] of [
  ['new packets', 0],
  ['old packets', 3600],
] as const)
  test.serial(`a pipe with ${title} is read before its end`, async (t) => {
    const frames = tcpConversation({ messages: sampleMessages(2), close: false });
    const seconds = Math.floor(Date.now() / 1000) - ageSeconds;
    const pipe = new PassThrough();
    pipe.write(pcapFile(frames.map((bytes, index) => ({ bytes, seconds, nanos: 1000 * index }))));

    let count = 0;
    for await (const _ of dissect(pipe)) if (++count === 2) pipe.end();
    t.is(count, 2);
  });
