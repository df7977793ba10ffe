import { readdirSync, readFileSync } from 'node:fs';
import test from 'ava';
import { runCli } from '../../helpers/run-cli.ts';

const CAPTURE = 'captures/kafka4.1-java-tls1.3-client-certificate';
const secrets = readFileSync(`${CAPTURE}.keys`, 'utf8')
  .split('\n')
  .flatMap((line) => line.split(/[ :]/).slice(-1))
  .filter((secret) => /^[\da-f]{64,}$/i.test(secret));

/** The forms in which a secret could be printed. */
function formsOf(secret: string): string[] {
  const bytes = Buffer.from(secret, 'hex');
  // The middle of it in base64, whatever stands before.
  const base64 = [0, 1, 2].map((skipped) => bytes.subarray(skipped, skipped + 24).toString('base64'));
  return [secret.slice(0, 24), secret.slice(-24), ...base64].map((form) => form.toLowerCase());
}

const everything = ['--api', 'all', '--show-secrets', '--keylog', `${CAPTURE}.keys`, `${CAPTURE}.pcap`];
for (const words of [
  ['--format', 'ndjson', '--events', ...everything],
  ['--format', 'tree', '--full', '--hex', ...everything],
  ['summary', '--format', 'ndjson', '--show-secrets', '--keylog', `${CAPTURE}.keys`, `${CAPTURE}.pcap`],
  ['show', '1', '--format', 'tree', ...everything],
]) {
  test(`no secret of a key log is printed by: ${words.slice(0, 4).join(' ')}`, async (t) => {
    t.true(secrets.length > 3);
    const { stdout, stderr, code } = await runCli(words);
    t.is(code, 0);
    const printed = `${stdout}${stderr}`.replaceAll(/\s/g, '').toLowerCase();
    t.true(printed.includes('java-mtls'));
    for (const form of secrets.flatMap(formsOf)) t.false(printed.includes(form));
  });
}

test("the warning about an invalid key log doesn't quote its content", async (t) => {
  const key = readFileSync('test/data/tls/rsa.key.pem', 'utf8');
  const { stderr, code } = await runCli(['--keylog', 'test/data/tls/rsa.key.pem', `${CAPTURE}.pcap`]);
  t.is(code, 0);
  t.regex(stderr, /key-log-damaged: key log test\/data\/tls\/rsa\.key\.pem: it has no secret/);
  for (const line of key.split('\n').filter((each) => each.length > 30)) t.false(stderr.includes(line.slice(0, 30)));
});

test('a missing key log is reported, and the capture is still read', async (t) => {
  const { stderr, stdout, code } = await runCli(['--keylog', 'nowhere.keys', 'captures/kafka2.8-franz-v4.pcap']);
  t.is(code, 1);
  t.regex(stderr, /key-log-unreadable: key log nowhere\.keys: no such file/);
  t.true(stdout.length > 0);
});

test('secrets of several key logs are used together', async (t) => {
  const logs = readdirSync('captures').filter((name) => name.endsWith('.keys'));
  const options = logs.flatMap((name) => ['--keylog', `captures/${name}`]);
  const { stdout } = await runCli(['-q', '-f', 'ndjson', ...options, `${CAPTURE}.pcap`, 'captures/kafka4.1-tls-failing-handshakes.pcap']);
  t.is(stdout.trim().split('\n').length, 2);
});
