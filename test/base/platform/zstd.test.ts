import { constants, zstdCompressSync } from 'node:zlib';
import test from 'ava';
import * as browser from '../../../src/base/platform/browser/zstd.ts';
import * as node from '../../../src/base/platform/zstd.ts';

const CONTENT = 'a record';
/** The magic number, the descriptor and the content's size. */
const HEADER_BYTES = 6;
const CHECKSUM_BYTES = 4;

const intact = zstdCompressSync(CONTENT, { params: { [constants.ZSTD_c_checksumFlag]: 1 } });
const altered = Buffer.from(intact.toString('latin1').replace('record', 'rekord'), 'latin1');

for (const [platform, { decompressFrame, ZstdFrame }] of Object.entries({ Node: node, 'the browser': browser })) {
  test(`zstd in ${platform} refuses a whole frame that has a wrong checksum or is too large`, async (t) => {
    await browser.prepareZstd();

    t.is(decompressFrame(intact, CONTENT.length).toString(), CONTENT);
    t.throws(() => decompressFrame(altered, CONTENT.length), { message: /checksum/ });
    t.throws(() => decompressFrame(intact, CONTENT.length - 1), { instanceOf: RangeError });
  });

  test(`zstd in ${platform} verifies the checksum of a frame that comes in blocks`, async (t) => {
    await browser.prepareZstd();

    for (const bytes of [intact, altered]) {
      const frame = new ZstdFrame(() => {});
      t.teardown(() => frame.close());
      await frame.push(bytes.subarray(0, HEADER_BYTES), false);
      await frame.push(bytes.subarray(HEADER_BYTES, -CHECKSUM_BYTES), true);

      t.is(frame.lengthBytes, CONTENT.length);
      t.is(await frame.matches(bytes.subarray(-CHECKSUM_BYTES)), bytes === intact);
    }
  });
}
