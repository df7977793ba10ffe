import { spawn } from 'node:child_process';
import test from 'ava';
import { ended } from '../helpers/run-cli.ts';

const PLAIN = 'captures/kafka2.8-franz-v4.pcap';
const COMPRESSED = 'captures/kafka4.1-kafkajs-v2.pcap.gz';

/** Prints the number of exchanges of each kind of input. It needs its own process, since it mocks the timers before it loads the library. */
const program = (mockTimers: string) => `
  import { createReadStream, readFileSync } from 'node:fs';
  import { syncBuiltinESMExports } from 'node:module';
  import { mock } from 'node:test';

  ${mockTimers}
  syncBuiltinESMExports();

  const { dissect } = await import('kafka-dissect');
  for (const capture of [readFileSync('${PLAIN}'), createReadStream('${PLAIN}'), '${COMPRESSED}']) {
    let count = 0;
    for await (const _ of dissect(capture)) count++;
    console.log(count);
  }
`;

const run = (mockTimers: string) => ended(spawn(process.execPath, ['--no-warnings', '--input-type=module', '--eval', program(mockTimers)]));

test('the library reads a Buffer, a stream and a compressed file under mocked timers', async (t) => {
  const expected = await run('');
  t.regex(expected.stdout, /^8\n8\n[1-9]\d*\n$/);
  // This replaces the global timers, and those of node:timers and node:timers/promises.
  t.deepEqual(await run('mock.timers.enable();'), expected);
});
