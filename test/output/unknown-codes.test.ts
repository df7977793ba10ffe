import test, { type ExecutionContext } from 'ava';
import { BROKER, GROUP, TOPIC } from '../../src/protocol/schema/enums.ts';
import { isSecretConfig } from '../../src/protocol/schema/secret-keys.ts';
import { secretStartIn } from '../../src/protocol/schema/secret-texts.ts';
import { alter, captureOf, describeConfigs, type ScriptedExchange } from '../helpers/lab.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { inTurn, screenOf } from './terminal-screen.ts';

const UNKNOWN_OPERATION = 4;
const UNKNOWN_TYPE = 64;
const WEEK = '604800000';

const read = describeConfigs(0, 'topic:orders', [{ key: 'retention.ms', value: WEEK, source: 1 }]);
const edit = alter(0, 'topic:orders', [['retention.ms', UNKNOWN_OPERATION, '1000']]);

async function outputOf(t: ExecutionContext, script: readonly ScriptedExchange[], ...args: string[]): Promise<string> {
  return (await runCli([...args, scratchFile(t, 'a.pcap', captureOf(...inTurn(script)))])).stdout;
}

test('an unknown operation gives an unknown value', async (t) => {
  const row = JSON.parse(await outputOf(t, [read, edit], 'timeline', '--rows', 'history'));
  t.deepEqual([row.by[0].op, row.from.value, row.to.value, row.to.isSet], ['UNKNOWN(4)', WEEK, null, null]);

  const findings = await outputOf(t, [read, edit], 'summary', '--rows', 'finding');
  t.regex(findings, /edited retention\.ms of topic .*orders.* with an unknown operation/);
  t.notRegex(findings, /retention-cut/);
});

test('no response contradicts an unknown operation', async (t) => {
  const screen = await screenOf(t, inTurn([read, alter(0, 'topic:orders', [['retention.ms', UNKNOWN_OPERATION, WEEK]]), read]));
  t.regex(screen, /unknown\(4\) retention\.ms/);
  t.notRegex(screen, /not confirmed/);
});

test('a key that Kafka does not define is a secret of a broker, and of an unknown type of resource', (t) => {
  const isHidden = (type: number) => isSecretConfig(type, 'vault.unseal');
  t.deepEqual([TOPIC, GROUP, BROKER, UNKNOWN_TYPE, 0].map(isHidden), [false, false, true, true, true]);
  t.false(isSecretConfig(UNKNOWN_TYPE, 'retention.ms'));
});

test("a secret's name may follow any punctuation in a list of headers", (t) => {
  for (const separator of [...'|;,&#~^!@$%*+/:.<>?§', ' | ', '||']) {
    const before = `Accept: text/csv${separator}x-api-key:`;
    t.is(secretStartIn(`${before} abc`), before.length, separator);
    t.is(secretStartIn(`Accept: text/csv${separator}X-Region: abc`), null, separator);
  }
  t.is(secretStartIn('Cannot open /etc/kafka/password: no such file'), null);
});
