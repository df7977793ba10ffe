import test from 'ava';
import { decodeFrame } from '../../../src/protocol/decode/decode-frame.ts';
import { maskEchoedSecrets } from '../../../src/protocol/decode/secret-echoes.ts';
import { bodyValue } from '../../../src/protocol/decode/values.ts';
import { messages } from '../../../src/protocol/schema/generated/messages.ts';
import { type MessageSide, Schemas } from '../../../src/protocol/schema/schemas.ts';
import { isSecretKey, mayBeSecretKey } from '../../../src/protocol/schema/secret-keys.ts';
import { describeConfigsRequest, request, response, string } from '../../helpers/kafka-script.ts';
import { alter, frame } from '../../helpers/lab.ts';
import { pcapFile, tcpConversation } from '../../helpers/packets.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';

const KEY = 's3.secret.key';
const SECRET = 'hunter2x';
const JAAS = `Module required password="${SECRET}"`;
const ONE = [0, 0, 0, 1];
const TOPIC = [2, ...string('t')];

const refusal = (value: string, message: string) => [
  request({ apiKey: 44, version: 0, correlationId: 1 }, [...ONE, ...TOPIC, ...ONE, ...string(KEY), 0, ...string(value), 0]),
  response(1, [0, 0, 0, 0, ...ONE, 0, 40, ...string(message), ...TOPIC]),
];
const config = [...string(KEY), ...string(SECRET)];
const cases = {
  'an error message repeats it': [
    refusal(SECRET, `Invalid value ${SECRET} for configuration ${KEY}`),
    `value ******** for configuration ${KEY}`,
  ],
  'an error message quotes a token of it': [refusal(JAAS, `Value not specified for key '${SECRET}'.`), "for key '********'."],
  'a long error message comes again and again': [refusal(SECRET, `${'long '.repeat(300)}${SECRET}!`), 'long ********!'],
  'a response does not mark its key': [
    [
      describeConfigsRequest(1, 't'),
      response(1, [0, 0, 0, 0, ...ONE, 0, 0, 255, 255, ...TOPIC, ...ONE, ...config, 0, 1, 0, ...ONE, ...config, 1]),
    ],
    '<redacted, 8 bytes>',
  ],
} as const;

for (const [title, [frames, shown]] of Object.entries(cases)) {
  test(`a secret stays hidden where ${title}`, async (t) => {
    const sent = [...frames, ...frames, ...frames].map((bytes, at) => ({
      from: at % 2 === 0 ? ('client' as const) : ('server' as const),
      bytes,
    }));
    const file = scratchFile(t, 'a.pcap', pcapFile(tcpConversation({ messages: sent })));
    for (const line of ['--api all', '--api all -V --hex', '--api all -f line', '-f configs', 'summary', `timeline --key ${KEY}`]) {
      const { code, stdout, stderr } = await runCli([...line.split(' '), file]);
      t.deepEqual([code, (stdout + stderr).includes(SECRET)], [0, false], line);
    }
    t.true((await runCli(['--api', 'all', file])).stdout.includes(shown));
    t.regex((await runCli(['--api', 'all', '--show-secrets', file])).stdout, new RegExp(`"response":.*${SECRET}`));
  });
}

const schemas = new Schemas();
schemas.add(messages);

/** What the write to broker 1 has after `num.io.threads=many`, and whether the capture has that part. */
type Write = 'no secret' | 'a secret' | 'a lost end' | 'no request';

