import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import test from 'ava';
import type { Diagnostic } from '../../../src/diagnostics.ts';
import { MAX_KEPT_ARCHIVE_BYTES } from '../../../src/limits.ts';
import { readCapture } from '../../../src/pipeline/capture/open-capture.ts';
import { openCaptures } from '../../../src/pipeline/capture/open-captures.ts';
import { Step } from '../../../src/pipeline/capture/packet.ts';
import { tarArchive } from '../../helpers/archives.ts';
import { drain, MemorySource } from '../../helpers/capture-bytes.ts';
import { pcapFile } from '../../helpers/packets.ts';
import { scratchFile } from '../../helpers/scratch.ts';

/** Captures in reverse order of time, each larger than a read. */
const files = [3, 2, 1].map((seconds) => ({
  name: `${seconds}.pcap`,
  bytes: pcapFile([0, 1].map((nanos) => ({ seconds, nanos: 1000 * nanos, bytes: randomBytes(200_000) }))),
}));
const tar = tarArchive(files);
const compressed = gzipSync(tar);

/** Reads an archive as if it were a file, and counts how often that is opened again. */
async function read(bytes: Uint8Array, maxKeptBytes: number) {
  const diagnostics: Diagnostic[] = [];
  let reopened = 0;
  const options = { capture: 0, diagnostics: { report: (each: Diagnostic) => void diagnostics.push(each) }, maxKeptBytes };
  const reader = await readCapture(new MemorySource(bytes), 'archive', options, async () => {
    reopened++;
    return new MemorySource(bytes);
  });
  const packets = await drain(reader);
  return { reopened, result: { packets, diagnostics, inputBytesRead: reader.inputBytesRead } };
}

test('a tar.gz is decompressed once if it fits, and gives the same packets if it does not', async (t) => {
  const kept = await read(compressed, 2 * tar.length);
  const notKept = await read(compressed, tar.length - 1);

  t.deepEqual([kept.reopened, notKept.reopened], [0, files.length]);
  t.deepEqual(
    kept.result.packets.map(({ seconds }) => seconds),
    [1, 1, 2, 2, 3, 3],
  );
  t.deepEqual(kept.result, notKept.result);
});

test('a tar.gz that is cut short, or has a wrong checksum, gives the same packets and diagnostics whether or not it fits', async (t) => {
  const withWrongChecksum = Buffer.from(compressed);
  withWrongChecksum.writeInt32LE(~compressed.readInt32LE(compressed.length - 8), compressed.length - 8);

  for (const bytes of [compressed.subarray(0, -100_000), withWrongChecksum]) {
    const { result } = await read(bytes, 2 * tar.length);
    t.is(result.diagnostics.length, 1);
    t.deepEqual(result, (await read(bytes, 0)).result);
  }
});

test('a plain tar is not kept, nor is a tar.gz inside it', async (t) => {
  t.is((await read(tar, 2 * tar.length)).reopened, files.length);
  t.true((await read(tarArchive([{ name: 'inner.tar.gz', bytes: compressed }]), 2 * tar.length)).reopened >= files.length);
});

test('an archive is kept up to MAX_KEPT_ARCHIVE_BYTES, which several inputs share', async (t) => {
  // Only an archive in memory can be read on after its file was removed.
  async function isKept(shareOfLimit: number, others: readonly string[] = []): Promise<boolean> {
    const zeros = { name: 'zeros', bytes: new Uint8Array(shareOfLimit * MAX_KEPT_ARCHIVE_BYTES) };
    const path = scratchFile(t, 'archive', gzipSync(tarArchive([...files, zeros]), { level: 1 }));
    const reader = await openCaptures([path, ...others], { report() {} });
    while (reader.next() === Step.starved) await reader.fill();
    rmSync(path);
    return 1 + (await drain(reader)).length === 6;
  }

  t.true(await isKept(0.6));
  t.false(await isKept(1));
  t.true(await isKept(0.1, ['no-such-file.pcap']));
  t.false(await isKept(0.6, ['no-such-file.pcap']));
});
