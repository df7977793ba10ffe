import test from 'ava';
import { unreadOf } from '../../helpers/read-all.ts';
import { scripted } from '../../helpers/tcp-script.ts';

const IN_FLIGHT = '5 > 3000 unseen';
const SACK = '< 0 lacks=3000 sack=2000';
const RETRANSMISSION = '> 1000 back=3000';
const END = ['50 > 1000', '60 < 0'];

const cases = [
  { title: 'a SACK before the first retransmission', rows: [`10 ${SACK}`, `20 ${RETRANSMISSION}`], gaps: ['capture-edge 2000'] },
  { title: 'a SACK after the first retransmission', rows: [`10 ${RETRANSMISSION}`, `20 ${SACK}`], gaps: ['capture-edge 2000'] },
  { title: 'a retransmission after new data', rows: ['10 > 500', '15 < 0 lacks=3500', '20 > 1000 back=3500'], gaps: ['capture-edge 2000'] },
  { title: 'a hole after the first segment', rows: ['10 > 1000', '20 > 700 unseen'], gaps: ['not-captured 700'] },
  {
    title: 'a retransmission and a later hole',
    rows: [`10 ${SACK}`, `20 ${RETRANSMISSION}`, '30 > 1000', '35 < 0', '40 > 700 unseen', '45 < 0 lacks=700 sack=300'],
    gaps: ['capture-edge 2000', 'not-captured 700'],
  },
  { title: 'a handshake', rows: ['0 > 0 SYN', '1 < 0 SYN', `10 ${SACK}`, '20 < 0'], gaps: ['not-captured 3000'] },
];

for (const { title, rows, gaps } of cases) {
  test(`the gaps of a capture that begins with ${title} are ${gaps.join(', ')}`, async (t) => {
    const unread = await unreadOf(scripted([IN_FLIGHT, ...rows, ...END]));
    const found = unread.filter(({ diagnostic }) => diagnostic === 'tcp-gap').map(({ reason, bytes }) => `${reason} ${bytes}`);
    t.deepEqual(found, gaps);
  });
}