/** The error message of a refused write, as it is printed. */
function printedMessage(write: Write, errorMessage: string): string {
  const last = write === 'no secret' ? 'log.cleaner.backoff.ms' : 'listener.name.a.plain.sasl.jaas.config';
  const { api, version, request } = alter(0, 'broker:1', [
    ['num.io.threads', 0, 'many'],
    [last, 0, 'Module required pin="Kq"tiger!7 ab\\143";'],
  ]);
  const response = { throttleTimeMs: 0, responses: [{ errorCode: 42, errorMessage, resourceType: 4, resourceName: '1' }] };
  const decode = (side: MessageSide, missingBytes = 0) => {
    const bytes = frame(api, version, side, { correlationId: 7, clientId: 'tool' }, side === 'request' ? request : response);
    const plan = schemas.plan(api, version, side);
    if (plan === null) throw new Error('no schema');
    return decodeFrame(plan, bytes, 0, bytes.length - missingBytes);
  };

  const decoded = decode('response');
  maskEchoedSecrets(write === 'no request' ? null : decode('request', write === 'a lost end' ? 46 : 0), decoded);
  return (bodyValue(decoded, null) as typeof response).responses[0]?.errorMessage ?? '';
}

const UNKNOWN: readonly Write[] = ['a lost end', 'no request'];
const SUSPECT: readonly Write[] = ['a secret', ...UNKNOWN];
const ANY: readonly Write[] = ['no secret', ...SUSPECT];

/** The parts between « and » must be masked, and nothing else. */
const errorMessages: readonly (readonly [writes: readonly Write[], message: string])[] = [
  [ANY, "Value not specified for key '«tiger»' in JAAS config"],
  [ANY, "Invalid login module control flag '«a' b»' in JAAS config"],
  [SUSPECT, "Unexpected token '«abc»' in the value"],
  [SUSPECT, 'Unexpected token "«7»" in the value'],
  [SUSPECT, "Config 'ssl.key.password' can't be '«it' s»' here"],
  [SUSPECT, "Unexpected text '«without an end»"],
  [['a secret'], 'The parser stopped at «tiger».'],
  [UNKNOWN, 'Invalid value «two words» for configuration ssl.key.password: Expected value to be a string'],
  [UNKNOWN, 'Invalid value «tiger» for configuration «plugin.pin»'],
  [UNKNOWN, 'Invalid value «tiger for configuration ssl.key.password; Invalid value x» for configuration num.io.threads'],
  [UNKNOWN, 'Cannot apply {ssl.key.password=«tiger», num.io.threads -> «other»}'],
  [UNKNOWN, 'The password «hunter2» is too weak'],
  [ANY, 'Invalid value many for configuration num.io.threads: Not a number of type INT'],
  [ANY, 'Invalid value 1e3X for configuration log.retention.ms: Not a number of type LONG'],
  [ANY, "Invalid config value for resource ConfigResource(type=BROKER, name='1'): Value must be at least 1"],
  [ANY, 'Cannot update these configs dynamically: [log.retention.hours]'],
  [ANY, "Config 'segment.ms' can't be altered on this broker type"],
  [ANY, 'JAAS config entry not terminated by semi-colon'],
  [ANY, 'Cluster authorization failed.'],
  [['no secret', 'a secret', 'a lost end'], "The value 'many' is not allowed"],
  [['no secret', 'a secret'], 'Failed to load SSL keystore /etc/kafka/a.jks of type JKS'],
  [['no secret'], "Unexpected token 'abc' in the value"],
];

for (const [writes, message] of errorMessages) {
  test(`an error message is masked as in ${message}`, (t) => {
    const expected = message.replaceAll(/«(.*?)»/g, (_, part: string) => '*'.repeat(part.length));
    for (const write of writes) t.is(printedMessage(write, message.replaceAll(/[«»]/g, '')), expected, write);
  });
}

test('the quick test passes every kind of secret key, and not the usual ones', (t) => {
  const words = 'password PASSWD passphrase secret secrets token credential credentials apiKey jaas.config keystore.certificate.chain';
  const passes = (key: string) => mayBeSecretKey(Buffer.from(key), 0, key.length);
  for (const key of [...words.split(' '), 'truststore.certificates', 'basic.auth.user.info']) t.true(isSecretKey(key) && passes(key), key);
  t.false(['retention.ms', 'segment.bytes', 'cleanup.policy'].some(passes));
});
