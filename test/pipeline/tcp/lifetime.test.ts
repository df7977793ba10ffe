import { join } from 'node:path';
import test from 'ava';
import { TcpAnalyzer } from '../../../src/pipeline/tcp/analyzer/tcp-analyzer.ts';
import type { Direction } from '../../../src/pipeline/tcp/stream-sink.ts';
import { describeConfigsRequest, describeConfigsResponse } from '../../helpers/kafka-script.ts';
import { type Link, longCapture } from '../../helpers/long-capture.ts';
import { Flag } from '../../helpers/packets.ts';
import { readAll } from '../../helpers/read-all.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile, scratchFolder } from '../../helpers/scratch.ts';
import { run } from '../../helpers/segment-table.ts';

/** Rows 1 to 6. The next byte is 4 for the client and 11 for the server, and all is acknowledged. */
const begun = ['> 0 SYN', '< 0 SYN', '> 1', '> 1 abc', '< 1 x*10', '> 4'];
/** The table would take a reset's number for what its sender has sent, so these give their acknowledgments. */
const goesOn = (words = '') => [`> 4 def ack=11 ${words}`, '< 11 yz ack=7', '> 7 ack=13'];

/** `end`: who, how, and in which row. `missing`: the gaps of a connection that is dissected. */
const cases: readonly (readonly [title: string, rows: readonly string[], end: string | null, missing?: readonly string[]])[] = [
  ['a reset at the next byte', [...begun, '< 11 RST'], 'server reset 7'],
  ['a reset with a wrong checksum', [...begun, '< 11 RST bad', ...goesOn()], null],
  ['a reset at an acknowledged byte', [...begun, '< 3 RST', ...goesOn()], null],
  ['a reset at an acknowledged byte, then a FIN', [...begun, '< 3 RST', ...goesOn(), '< 13 FIN ack=7'], 'server closed 11'],
  ['a reset at an acknowledged byte, then one at the next', [...begun, '< 3 RST', '< 11 RST'], 'server reset 8'],
  ['a reset 1.9 GB ahead', [...begun, '< 1900000000 RST noack'], null],
  ['a reset 100 MB ahead', [...begun, '< 100000000 RST noack'], null],
  ['a reset after bytes that the capture lacks', [...begun, '< 111 RST'], 'server reset 7', ['<gap 100']],
  ['a reset ahead, then a stray one', [...begun, '< 111 RST', '< 3 RST t=10'], 'server reset 7', ['<gap 100']],
  ['a reset that gets a challenge ACK', [...begun, '< 111 RST', '> 4 ack=11'], null],
  ['a reset that is repeated after a challenge ACK', [...begun, '< 111 RST', '> 4 ack=11', '< 11 RST'], 'server reset 9'],
  ['a reset ahead that crosses an ACK', [...begun, '< 11 yz', '< 113 RST', '> 4 ack=13'], 'server reset 8', ['<gap 100']],
  ['a reset ahead on a connection that goes on minutes later', [...begun, '< 13 RST', ...goesOn('t=200')], null],
  ['a reset that is recorded before the last data', [...begun, '< 13 RST', '< 11 yz'], 'server reset 7'],
  ['a reset that data has overtaken', [...begun, '< 11 yz', '< 11 RST', '> 4 ack=13'], null],
  ['a reset before data that never arrived', [...begun, '< 11 yz', '< 11 RST', '< 11 yz t=1'], 'server reset 8'],
  ['a reset after a FIN', [...begun, '> 4 FIN', '< 11 RST'], 'client closed 7'],
  ['a FIN at an acknowledged byte', [...begun, '< 3 FIN', ...goesOn()], null],
  ['a FIN that answers a missing one', [...begun, '> 4 FIN ack=12'], 'server closed 7'],
  ['a reset that answers a missing FIN', [...begun, '> 4 RST ack=12'], 'server closed 7'],
  ['a FIN that answers a missing one after an ACK of its sender', [...begun, '< 12', '> 4 FIN ack=12'], 'server closed 8'],
  ['a FIN that answers a missing one behind a hole', [...begun, '< 15 yz', '> 4 ack=17', '> 4 FIN ack=18'], 'server closed 9', ['<gap 4']],
  ['a FIN that answers a missing one after missing data', [...begun, '> 4 ack=17', '> 4 FIN ack=18'], 'server closed 8', ['<gap 7']],
  ['a FIN after nothing but a keep-alive', ['> 1 ack=11', '> 1 abc ack=11', '< 10 ack=4', '> 4 FIN ack=11'], 'client closed 4'],
  ...[-5_000_000, 5_000_000].map(
    (seq) =>
      [
        `the reset of a half-open earlier connection ${seq} bytes away`,
        ['> 0 SYN', `< 0 ack=${seq}`, `> ${seq} RST noack`, '> 0 SYN t=1', '< 0 SYN ack=1', '> 1 abc ack=1', '< 1 FIN ack=4'],
        'server closed 7',
      ] as const,
  ),
];

