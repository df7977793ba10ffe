import { stripVTControlCharacters } from 'node:util';
import test, { type ExecutionContext } from 'ava';
import { captureOf, describeConfigs, describeTogether } from '../helpers/lab.ts';
import { linuxTest } from '../helpers/linux.ts';
import { whyMissing } from '../helpers/maven.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { onTerminal } from '../helpers/terminal.ts';

/** Begins with a warning about bytes that are missing. */
const CAPTURE = 'captures/kafka2.8-gap-in-response-v4.pcap';
const WARNING = 'kafka-dissect: warning: ';
const PAGED = 'paged: ';

/** Drawn where reading takes long, and wiped off again. */
const BAR = /[█░]{20} .*? left|Reading: .*? requests?/gs;

/** What a terminal of 24 lines shows at last of a command whose pager marks each line. */
async function shownLines(command: string, pager = `sed 's/^/${PAGED}/'`): Promise<string[]> {
  const sent = await onTerminal(command, { PAGER: pager, NO_COLOR: '1' });
  return stripVTControlCharacters(sent).replaceAll(BAR, '').trimEnd().split('\n');
}

for (const command of ['', 'summary --full ', 'explain DescribeConfigs # ', '--help # ']) {
  linuxTest(`kafka-dissect ${command}prints more than a screen: all of it is paged, and warnings follow`, async (t) => {
    const lines = await shownLines(`kafka_dissect ${command}${CAPTURE}`);
    const paged = lines.filter((line) => line.startsWith(PAGED));
    t.true(paged.length >= 24);
    t.deepEqual(lines.slice(0, paged.length), paged);
    t.true(lines.slice(paged.length).every((line) => /^(kafka-dissect: | )/.test(line)));
  });
}

for (const command of ['traffic', '-f line --topic payments']) {
  linuxTest(`kafka-dissect ${command} prints less than a screen: the answer comes first, then the warnings`, async (t) => {
    const lines = await shownLines(`kafka_dissect ${command} ${CAPTURE}`);
    const end = lines.lastIndexOf('');
    t.true(lines[end + 1]?.startsWith(WARNING), lines[end + 1]);
    const answer = lines.slice(0, end);
    t.true(answer.length > 0);
    t.false(answer.some((line) => /^(kafka-dissect: |paged: )/.test(line)));
  });
}

for (const [title, command, pager] of [
  ['--no-pager', `kafka_dissect --no-pager ${CAPTURE}`, undefined],
  ['explain --no-pager', 'kafka_dissect explain --no-pager DescribeConfigs', undefined],
  ['PAGER=cat', `kafka_dissect ${CAPTURE}`, 'cat'],
  ['an empty PAGER', `kafka_dissect ${CAPTURE}`, ''],
  ['a pager that is not installed', `kafka_dissect ${CAPTURE}`, 'no-such-pager -x'],
  ['output into a pipe', `kafka_dissect ${CAPTURE} | cat`, undefined],
  ['a capture out of a pipe', `cat ${CAPTURE} | kafka_dissect`, undefined],
] as const) {
  linuxTest(`${title}: nothing is paged, and all is there`, async (t) => {
    const lines = await shownLines(command, pager);
    t.false(lines.some((line) => line.startsWith(PAGED)));
    t.true(command.includes('explain') || lines.some((line) => line.startsWith(WARNING)));
    t.regex(lines.join('\n'), /DescribeConfigs/);
  });
}

/** Prints megabytes, more than a pipe holds. */
const LONG_OUTPUT = 'kafka_dissect -f tree captures/incident-orders-retention.pcap.gz';

linuxTest('a pager that starts reading late gets the whole output', async (t) => {
  const [paged] = await shownLines(`${LONG_OUTPUT} -q -c 20`, 'sleep 1; cksum');
  const [direct] = await shownLines(`${LONG_OUTPUT} -q -c 20`, 'cksum');
  t.regex(paged ?? '', /^\d+ \d{6,}$/);
  t.is(paged, direct);
});

linuxTest("one exchange's output is not queued for a slow pager", async (t) => {
  const configs = Array.from({ length: 34 }, (_, index) => ({ key: `key${index}`, value: 'v' }));
  const script = [describeTogether(...Array.from({ length: 3000 }, (_, index) => describeConfigs(0, `topic:t${index}`, configs)))];
  const capture = scratchFile(t, 'a.pcap', captureOf({ script }));
  const preload = scratchFile(t, 'peak.cjs', "process.on('exit', () => console.log(process.resourceUsage().maxRSS * 1024));");
  const run = async (rest: string) =>
    (await shownLines(`NODE_OPTIONS='--require ${preload}' kafka_dissect -q -f tree ${capture}${rest}`, 'sleep 3; wc -c')).map(Number);
  const [[outputBytes = 0, peak = 0], [, smallPeak = 0]] = [await run(''), await run(' --depth 4')];
  t.true(outputBytes > 80e6, String(outputBytes));
  t.true(peak - smallPeak < outputBytes / 2, `${peak} against ${smallPeak}`);
});

linuxTest('quitting the pager ends the run with exit code 0, without reading to the end', async (t) => {
  const lines = await shownLines(`${LONG_OUTPUT} --verbose; echo "exit $?"`, 'head -1');
  t.is(lines.at(-1), 'exit 0');
  t.notRegex(lines.join('\n'), /read [\d,]+ packets/);
});

