// Runs the capture commands of docs/capturing.md where a proxy on the captured host forwards every request.

import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import ava from 'ava';
import { summary, traffic } from '../../src/index.ts';
import { blocksMarked } from '../docs/commands.ts';
import { runCli } from '../helpers/run-cli.ts';
import { printing, whyNoNamespaces } from './namespaces.ts';
import { type Place, ProxiedHosts } from './proxied-hosts.ts';

const RECORDS = 20;
/** The kernel passes packets on to tcpdump in blocks, at the latest after a second. */
const CAPTURE_DELAY_MS = 2000;
/** How the manual's command for each place begins. */
const COMMANDS: Record<Place, RegExp> = { laptop: /^sudo tcpdump /, pod: /^kubectl debug /m };
const PLACES = Object.keys(COMMANDS) as Place[];

const whyNot = whyNoNamespaces('socat', 'nft', 'jq');
const test = whyNot === null ? ava.serial : ava.serial.skip;
const skipNote = whyNot === null ? '' : ` (skipped: ${whyNot})`;

let folder = '';
const captureOf = (place: Place) => join(folder, `${place}.pcap`);

async function record(hosts: ProxiedHosts, place: Place): Promise<void> {
  const command = blocksMarked(readFileSync('docs/capturing.md', 'utf8'), 'sh test').find((block) => COMMANDS[place].test(block));
  if (command === undefined) throw new Error(`docs/capturing.md lacks ${COMMANDS[place]}`);
  const tcpdump = hosts.run(command);
  await printing(tcpdump, 'listening on');
  await hosts.runClients(place, RECORDS);
  await hosts.sendToDnsPort(place);
  await setTimeout(CAPTURE_DELAY_MS);
  // Ctrl-C signals the whole process group.
  process.kill(-(tcpdump.child.pid as number), 'SIGINT');
  await tcpdump.ended();
  renameSync(join(folder, 'kafka.pcap'), captureOf(place));
}

if (whyNot === null) {
  ava.before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'kafka-dissect-proxies-'));
    const hosts = new ProxiedHosts(folder);
    try {
      await hosts.start();
      for (const place of PLACES) await record(hosts, place);
    } finally {
      await hosts.stop();
    }
  });
  ava.after.always(() => rmSync(folder, { recursive: true, force: true }));
}

function tcpdumpOn(place: Place, ...words: readonly string[]): Buffer {
  return execFileSync('tcpdump', ['-n', '-r', '-', ...words], { input: readFileSync(captureOf(place)), stdio: 'pipe' });
}

for (const place of PLACES) {
  test(`the manual's capture for a ${place} is complete, and has DNS and ICMP${skipNote}`, async (t) => {
    const rows = await summary(captureOf(place));
    t.deepEqual(
      rows.flatMap((row) => (row.type === 'finding' && (row.severity === 'problem' || row.code === 'capture-incomplete') ? row.text : [])),
      [],
    );
    t.regex(tcpdumpOn(place, 'udp').toString(), /> 127\.0\.0\.1\.53:/);
    t.regex(tcpdumpOn(place, 'icmp').toString(), /udp port 53 unreachable/);
  });

  test(`summary and traffic count each record and request once on a ${place}${skipNote}`, async (t) => {
    const rows = await summary(captureOf(place));
    const requests = Object.fromEntries(rows.flatMap((row) => (row.type === 'api' ? [[row.apiName, row.requests]] : [])));
    t.like(requests, { CreateTopics: 1, DescribeConfigs: 2, IncrementalAlterConfigs: 1 });
    t.is(rows.filter(({ type }) => type === 'alteration').length, 1);
    const flows = (await traffic(captureOf(place))).flatMap((row) => (row.type === 'flow' ? `${row.clientId} ${row.records}` : []));
    t.deepEqual(flows.sort(), [`reader ${RECORDS}`, `writer ${RECORDS}`]);
  });

  test(`--show-copies gives both legs of each exchange on a ${place}, and marks one as a duplicate${skipNote}`, async (t) => {
    const { stdout } = await runCli(['--show-copies', '--api', 'DescribeConfigs,IncrementalAlterConfigs', captureOf(place)]);
    const count = (test: string) =>
      Number(execFileSync('jq', ['-s', `map(select(${test})) | length`], { input: stdout, encoding: 'utf8' }));
    t.is(count('.type == "exchange"'), 6);
    t.is(count('.type == "exchange" and .duplicateOf == null'), 3);
  });
}

test(`in a pod, the filter "port 9092" loses one direction, which is only a notice${skipNote}`, async (t) => {
  const rows = await summary(tcpdumpOn('pod', '-w', '-', 'port 9092'));
  const findings = rows.flatMap((row) => (row.type === 'finding' && row.code === 'capture-incomplete' ? row : []));
  t.like(findings, { length: 1, 0: { severity: 'notice' } });
  t.regex(findings[0]?.text ?? '', /lacks the requests of \d+ connections\..* capture filter/);
  t.like(
    rows.find(({ type }) => type === 'topic'),
    { records: RECORDS },
  );
});
