import test from 'ava';
import { readCapture } from '../../../src/pipeline/capture/open-capture.ts';
import { Step } from '../../../src/pipeline/capture/packet.ts';
import { tarArchive, zipArchive } from '../../helpers/archives.ts';
import { MemorySource, readBytes } from '../../helpers/capture-bytes.ts';
import { pcapFile } from '../../helpers/packets.ts';
import { first, NOT_READ, notes } from './archived-files.ts';

// Needs its own process: it measures memory.

test('reads the captures among thousands of files, and names one of the others', async (t) => {
  const one = pcapFile([Uint8Array.of(1)]);
  const many = Array.from({ length: 3000 }, (_, index) =>
    index % 2 === 0 ? { name: `${index}.pcap`, bytes: one } : { name: `${index}.log`, bytes: notes.bytes },
  );
  for (const archive of [zipArchive(many), tarArchive(many)]) {
    const { packets, diagnostics } = await readBytes(archive, [], 4096);
    t.deepEqual([packets.length, packets.at(-1)?.number], [1500, 1500]);
    t.deepEqual(
      diagnostics.map(({ message, count }) => [message, count]),
      [
        [NOT_READ.replace('logs/notes.txt', '1.log'), undefined],
        ['one more like "1.log" isn\'t read', 1499],
      ],
    );
  }
});

/** Several times what garbage collection may leave lying about between two of its runs. */
const BOMB_BYTES = 256 << 20;

test.serial('skips a zip bomb without unpacking it, and reads one that begins as a capture in constant memory', async (t) => {
  const zeros = Buffer.alloc(BOMB_BYTES);
  const archive = zipArchive([
    { name: 'zeros', bytes: zeros },
    { name: 'bomb.pcap', bytes: Buffer.concat([first, zeros]) },
  ]);
  const sink = { report() {} };
  const reader = await readCapture(new MemorySource(archive, [1000]), 'bomb', { capture: 0, diagnostics: sink, readBytes: 1 << 16 });
  const before = process.memoryUsage().arrayBuffers;
  let most = 0;
  for (let step = reader.next(); step !== Step.ended; step = reader.next()) {
    if (step !== Step.starved) continue;
    await reader.fill();
    most = Math.max(most, process.memoryUsage().arrayBuffers - before);
  }
  t.true(reader.bytesRead > BOMB_BYTES);
  t.true(reader.bytesRead < 1.5 * BOMB_BYTES);
  t.true(most < BOMB_BYTES / 2, `${most} bytes`);
});
