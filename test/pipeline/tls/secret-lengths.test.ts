import test from 'ava';
import { KeyLog } from '../../../src/pipeline/tls/key-log.ts';
import { SecretStore } from '../../../src/pipeline/tls/secret-store.ts';
import { runCli } from '../../helpers/run-cli.ts';

const RANDOM = '12'.repeat(32);

/** The length of the secret that is taken from a line, or why it is refused. */
function outcomeOf(label: 'CLIENT_RANDOM' | 'CLIENT_TRAFFIC_SECRET_0', bytes: number, zeros: number): number | string | undefined {
  const secrets = new SecretStore();
  const log = new KeyLog(secrets);
  log.read(Buffer.from(`${label} ${RANDOM} ${'ab'.repeat(bytes)}${'00'.repeat(zeros)}\n`));
  return secrets.of(RANDOM)?.[label]?.length ?? log.firstRefused?.fault;
}

test('zeros after a secret are left out, but not those at its end', (t) => {
  t.is(outcomeOf('CLIENT_TRAFFIC_SECRET_0', 32, 32), 32);
  t.is(outcomeOf('CLIENT_TRAFFIC_SECRET_0', 32, 16), 32);
  t.is(outcomeOf('CLIENT_TRAFFIC_SECRET_0', 31, 33), 32);
  t.is(outcomeOf('CLIENT_TRAFFIC_SECRET_0', 48, 16), 48);
  t.is(outcomeOf('CLIENT_RANDOM', 47, 17), 48);
});

test('a secret is refused with its length', (t) => {
  t.is(outcomeOf('CLIENT_TRAFFIC_SECRET_0', 64, 0), 'a secret of 64 bytes instead of 32 or 48');
  t.is(outcomeOf('CLIENT_RANDOM', 32, 0), 'a secret of 32 bytes instead of 48');
  t.is(outcomeOf('CLIENT_TRAFFIC_SECRET_0', 0, 64), 'a secret of 64 bytes that are all zero');
});

test('embedded secrets with zeros after them decrypt their connections', async (t) => {
  const { stdout } = await runCli(['test/data/tls/padded-secrets.pcapng.gz']);
  t.is(stdout.match(/"status":"complete"/g)?.length, 3);
});

test('embedded secrets that are too short are reported', async (t) => {
  const { stderr } = await runCli(['test/data/tls/cut-secrets.pcapng.gz']);
  t.regex(stderr, /the key log in the capture has a secret of \d\d bytes instead of 32 or 48/);
  t.notRegex(stderr, /no key log was read/);
});
