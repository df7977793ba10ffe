import { resolve } from 'node:path';
import test from 'ava';
import { cliPath } from '../helpers/run-cli.ts';
import { SMALL_JAVA, startKafka4 } from './broker.ts';
import { kafkaLibraries } from './libraries.ts';
import { whyNotLive } from './proof.ts';
import { Running, stopAll, until } from './running.ts';

const RELEASE = '4.3.0';
const WAIT_MS = 60_000;
const CTRL_C = '\x03';
const LEAVE_SCREEN = '\x1b[?1049l';
const why = whyNotLive();

const lagsIn = (text: string) =>
  Array.from(text.matchAll(/billing +(invoices-\d) +(\d+)/g), ([, partition, lag]) => `${partition} ${lag}`).sort();

test.after.always(stopAll);

(why === null ? test : test.skip)(
  `traffic -i redraws a terminal, and after Ctrl-C has the broker's own lag${why ? ` (skipped: ${why})` : ''}`,
  async (t) => {
    t.timeout(10 * 60_000);
    const broker = await startKafka4(RELEASE);
    const java = async (task: string) => {
      const program = resolve('test', 'live', 'clients', 'LagWithJava.java');
      const client = new Running('java', [...SMALL_JAVA, '-cp', kafkaLibraries(RELEASE), program, broker.open, task]).keepStdout();
      await client.succeeded();
      return client.words;
    };
    const command = `stty cols 80 rows 24; exec '${process.execPath}' '${cliPath}' traffic -i lo --filter 'port ${broker.open.split(':')[1]}'`;
    const env = { ...process.env, TERM: 'xterm', SHELL: '/bin/sh', NO_COLOR: '1' };
    const terminal = new Running('script', ['-qec', command, '/dev/null'], { env }).keepStdout();
    const shows = (pattern: RegExp) =>
      until(
        () => `${pattern} in ${terminal.words.slice(-3000)}`,
        () => pattern.test(terminal.words),
        WAIT_MS,
      );

    await shows(/Ctrl-C/);
    await java('work');
    await shows(/invoicer → invoices .* 1,000/);
    await shows(/retention\.ms/);
    terminal.child.stdin?.write(CTRL_C);
    t.is(await terminal.ended(), 130);

    const totals = terminal.words.split(LEAVE_SCREEN)[1] ?? '';
    t.regex(totals, /from invoicer +1,000 .*\r\n.*to billing-1 \(billing\)/);
    // The broker is asked for the lag only after the capture has ended, so kafka-dissect cannot have taken it from that response.
    const expected = lagsIn(await java('ask'));
    t.is(expected.length, 3);
    t.deepEqual(lagsIn(totals), expected);
  },
);
