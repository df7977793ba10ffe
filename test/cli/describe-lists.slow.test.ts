import test from 'ava';
import { pageOf, tableOf } from '../analysis/queries/describe/page.ts';
import { captureOf, describeConfigs } from '../helpers/lab.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

const INCIDENT = 'captures/incident-max-message-bytes.pcap.gz';
const CONFIGS = [{ key: 'retention.ms', value: '1' }];

for (const [kind, title, type, names] of [
  ['topic', 'Topics', 'topic', 'invoices orders'],
  ['group', 'Groups', 'group', 'archiver shipping'],
  ['client', 'Clients', 'profile', 'archiver billing shipping checkout kafka-ui oncall-laptop terraform'],
  ['broker', 'Brokers', 'broker', '1 2 3'],
] as const) {
  test.serial(`describe ${kind}s lists them, and prints their rows in a pipe`, async (t) => {
    const page = await pageOf([`${kind}s`], INCIDENT, 120);
    const listed = tableOf(page, title).map((row) => row[kind]);
    t.is(listed.join(' '), names);
    t.notRegex(page, /Findings|Overrides/);
    t.notRegex(await pageOf([`${kind}s`, '--redact=k'], INCIDENT), /invoices|archiver|127\.0\.[12]0\./);

    const { stdout } = await runCli(['describe', INCIDENT, `${kind}s`]);
    t.is(stdout, (await runCli(['describe', '--rows', type, INCIDENT])).stdout);
    t.is(stdout.trim().split('\n').length, listed.length);
  });
}

test.serial('a library is named, guessed from the client id, or not seen', async (t) => {
  const libraryOf = async (id: string, file: string) =>
    tableOf(await pageOf(['clients'], file), 'Clients').find(({ client }) => client === id)?.['library'];
  t.is(await libraryOf('terraform', INCIDENT), 'kgo v1.22.4');
  t.is(await libraryOf('billing', INCIDENT), 'not seen');

  const script = [{ ...describeConfigs(0, 'topic:a', CONFIGS), clientId: 'rdkafka' }];
  t.is(await libraryOf('rdkafka', scratchFile(t, 'a.pcap', captureOf({ script }))), 'probably librdkafka');
});

test.serial('a long list is complete, and an empty one says so', async (t) => {
  const script = Array.from({ length: 30 }, (_, at) => describeConfigs(at, `topic:idle-${at}`, CONFIGS));
  const file = scratchFile(t, 'a.pcap', captureOf({ script }));
  t.is((await pageOf(['topics'], file)).match(/^ {2}idle-\d+/gm)?.length, 30);
  t.regex((await runCli(['describe', 'topics', file])).stderr, /topics without traffic have no rows; -f table lists them/);
  t.regex(await pageOf(['groups'], file), /No groups were seen/);
});

test.serial('describe topics --key shows that config', async (t) => {
  t.regex(await pageOf(['topics', '--key', 'cleanup.policy'], INCIDENT), /cleanup\.policy +delete/);
});
