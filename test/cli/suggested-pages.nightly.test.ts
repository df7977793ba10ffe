import { readdirSync } from 'node:fs';
import test from 'ava';
import { unwrapped } from '../../src/base/text/no-break.ts';
import { alter, captureOf, describeConfigs, metadata } from '../helpers/lab.ts';
import { linuxTest } from '../helpers/linux.ts';
import { runCli, runInProcess, runScript } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

const INCIDENT = 'captures/incident-max-message-bytes.pcap.gz';
const FINDINGS = 'test/data/findings';
const STUCK = 'test/data/cluster/poison-record.pcap.gz';
const WIDE = { columns: 2000, rows: 50 };

async function shown(words: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runInProcess([...words, '--no-color'], WIDE);
  if (code !== 0) throw new Error(`${words.join(' ')}: ${stderr}`);
  return unwrapped(stdout.toString());
}

/** The findings on a terminal, each with its labelled commands. */
async function findings(...words: readonly string[]) {
  const blocks = (await shown(['summary', '--rows', 'finding', ...words])).split(/^ +[✖•└] {2}/m).slice(1);
  return blocks.map((block) => {
    const [title = ''] = block.split('\n');
    const commands = Array.from(block.matchAll(/^ +(Details|Evidence) +kafka-dissect (.*)/gm), ([, label, text]) => `${label}: ${text}`);
    return { title, code: /^ +When .*\(finding code: (\S+)\)$/m.exec(block)?.[1], commands };
  });
}

/** Pastes each suggested page into a shell, and returns the titles of the findings that their pages don't list. */
async function missingFromPages(file: string): Promise<{ readonly pages: number; readonly missing: string[] }> {
  const [pages, missing] = [new Map<string, string>(), [] as string[]];
  for (const { title, code, commands } of await findings(file)) {
    const command = /^Details: (describe .*)/.exec(commands[0] ?? '')?.[1];
    if (command === undefined) continue;
    if (!pages.has(command)) {
      const words = (await runScript(`printf '%s\\0' ${command}`)).stdout.split('\0').slice(0, -1);
      pages.set(command, await shown([...words, '--full']));
    }
    const page = pages.get(command) ?? '';
    // A page has the notice of a change among its changes.
    if (!page.includes(code === 'config-changed' ? '\nChanges' : title)) missing.push(`${command}: ${title}`);
  }
  return { pages: pages.size, missing };
}

const cases: readonly (readonly [file: string, code: string, options: readonly string[], commands: RegExp])[] = [
  [STUCK, 'consumer-stuck', [], /^Details: describe group \S+ \S+\nDetails: show record:signups-1@9 --show-records /],
  [STUCK, 'consumer-stuck', ['--redact=k'], /^Details: -f line --api Fetch --full [^\n]*--redact \S+$/],
  [INCIDENT, 'change-broke-requests', [], /^Details: describe topic invoices \S+$/],
  [INCIDENT, 'change-broke-requests', ['--until', '+25s'], /^Details: describe topic invoices --until \+25s \S+$/],
  [INCIDENT, 'change-broke-requests', ['--until', '+10s'], /^Details: describe topic invoices \S+$/],
  [INCIDENT, 'change-broke-requests', ['--client-id', 'billing'], /^Details: describe topic invoices \S+$/],
  ['test/data/cluster/broker-killed.pcap.gz', 'broker-stopped', [], /^Details: describe broker 1 \S+\nDetails: trace /],
  ['test/data/cluster/acl-deleted.pcap.gz', 'change-broke-requests', [], /^Details: describe topic claims \S+\nDetails: -f line /],
  // Only an ACL names the topic.
  ['test/data/cluster/acl-deleted.pcap.gz', 'cluster-changed', [], /^Details: -f line [^\n]*$/],
  [`${FINDINGS}/brokers-advertise-one-address.pcap.gz`, 'address-shared', [], /^Details: -f line [^\n]*$/],
  [`${FINDINGS}/librdkafka-spins.pcap.gz`, 'fetch-busy-loop', [], /^Details: describe client rdkafka \S+\nDetails: -f line /],
  [`${FINDINGS}/commits-one-too-low.pcap.gz`, 'commit-too-low', [], /^Details: describe group refunding \S+$/],
  [`${FINDINGS}/buffer-fetch-at-client.pcap.gz`, 'window-limited', [], /^Details: describe broker 1 \S+\nDetails: trace /],
];
for (const [file, code, options, commands] of cases) {
  test.serial(`the commands under ${code} in ${[file, ...options].join(' ')}`, async (t) => {
    const found = (await findings(...options, file)).find((each) => each.code === code);
    t.regex(found?.commands.join('\n') ?? '', commands);
  });
}

test.serial('NDJSON keeps the command for the evidence, and has no page', async (t) => {
  const { stdout } = await runCli(['summary', '--rows', 'finding', STUCK]);
  t.regex(stdout, /"see":\["show","record:signups-1@9"/);
  t.notRegex(stdout, /"describe"/);
});

for (const folder of [FINDINGS, 'test/data/cluster']) {
  linuxTest(`each page that is suggested for ${folder} lists its finding`, async (t) => {
    let total = 0;
    for (const name of readdirSync(folder).filter((each) => each.endsWith('.gz'))) {
      const { pages, missing } = await missingFromPages(`${folder}/${name}`);
      t.deepEqual(missing, []);
      total += pages;
    }
    t.true(total >= 5);
  });
}

for (const clientId of ["it's $(a) `b`;", '-a', 'CN=a,OU=b', 'a*', '/srv/a', 'a ', '10.0.0.1']) {
  linuxTest(`the page of client ${JSON.stringify(clientId)} can be pasted`, async (t) => {
    const script = Array.from({ length: 400 }, (_, at) => ({ ...describeConfigs(at / 10, 'topic:orders', []), clientId }));
    const file = scratchFile(t, 'my capture.pcap', captureOf({ script }));
    t.deepEqual(await missingFromPages(file), { pages: 1, missing: [] });
  });
}

linuxTest('the page of a topic that two clusters have can be pasted', async (t) => {
  const cluster = (host: string, id: string) => ({
    client: `10.0.0.9:${id === 'a' ? 40000 : 40001}`,
    server: `${host}:9092`,
    script: [
      metadata(0, [[1, host, 9092]], id),
      describeConfigs(1, 'topic:orders', [{ key: 'retention.ms', value: '604800000', source: 1 }]),
      ...(id === 'b' ? [alter(9, 'topic:orders', [['retention.ms', 0, '1000']])] : []),
    ],
  });
  const file = scratchFile(t, 'a.pcap', captureOf(cluster('10.0.0.1', 'a'), cluster('10.0.1.1', 'b')));
  // The second page is that of the client, which used both clusters.
  t.deepEqual(await missingFromPages(file), { pages: 2, missing: [] });
});