linuxTest('output is paged where the pipe to the pager has no file descriptor, as on Windows', async (t) => {
  const source = `const processes = require('node:child_process');
    const { spawn } = processes;
    processes.spawn = (...args) => {
      const child = spawn(...args);
      Object.defineProperty(child.stdin._handle, 'fd', { value: -1 });
      return child;
    };`;
  const preload = scratchFile(t, 'windows.cjs', Buffer.from(source));
  const lines = await shownLines(`NODE_OPTIONS='--require ${preload}' kafka_dissect -f tree ${CAPTURE}`);
  t.true(lines.filter((line) => line.startsWith(PAGED)).length >= 24);
});

linuxTest('with a pager, stderr is shown even if there is no output', async (t) => {
  t.regex(
    (await shownLines(`kafka_dissect --client-id nobody ${CAPTURE}`)).join('\n'),
    /^kafka-dissect: No exchange matches --client-id nobody/,
  );
  t.regex((await shownLines('kafka_dissect no-such.pcap')).join('\n'), /no such file/);
});

for (const command of ['', 'summary', 'describe topic orders', 'show 1', 'trace', 'decode 0000000d0012000000000001000361646d']) {
  linuxTest(`kafka-dissect ${command} reports a missing file before the pager starts, and again after it`, async (t) => {
    const capture = command.startsWith('decode') ? '' : 'captures/incident-max-message-bytes.pcap.gz';
    const lines = await shownLines(`stty rows 5; kafka_dissect ${command} ${capture} no-such.pcap; echo $?`);
    const kinds = lines.flatMap((line) => (line.startsWith(PAGED) ? 'output' : /no-such\.pcap.*no such file/.test(line) ? 'error' : []));
    t.regex(kinds.join(' '), /^error (output )+error$/);
    t.is(lines.at(-1), '1');
    t.false(lines.some((line) => line.startsWith(PAGED) && line.includes('no-such.pcap')));
  });
}

linuxTest('a missing file is reported once, before output that needs no pager', async (t) => {
  const lines = await shownLines(`kafka_dissect -f line --topic t-001 ${CAPTURE} no-such.pcap`);
  t.regex(lines[0] ?? '', /no such file/);
  t.is(lines.filter((line) => line.includes('no-such.pcap')).length, 1);
});

(whyMissing('less') === null ? linuxTest : test.skip)('less shows arrows where no locale is set', async (t) => {
  const environment = { PAGER: 'less +d +q', NO_COLOR: '1', LANG: '', LC_ALL: '', LC_CTYPE: '' };
  t.regex(await onTerminal(`kafka_dissect -q ${CAPTURE}`, environment), / → /);
});

/** A pager's command that sends Ctrl-C to the foreground of its terminal, and survives it as less does. */
const CTRL_C = `sh -c 'trap "" INT; kill -s INT 0; sleep 0.5'`;

linuxTest('Ctrl-C in the pager does not end the reading', async (t) => {
  const command = `trap : INT; ${LONG_OUTPUT} -q -c 200; echo "exit $?"`;
  const whole = await shownLines(command, 'cksum');
  t.regex(whole.join('\n'), /^\d+ \d{6,}\nexit 0$/);
  t.deepEqual(await shownLines(command, `${CTRL_C}; ${CTRL_C}; cksum`), whole);
});

/** Sends a signal to the command once it handles signals, which is when it begins to read. */
function signalledAtStart(t: ExecutionContext, signal: string): string {
  const source = `let isSent = false;
    process.on('newListener', (name) => {
      if (name !== 'SIGTERM' || isSent) return;
      isSent = true;
      queueMicrotask(() => process.kill(process.pid, '${signal}'));
    });`;
  return `NODE_OPTIONS='--require ${scratchFile(t, 'signal.cjs', source)}'`;
}

for (const signal of ['SIGINT', 'SIGTERM']) {
  linuxTest(`a summary that ${signal} cut short says so at the top of the pager, and after it`, async (t) => {
    const command = 'kafka_dissect summary -q --full captures/incident-orders-retention.pcap.gz';
    const lines = await shownLines(`stty rows 2; ${signalledAtStart(t, signal)} ${command}`);
    t.regex(lines[0] ?? '', /^paged: kafka-dissect: warning: reading was interrupted after [\d,]+ packets/);
    t.true(lines.some((line) => line.startsWith(`${WARNING}reading was interrupted`)));
    t.notRegex((await shownLines(command)).join('\n'), /reading was interrupted/);
  });
}

for (const options of ['-i', 'i', '-Pprompt', '-R']) {
  (whyMissing('less') === null ? linuxTest : test.skip)(`less shows colours with LESS=${options}`, async (t) => {
    const sent = await onTerminal(`kafka_dissect -q ${CAPTURE}`, { PAGER: 'less +d +q', LESS: options });
    t.regex(sent, /\u001b\[38;5;/);
    t.notRegex(sent, /ESC/);
  });
}

linuxTest("the user's options for less are kept", async (t) => {
  t.deepEqual(await shownLines(`LESS=-i kafka_dissect -q ${CAPTURE}`, 'echo "$LESS"'), ['-R -i']);
});
