import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import test from 'ava';
import type { FindingRow } from '../../src/contract/rows.ts';
import { findingsIn } from '../analysis/rules/scene.ts';
import { startKafka4 } from './broker.ts';
import { type LiveMember, members, RELEASE, startFeed, startMembers } from './late-polls/members.ts';
import { whyNotLive } from './proof.ts';
import { stopAll, until } from './running.ts';
import { startTcpdump } from './tcpdump.ts';

// Lets each kind of member exceed max.poll.interval.ms at a real broker, and does what `summary` advises.

const FAULT_MILLIS = 110_000;
const RECOVERY_MILLIS = 130_000;
const why = whyNotLive();

const cures = {
  hangs: { advice: /thread dump.* restart/, settings: { 'hang.offset': -1 } },
  slow: { advice: /lower max\.poll\.records|fewer records between polls/, settings: { 'max.poll.records': 5 } },
} satisfies Record<LiveMember['fault'], { advice: RegExp; settings: LiveMember['settings'] }>;

const causesIn = (findings: readonly FindingRow[], { name }: LiveMember) =>
  findings.filter(({ resourceName, severity, causedBy }) => resourceName === name && severity === 'problem' && causedBy === null);

test.after.always(stopAll);

(why === null ? test : test.skip)(`the advice for a late poll cures it${why === null ? '' : ` (skipped: ${why})`}`, async (t) => {
  t.timeout(15 * 60_000);
  const broker = await startKafka4(RELEASE, false, 'offsets.topic.num.partitions=1');
  const capture = join(broker.folder, 'late-polls.pcap');
  const tcpdump = await startTcpdump(capture, `tcp port ${broker.open.split(':')[1]}`);
  await startFeed(broker);
  const faulty = startMembers(broker, members);
  await sleep(FAULT_MILLIS);

  const before = await findingsIn(capture);
  for (const member of members) {
    const causes = causesIn(before, member);
    t.like(causes, [{ code: 'group-unsettled', isOngoing: true }], member.name);
    t.regex(causes[0]?.title ?? '', /exceeded max\.poll\.interval\.ms \(10 s\)/, member.name);
    t.regex(causes[0]?.advice ?? '', cures[member.fault].advice, member.name);
    t.notRegex(causes[0]?.advice ?? '', /session/, member.name);
  }

  // The JVM prints a thread dump on SIGQUIT.
  faulty.java.child.kill('SIGQUIT');
  const hungThread = /"app-java-static-hangs".*\n(?:.+\n)*?\s+at LatePolls\.handle/;
  await until(
    () => `the thread dump shows the handler: ${faulty.java.words}`,
    () => hungThread.test(faulty.java.words),
    30_000,
  );

  for (const each of Object.values(faulty)) each.child.stdin?.end();
  for (const each of Object.values(faulty)) await each.succeeded();
  const cured = members.map((member) => ({ ...member, settings: { ...member.settings, ...cures[member.fault].settings } }));
  startMembers(broker, cured);
  await sleep(RECOVERY_MILLIS);
  await tcpdump.stop();

  const after = await findingsIn(capture);
  const outline = after.map(({ id, severity, causedBy, title }) => `${id} (${causedBy ?? severity}): ${title}`).join('\n');
  for (const member of members)
    t.like(causesIn(after, member), [{ code: 'group-unsettled', hasEnded: true }], `${member.name}\n${outline}`);
  t.false(after.some(({ isOngoing }) => isOngoing));
});
