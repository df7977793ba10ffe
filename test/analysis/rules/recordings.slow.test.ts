import { readdirSync } from 'node:fs';
import test from 'ava';
import { isLossCode } from '../../../src/diagnostics.ts';
import { summary } from '../../../src/index.ts';
import { findingsIn } from './scene.ts';

const FOLDER = 'test/data/cluster';

/** The one problem of each incident, by the README beside the recordings. All others are healthy, or too short to prove a problem. */
const causes: Readonly<Record<string, RegExp>> = {
  'acl-deleted': /"access-review" deleted the ACL .* READ on topic "claims".*"connector-consumer-lake-0"/,
  'broker-frozen': /No response .* broker 3 for 16/,
  'broker-killed': /^Broker 1 .* no sign of a controlled shutdown/,
  'open-transaction': /^Transaction "stocktaking".* has been open .* "stock".* "reordering"/,
  'poison-record': /stuck at offset 9 in partition 1 of topic "signups".* "welcome-mail"/,
};

for (const file of readdirSync(FOLDER).filter((name) => name.endsWith('.pcap.gz'))) {
  const cause = causes[file.replace('.pcap.gz', '')];
  test(`${file} has ${cause ? 'one problem, its cause' : 'no problem'}`, async (t) => {
    const findings = await findingsIn(`${FOLDER}/${file}`);
    const problems = findings.filter(({ severity }) => severity === 'problem').map(({ text }) => text);
    t.is(problems.length, cause ? 1 : 0, problems.join('\n'));
    if (cause) t.regex(findings[0]?.text ?? '', cause);
    for (const [index, { causedBy }] of findings.entries())
      t.true(causedBy === null || findings.slice(0, index).some(({ id }) => id === causedBy));
  });
}

test('40 s of a slow consumer are a possible problem', async (t) => {
  const [finding] = await findingsIn(`${FOLDER}/slow-consumer.pcap.gz`);
  t.regex(finding?.text ?? '', /"thumbnails" .* "photos".* from 67 to 286.* too short to tell a burst/);
});

test('a rolling restart is one finding for each broker', async (t) => {
  const findings = await findingsIn(`${FOLDER}/healthy-rolling-restart.pcap.gz`);
  t.deepEqual(
    findings.filter(({ code }) => code === 'broker-stopped').map(({ server }) => server),
    [1, 2, 3].map((id) => `127.0.10.${id}:9092`),
  );
});

test('lost records come first, then risks, secrets and refused tools, then notices', async (t) => {
  const findings = await findingsIn('captures/incident-orders-retention.pcap.gz');
  t.deepEqual(
    findings.slice(0, 4).map(({ code, packet }) => `${code} ${packet}`),
    ['retention-cut 2010', 'configs-reset 4635', 'secrets-readable 616', 'right-missing 634'],
  );
  t.notRegex(
    findings
      .filter(({ causedBy }) => causedBy === null)
      .map(({ severity }) => severity)
      .join(),
    /notice,problem/,
  );
});

test('sample captures without refusals, losses and plain passwords have no problems', async (t) => {
  let healthy = 0;
  for (const name of readdirSync('captures').filter((file) => /\.pcap/.test(file) && !file.startsWith('incident'))) {
    const rows = await summary(`captures/${name}`);
    if (
      rows.some(
        (row) =>
          ['refusal', 'exposure', 'unsupported', 'tls'].includes(row.type) ||
          (row.type === 'capture' && row.unread.some(({ diagnostic }) => isLossCode(diagnostic))),
      )
    )
      continue;
    healthy++;
    t.deepEqual(
      rows.filter((row) => row.type === 'finding' && row.severity === 'problem'),
      [],
      name,
    );
  }
  t.true(healthy > 3, `${healthy} captures`);
});
