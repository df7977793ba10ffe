import { once } from 'node:events';
import { closeSync, constants, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { writeAll } from '../../src/cli/io/write-all.ts';
import { linuxTest } from '../helpers/linux.ts';
import { ended, runScript, startCli } from '../helpers/run-cli.ts';
import { sampleCapture } from '../helpers/sample-capture.ts';
import { scratchFolder } from '../helpers/scratch.ts';

linuxTest('the command keeps its output blocking, so that it continues as soon as a full pipe has room', async (t) => {
  const child = startCli(['-']);
  child.stdin?.write(sampleCapture(2));
  await once(child.stdout as Readable, 'readable');

  const flagsOf = (fd: number) => /^flags:\s+(\d+)/m.exec(readFileSync(`/proc/${child.pid}/fdinfo/${fd}`, 'utf8'))?.[1] ?? '';
  const isBlocking = [1, 2].map((fd) => (Number.parseInt(flagsOf(fd), 8) & constants.O_NONBLOCK) === 0);
  child.stdin?.end();

  t.is((await ended(child)).code, 0);
  t.deepEqual(isBlocking, [true, true]);
});

// Another process that shares the pipe can make it non-blocking at any time.
linuxTest('writeAll loses nothing if a non-blocking pipe is full', async (t) => {
  const folder = scratchFolder(t);
  await runScript('mkfifo fifo', {}, folder);
  const fifo = openSync(join(folder, 'fifo'), constants.O_RDWR | constants.O_NONBLOCK);
  const bytes = Buffer.alloc(1 << 20, 'abcdefg');

  const reading = runScript(`sleep 0.1; head -c ${bytes.length} fifo > out`, {}, folder);
  writeAll(fifo, bytes);
  await reading;
  closeSync(fifo);

  t.true(readFileSync(join(folder, 'out')).equals(bytes));
});
