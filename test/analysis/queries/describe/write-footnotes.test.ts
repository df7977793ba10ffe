import test from 'ava';
import { captureOf } from '../../../helpers/lab.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { batch, produce } from '../../../helpers/traffic-lab.ts';
import { pageOf, textOf } from './page.ts';

const CHECKSUM_OFFSET = 17;

/** Writes two records, always with the same sequence number and the same offset in the response. */
function write(at: number, checksum: number) {
  const records = batch(2, { producerId: 7, sequence: 0 });
  records.writeInt32BE(checksum, CHECKSUM_OFFSET);
  return produce(at, { 'orders-0': { baseOffset: 40, records: [records] } });
}

for (const [about, checksums, expected] of [
  ['two new batches', [1, 2, 3], /4 records of .* All of those were new records/],
  ['a retry and two new batches', [1, 1, 2, 3], /6 records of .* 4 of those were new records/],
] as const) {
  test(`a topic's page counts the new records with a used sequence number in ${about}`, async (t) => {
    const capture = captureOf({ script: checksums.map((checksum, at) => write(at, checksum)) });
    t.regex(textOf(await pageOf(['topic', 'orders'], scratchFile(t, 'a.pcap', capture)), 'Writers'), expected);
  });
}
