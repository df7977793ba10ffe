import test from 'ava';
import { run, type TableOptions } from '../../helpers/segment-table.ts';

interface Row {
  title: string;
  segments: string[];
  comesOut: string[];
  options?: TableOptions;
}

/** A handshake, and as many segments as it takes to know what the checksums say: the next byte is 9. */
const begun = ['> 0 SYN', '< 0 SYN', '> 1', ...'abcdefgh'.split('').map((letter, i) => `> ${i + 1} ${letter}`)];

const rows: Row[] = [
  {
    title: 'a hole in unwanted bytes is reported as a gap',
    segments: [...begun, '> 12 lmn', '< 1 ack=15', '> 15 op'],
    comesOut: ['>abcdefgh', '>gap 3', '>lmnop', 'capture-ended'],
  },
  {
    title: 'late segments fill a hole in unwanted bytes',
    segments: [...begun, '> 14 n', '> 9 ij', '> 12 l', '> 11 k', '> 13 m', '< 1 ack=15'],
    comesOut: ['>abcdefghijklmn', 'capture-ended'],
  },
  {
    title: 'a late segment in the middle of a hole leaves two gaps',
    segments: [...begun, '> 14 n', '> 11 k', '< 1 ack=15'],
    comesOut: ['>abcdefgh', '>gap 2', '>k', '>gap 2', '>n', 'capture-ended'],
  },
  {
    title: 'unwanted bytes that come after their gap was reported are late',
    segments: [...begun, '> 12 l', '< 1 ack=13 t=2', '> 13 m t=9', '> 15 o t=9.1', '> 9 i t=9.2'],
    comesOut: ['>abcdefgh', '>gap 3', '>lm', '>late 1', '>gap 1', '>o', 'capture-ended'],
  },
  {
    title: 'unwanted bytes that were not acknowledged may be retransmitted, however late',
    segments: [...begun, '< 1 x ack=9', '> 12 l', '> 13 m t=9', '> 15 o t=9.1', '> 9 ijk t=9.2', '> 14 n t=9.3'],
    comesOut: ['>abcdefgh', '<x', '>ijklmno', 'capture-ended'],
  },
  {
    title: 'a damaged segment shows no hole in unwanted bytes',
    segments: [...begun, '> 40 zzz bad', '> 9 ijk', '> 12 lmn'],
    comesOut: ['>abcdefghijklmn', '>damaged-copy 3', 'capture-ended'],
  },
  {
    title: 'a hole that reaches into wanted bytes is waited for',
    segments: [...begun, '> 12 lmn', '> 9 ijk'],
    comesOut: ['>abcdefghijklmn', 'capture-ended'],
    options: { wanted: [10, 11] },
  },
];

for (const { title, segments, comesOut, options } of rows) {
  test(title, (t) => {
    t.deepEqual(run(segments, { wanted: [0, 0], ...options }).events, comesOut);
  });
}
