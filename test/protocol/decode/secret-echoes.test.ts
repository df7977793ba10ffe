import test from 'ava';
import { isSecretKey, mayBeSecretKey } from '../../../src/protocol/schema/secret-keys.ts';
import { describeConfigsRequest, request, response, string } from '../../helpers/kafka-script.ts';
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
    const messages = [...frames, ...frames, ...frames].map((bytes, at) => ({
      from: at % 2 === 0 ? ('client' as const) : ('server' as const),
      bytes,
    }));
    const file = scratchFile(t, 'a.pcap', pcapFile(tcpConversation({ messages })));
    for (const line of ['--api all', '--api all -V --hex', '--api all -f line', '-f configs', 'summary', `timeline --key ${KEY}`]) {
      const { code, stdout, stderr } = await runCli([...line.split(' '), file]);
      t.deepEqual([code, (stdout + stderr).includes(SECRET)], [0, false], line);
    }
    t.true((await runCli(['--api', 'all', file])).stdout.includes(shown));
    t.regex((await runCli(['--api', 'all', '--show-secrets', file])).stdout, new RegExp(`"response":.*${SECRET}`));
  });
}

test('the quick test passes every kind of secret key, and not the usual ones', (t) => {
  const words = 'password PASSWD passphrase secret secrets token credential credentials apiKey jaas.config keystore.certificate.chain';
  const passes = (key: string) => mayBeSecretKey(Buffer.from(key), key.length);
  for (const key of [...words.split(' '), 'truststore.certificates', 'basic.auth.user.info']) t.true(isSecretKey(key) && passes(key), key);
  t.false(['retention.ms', 'segment.bytes', 'cleanup.policy'].some(passes));
});