for (const [title, rows, end, missing = []] of cases) {
  test(`${title}: ${end === null ? 'no end' : `${end.replace(/ \d+$/, '')}`}, whether the connection is dissected or ignored`, (t) => {
    for (const options of [{}, { ignoreAfter: 'abc' }, { clientIsn: 2 ** 31 - 3, serverIsn: -6 }]) {
      const analyzer = new TcpAnalyzer();
      const { events, ends } = run(rows, { ...options, analyzer });
      const analysed = analyzer
        .facts()
        .toArray()
        .map(({ endedBy, isReset, ended }) => ended && `${endedBy} ${isReset ? 'reset' : 'closed'} ${ended.number}`);
      t.deepEqual({ analysed, ends }, { analysed: [end], ends: [end] });
      const gaps = events.filter((event) => event.includes('gap'));
      if (!('ignoreAfter' in options)) t.deepEqual(gaps, missing);
    }
  });
}

function exchange(link: Link, id: number): Link {
  return link.send(0, describeConfigsRequest(id, 'orders')).send(1, describeConfigsResponse(id, 'orders')).packet(0, Flag.ack);
}

function resetAt(link: Link, direction: Direction, distance: number): Link {
  link.next[direction] += distance;
  link.packet(direction, Flag.rst);
  link.next[direction] -= distance;
  return link;
}

const textOf = async (...args: string[]) => String((await runCli([...args, '-q'])).stdout);

for (const distance of [-20, 3000, 1_900_000_000]) {
  test(`after an ignored reset ${distance} bytes away, findings, trace and extracts all say that the server closed`, async (t) => {
    const capture = longCapture((file) => {
      const link = resetAt(exchange(file.link().open(), 1), 1, distance);
      file.micros += 10e6;
      exchange(link, 2).send(0, describeConfigsRequest(3, 'orders')).packet(1, Flag.ack);
      link.packet(1, Flag.fin | Flag.ack).packet(0, Flag.fin | Flag.ack);
    });
    const path = scratchFile(t, 'reset.pcapng', capture);
    const [copied, redacted] = [join(scratchFolder(t), 'copied.pcapng'), join(scratchFolder(t), 'redacted.pcapng')];
    await runCli(['-w', copied, path]);
    await runCli(['-w', redacted, '--redact', path]);
    t.regex(await textOf('summary', '-f', 'ndjson', path), /"code":"closed-unanswered"/);
    for (const file of [path, copied, redacted]) {
      const { exchanges, codes } = await readAll(file);
      t.deepEqual([exchanges.map(({ status, reason }) => reason ?? status), codes], [['complete', 'complete', 'connection-closed'], []]);
      const trace = await textOf('trace', '-f', 'table', file);
      t.regex(trace, /server closed/);
      t.notRegex(trace, /(server|client) reset/);
    }
  });
}

test('after an ignored reset, a request that is never acknowledged is not blamed on the broker', async (t) => {
  const capture = longCapture((file) => {
    const link = exchange(resetAt(exchange(file.link().open(), 1), 1, -20), 2);
    const seq = link.next[0];
    link.send(0, describeConfigsRequest(3, 'orders'));
    for (let retransmission = 0; retransmission < 6; retransmission++) {
      file.micros += 200_000 * 2 ** retransmission;
      link.sendAt(0, seq, describeConfigsRequest(3, 'orders'));
    }
  });
  const path = scratchFile(t, 'cut.pcapng', capture);
  t.regex(await textOf('summary', '-f', 'ndjson', path), /"code":"never-acknowledged"/);
  t.notRegex(await textOf('trace', '-f', 'table', path), /reset/);
});

test('a redacted extract keeps a FIN that was answered by a reset', async (t) => {
  const capture = longCapture((file) => {
    const link = exchange(file.link().open(), 1).send(0, describeConfigsRequest(2, 'orders'));
    link.packet(0, Flag.fin | Flag.ack).packet(1, Flag.rst | Flag.ack);
  });
  const [path, redacted] = [scratchFile(t, 'fin.pcapng', capture), join(scratchFolder(t), 'redacted.pcapng')];
  await runCli(['-w', redacted, '--redact', path]);
  for (const file of [path, redacted]) {
    t.is((await readAll(file)).exchanges.at(-1)?.reason, 'connection-reset');
    t.regex(await textOf('trace', '-f', 'table', '--full', file), /client closed/);
  }
});
