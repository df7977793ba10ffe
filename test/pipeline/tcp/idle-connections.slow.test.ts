import test from 'ava';
import { run } from '../../helpers/segment-table.ts';

const CONNECTIONS = 10_000;

const lives = [
  { what: 'with only one FIN in the capture', rows: ['> 0 SYN', '< 0 SYN ack=1', '> 1 a', '> 2 FIN'], isOver: true },
  { what: 'of which one direction is captured', rows: ['> 0 SYN', '> 1 a', '> 2 FIN'], isOver: true },
  { what: 'whose SYN got no response', rows: ['> 0 SYN'], isOver: true },
  { what: 'that are only silent', rows: ['> 0 SYN', '< 0 SYN ack=1', '> 1 a'], isOver: false },
];
for (const { what, rows, isOver } of lives) {
  test(`in a long capture, connections ${what} are ${isOver ? 'freed' : 'kept'}`, (t) => {
    const all = Array.from({ length: CONNECTIONS }, (_, at) => rows.map((row) => `${row} port=${10_000 + at} t=${at}`));
    const { openConnections, diagnostics, reassembler } = run(all.flat());
    t.true(isOver ? openConnections < CONNECTIONS / 4 : openConnections === CONNECTIONS, `${openConnections} are open`);
    t.is(reassembler.connections, CONNECTIONS);
    t.deepEqual(diagnostics, []);
  });
}
