import { execFileSync } from 'node:child_process';
import test from 'ava';
import { withValuesAtOptions } from '../../../src/output/shell.ts';
import { wrapCommand } from '../../../src/output/wrap.ts';
import { kafkaCommand } from '../../../src/protocol/schema/kafka-commands.ts';
import { type CommandValues, fillPlaceholders } from '../../../src/wording/filled-commands.ts';
import { message, messageText, typed } from '../../../src/wording/message.ts';
import { connectionFrom, exchange } from '../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { captureOf } from '../../helpers/lab.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { findingsIn } from '../rules/scene.ts';

const HUNG = 'test/data/progress/hung-for-100-seconds.pcap.gz';
const DENIED = 'captures/incident-orders-retention.pcap.gz';
const HOSTILE = [
  '$(id)',
  '`id`',
  'a;id',
  'a|b',
  "a'b",
  'a"b',
  'a\nb',
  'a\n',
  '-x',
  '--delete',
  '~',
  'a&b',
  'a\\',
  'é',
  '\u001b[2J',
  '%PATH%',
];
/** These are safe only between quotes. */
const QUOTABLE = ['a b', '*', 'a/b', 'CN=app,OU=Order Team', 'a+b@example.com'];
const COMMAND = 'tool --allow-principal User:NAME --topic TOPIC --group GROUP --transactional-id TRANSACTIONAL_ID';

function filled(name: string): string {
  return messageText(
    fillPlaceholders([kafkaCommand(COMMAND)], { principal: `User:${name}`, topic: name, group: name, transactionalId: name }),
  );
}

async function adviceIn(capture: Parameters<typeof findingsIn>[0]): Promise<string> {
  return (await findingsIn(capture)).flatMap(({ advice }) => advice ?? []).join('\n');
}

/** A client without a login would get no command, so this one logs in as alice. */
function refusedGroup(group: string) {
  const authBytes = Buffer.from('\0alice\0secret').toString('base64');
  const refusal = { errorCode: errorCodeOf('GROUP_AUTHORIZATION_FAILED'), nodeId: -1, host: '', port: -1 };
  return connectionFrom('app', [
    exchange(0, 'SaslHandshake', 1, { mechanism: 'PLAIN' }, { errorCode: 0, mechanisms: ['PLAIN'] }),
    exchange(0.5, 'SaslAuthenticate', 1, { authBytes }, { errorCode: 0, errorMessage: null, authBytes: '', sessionLifetimeMs: 0 }),
    exchange(1, 'FindCoordinator', 3, { key: group, keyType: 0 }, refusal),
  ]);
}

test('plain names are filled in', (t) => {
  t.is(filled('a.B_1-c'), 'tool --allow-principal User:a.B_1-c --topic a.B_1-c --group a.B_1-c --transactional-id a.B_1-c');
});

test('a name with spaces or signs is quoted, and a shell reads it unchanged, also if the command is wrapped', (t) => {
  for (const name of QUOTABLE) {
    const wrapped = wrapCommand(withValuesAtOptions(filled(name)), 20, false).join('\n');
    const words = execFileSync('sh', ['-c', `printf '%s\\n' ${wrapped}`], { encoding: 'utf8' }).trimEnd();
    t.is(words, ['tool', '--allow-principal', `User:${name}`, '--topic', name, '--group', name, '--transactional-id', name].join('\n'));
  }
});

test('any other name keeps its placeholder', (t) => {
  for (const name of [...HOSTILE, '']) t.is(filled(name), COMMAND, name);
});

const CONFIG_COMMAND = 'tool --topic-id TOPIC_ID --partition PARTITION --broker NODE_ID --delete-config KEY --add-config SETTING';
const filledConfigCommand = (values: CommandValues) => messageText(fillPlaceholders([kafkaCommand(CONFIG_COMMAND)], values));

test('ids, numbers and configs are filled in', (t) => {
  const settings = [{ key: 'c.d', value: '-1' }];
  t.is(
    filledConfigCommand({ topicId: 'a-B_1', partition: 0, nodeId: '0', deletedKeys: ['a', 'b'], settings }),
    'tool --topic-id a-B_1 --partition 0 --broker 0 --delete-config a,b --add-config c.d=-1',
  );
});

test('an id or a config that a shell would interpret keeps a placeholder', (t) => {
  for (const text of [...HOSTILE, ...QUOTABLE].filter((each) => !each.startsWith('-'))) {
    const settings = [{ key: text, value: '1' }];
    t.is(filledConfigCommand({ topicId: text, nodeId: text, deletedKeys: ['a', text], settings }), CONFIG_COMMAND, text);
    t.regex(filledConfigCommand({ settings: [{ key: 'a', value: text }] }), / --add-config a=OLD_VALUE$/, text);
  }
});

test('a placeholder inside a value from the capture stays', (t) => {
  t.is(messageText(fillPlaceholders(message`it said ${typed('text', '--group GROUP')}`, { group: 'billing' })), 'it said "--group GROUP"');

  const withTopic = fillPlaceholders([kafkaCommand('tool --topic TOPIC')], { topic: 'GROUP' });
  t.is(messageText(fillPlaceholders(withTopic, { group: 'billing' })), 'tool --topic GROUP');
});

test('advice names the group, the topic and the user', async (t) => {
  t.regex(await adviceIn(HUNG), /kafka-consumer-groups --bootstrap-server BROKER --describe --group claims-readers /);
  t.regex(
    await adviceIn(DENIED),
    /kafka-acls --bootstrap-server BROKER --add --allow-principal User:bob --operation DescribeConfigs --topic orders/,
  );
  t.regex(await adviceIn([refusedGroup('billing')]), /--allow-principal User:alice --operation DESCRIBE --group billing\)/);
});

test('a hostile name from a capture does not get into a command', async (t) => {
  for (const name of HOSTILE) t.regex(await adviceIn([refusedGroup(name)]), /--operation DESCRIBE --group GROUP\)/, name);
});

for (const format of ['table', 'ndjson'])
  test(`--redact replaces the names in commands, with -f ${format}`, async (t) => {
    const path = scratchFile(t, 'refused.pcap', captureOf(refusedGroup('billing')));
    const { stdout } = await runCli(['summary', '--redact', '-f', format, path]);

    t.regex(stdout, /--allow-principal User:user-\w+ --operation DESCRIBE --group group-\w+/);
    t.notRegex(stdout, /alice|billing/);
  });

test('`commands` lists the commands of the advice, also with --redact', async (t) => {
  const path = scratchFile(t, 'refused.pcap', captureOf(refusedGroup('billing')));
  for (const options of [[], ['--redact']]) {
    const { stdout } = await runCli(['summary', '--rows', 'finding', '-f', 'ndjson', ...options, path]);
    const rows = stdout.split('\n').flatMap((line) => (line ? JSON.parse(line) : []));
    const { commands, advice } = rows.find(({ code }) => code === 'right-missing');

    t.regex(commands[0], /^kafka-acls --bootstrap-server BROKER --add .* --group (billing|group-\w+)$/);
    t.deepEqual(commands, advice.match(/kafka-acls( --[\w-]+( (?!--)[^ ;)]+)?)+/g));
  }
});
