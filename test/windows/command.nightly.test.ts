import { cpSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import anyTest, { type Implementation } from 'ava';
import { runCli, spawnCli } from '../helpers/run-cli.ts';
import { MISSING } from './needs.ts';
import { COMMAND, unbroken, Wine } from './wine.ts';

// Needs its own process: its hooks start Wine, and handle signals.

// The packed command on Node for Windows, under Wine. The tests share one console, so they run one at a time.

const SMALL = 'captures/kafka2.8-franz-v4.pcap';
const INCIDENT = 'captures/incident-max-message-bytes.pcap.gz';
/** The copy of INCIDENT, whose name needs quotes. */
const INCIDENT_COPY = 'R&D captures\\incident.pcap.gz';

const test = (title: string, body: Implementation<[]>) =>
  MISSING === '' ? anyTest.serial(title, body) : anyTest.skip(`${title} (needs ${MISSING})`, body);
let wine: Wine;

if (MISSING === '') {
  anyTest.before(async () => {
    wine = new Wine();
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
    process.once('exit', () => wine.stop());
    cpSync(SMALL, join(wine.folder, SMALL));
    cpSync(INCIDENT, join(wine.folder, INCIDENT_COPY.replace('\\', '/')));
    await wine.start();
  });
  anyTest.after.always(() => wine.stop());
}

test('Windows prints the same exchanges as Linux', async (t) => {
  t.like(wine.node(COMMAND, SMALL), { code: 0, stdout: (await runCli([SMALL])).stdout });
});

test('Windows reads a capture from a pipe, and writes to one', async (t) => {
  // The `type` of Wine's cmd.exe damages binary files, so Node makes the pipes.
  const program = `fs.writeSync(1, child_process.execFileSync(process.execPath, [process.argv[1]], { input: fs.readFileSync('${SMALL}') }))`;
  t.like(wine.node('-e', program, COMMAND), { code: 0, stdout: (await spawnCli(['-'], { input: readFileSync(SMALL) })).stdout });
});

test('Windows finds captures by a pattern in any case, and in a folder with a stray quote', (t) => {
  for (const word of ['CA*\\*.PCAP', 'captures"']) t.is(wine.node(COMMAND, word).stdout.match(/\n/g)?.length, 8, word);
});

test('Windows takes topics and keys whose commas PowerShell turned into spaces', async (t) => {
  const words = (separator: string) => ['--topic', `other${separator}invoices`, '--key', `a${separator}max.message.bytes`, '-f', 'line'];
  const { stdout } = await runCli([...words(','), INCIDENT]);
  t.regex(stdout, /invoices/);
  t.like(wine.node(COMMAND, ...words(' '), INCIDENT_COPY), { code: 0, stdout });
});

test('Windows writes a report, and discards one for NUL', (t) => {
  t.like(wine.node(COMMAND, 'report', INCIDENT_COPY, '-o', 'report.html'), { code: 0 });
  const page = readFileSync(join(wine.folder, 'report.html'), 'utf8');
  t.true(page.includes('Produce failed 30 times'));
  t.true(/<code>kafka-dissect timeline [^<]* &quot;R&amp;D captures\\incident.pcap.gz&quot;</.test(page));
  t.like(wine.node(COMMAND, 'report', SMALL, '-o', 'NUL'), { code: 0 });
  t.false(existsSync(join(wine.folder, 'NUL')));
});

// Both tests leave out colours, whose codes Wine's console counts as columns.

test('a Windows console shows the symbols of summary', async (t) => {
  const screen = await wine.type(`kafka-dissect summary --no-color "${INCIDENT_COPY}"`);
  t.regex(screen, /✖ +Produce failed 30 times/);
  // The first bytes of symbols in UTF-8, as code page 437 shows them.
  t.notRegex(screen, /[Γ┬]/);
});

test('a suggested command can be pasted into cmd.exe', async (t) => {
  const screen = await wine.type(`kafka-dissect summary --no-color --rows finding -f table "${INCIDENT_COPY}"`);
  const [, command = ''] = /Evidence +(kafka-dissect -f line .*)/.exec(unbroken(screen)) ?? [];
  t.regex(command, /--topic "invoices,\S+" .*"R&D captures\\incident.pcap.gz"$/, screen);
  await wine.type(`${command} > pasted.txt`);
  t.is(readFileSync(join(wine.folder, 'pasted.txt'), 'utf8').match(/MESSAGE_TOO_LARGE/g)?.length, 30);
});
