import test from 'ava';
import { reassemble } from '../../helpers/segment-table.ts';

/** A server whose answers come from another address than requests go to, as on loopback where a service mesh redirects them. */
const rows = [
  {
    title: 'from the handshake on',
    segments: ['> 0 SYN', '< 0 SYN ack=1 host=9', '> 1', '> 1 abc', '< 1 xyz host=9', '> 4 def FIN', '< 4 FIN host=9'],
    comesOut: ['>abc', '<xyz', '>def', '>end', '<end', 'closed'],
  },
  {
    title: 'from a request on',
    segments: ['> 100 abc ack=50', '< 50 xyz ack=103 host=9', '> 103 def ack=53', '< 53 uvw ack=106 host=9'],
    comesOut: ['>abc', '<xyz', '>def', '<uvw', 'capture-ended'],
  },
  {
    title: 'from an answer on',
    segments: ['< 50 xyz ack=103 host=9', '> 103 def ack=53', '< 53 uvw ack=106 host=9'],
    comesOut: ['<xyz', '>def', '<uvw', 'capture-ended'],
  },
  {
    title: 'and not where the numbers are those of another connection of the same client',
    segments: ['> 100 abc ack=50', '< 900000 xyz ack=700000 host=9'],
    comesOut: ['>abc', 'capture-ended', '#1 <xyz', '#1 capture-ended'],
  },
];

for (const { title, segments, comesOut } of rows) {
  test(`the halves of a redirected connection are one, ${title}`, (t) => t.deepEqual(reassemble(segments), comesOut));
}

test('a redirected connection may be followed by the next one on the same port', (t) => {
  t.deepEqual(
    reassemble(['> 0 SYN', '> 1 abc', '< 0 SYN ack=1 host=9', '> 0 SYN isn=90000', '< 0 SYN isn=70000 ack=1 host=9', '> 1 def']),
    ['>abc', 'closed', '#2 >def', '#2 capture-ended'],
  );
});
