import { stripVTControlCharacters } from 'node:util';
import test from 'ava';
import { linuxTest } from '../helpers/linux.ts';
import { runInProcess } from '../helpers/run-cli.ts';
import { onTerminal } from '../helpers/terminal.ts';

const CAPTURE = 'captures/kafka4.1-refused-bob-v1.pcap';
const INCIDENT = 'captures/incident-orders-retention.pcap.gz';
const TLS = 'captures/kafka4.1-tls-failing-handshakes';
/** Columns that no table fills. */
const WIDEST = 1000;

/** Every command that prints for the eye. The letters of `--hex`, which colours replace, are left to its own tests. */
const commands = [`-q ${CAPTURE}`, `-q -f line ${CAPTURE}`, `-q -f configs ${CAPTURE}`];
const tables = [
  `summary -q ${INCIDENT}`,
  `summary -q --rows api ${INCIDENT}`,
  `summary -q ${TLS}.pcap`,
  `summary -q --keylog ${TLS}.keys ${TLS}.pcap`,
  `timeline -q ${INCIDENT}`,
  `diff -q --left @18:14:30 --right @18:17:00 ${INCIDENT}`,
];

async function shown(command: string, columns: number, colour: 'always' | 'never'): Promise<string[]> {
  const { code, stdout, stderr } = await runInProcess(['--color', colour, ...command.split(' ')], { columns, rows: 24 });
  if (code !== 0) throw new Error(stderr.toString());
  return stdout
    .toString()
    .split('\n')
    .map((line) => line.trimEnd());
}

for (const columns of [80, 120, 200]) {
  for (const command of [...commands, ...tables]) {
    test.serial(`${columns} columns: colours change nothing but colours in kafka-dissect ${command}`, async (t) => {
      const [coloured, plain] = [await shown(command, columns, 'always'), await shown(command, columns, 'never')];
      t.true(coloured.join('').includes('\u001b['));
      t.deepEqual(
        coloured.map((line) => stripVTControlCharacters(line).trimEnd()),
        plain,
      );
      t.deepEqual(
        plain.filter((line) => [...line].length > columns),
        [],
      );
    });
  }
}

for (const command of ['explain DescribeConfigs', 'explain Fetch', '--help', 'show --help', 'summary --help']) {
  linuxTest(`no line of kafka-dissect ${command} exceeds a terminal of 80 columns`, async (t) => {
    const lines = (await onTerminal(`kafka_dissect ${command}`, { NO_COLOR: '1' }, 80)).split('\n');
    t.deepEqual(
      lines.filter((line) => [...line].length > 80),
      [],
    );
  });
}

for (const command of tables) {
  test.serial(`no word of kafka-dissect ${command} is split on a terminal of 80 columns`, async (t) => {
    // A key and its value are two words.
    const words = async (columns: number) => new Set((await shown(command, columns, 'never')).join(' ').split(/\s+|(?<==)/));
    const whole = await words(WIDEST);
    t.deepEqual(
      [...(await words(80))].filter((word) => word !== '\\' && !whole.has(word)),
      [],
    );
  });
}
