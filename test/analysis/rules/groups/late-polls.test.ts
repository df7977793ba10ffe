import test from 'ava';
import { commits, reads } from '../../../helpers/consumer-lab.ts';
import { changed, connectionOnPort, heartbeat, join, leaders, range } from '../../../helpers/group-lab.ts';
import type { ScriptedConnection } from '../../../helpers/lab.ts';
import { Recording } from '../../../property/cuts/recording.ts';
import { analysed, findingsIn } from '../scene.ts';
import { asStatic } from './member-lab.ts';

// test/data/consumers/README.md says what happened in these recordings.

const findingsOf = (name: string) => findingsIn(`test/data/consumers/${name}.pcap.gz`);

for (const [name, interval, state, advice] of [
  ['hang-static-java', '10 s', { isOngoing: true }, /thread dump of client "slow23"/],
  ['hang-kip848-java', '15 s', { isOngoing: true }, /thread dump of client "worker16"/],
  ['hang-kip848-librdkafka-cured', '15 s', { hasEnded: true }, /"hang36".* stops polling again/],
  ['slow-handler-java', '12 s', { isOngoing: true }, /lower max\.poll\.records/],
] as const) {
  test(`the poll interval is the only cause in ${name}`, async (t) => {
    const causes = (await findingsOf(name)).filter(({ causedBy }) => causedBy === null);
    t.like(causes, [{ code: 'group-unsettled', severity: 'problem', ...state }]);
    t.is(causes.length, 1);
    t.true(causes[0]?.title?.includes(`" exceeded max.poll.interval.ms (${interval})`));
    t.regex(causes[0]?.advice ?? '', advice);
    t.notRegex(causes[0]?.advice ?? '', /session/);
  });
}

test('nobody took over a partition if another member saw no rebalance', async (t) => {
  const findings = await analysed('test/data/consumers/hang-static-java.pcap.gz');
  const stalls = findings.filter(({ row }) => row.code === 'consumer-stopped');
  t.like(stalls, [{ row: { isOngoing: true } }]);
  t.deepEqual(
    stalls.map(({ linked }) => linked.finding.doubt),
    [undefined],
  );
});

// The absence is counted only up to the loss, which may include a JoinGroup.
for (const [name, absence] of [
  ['hang-static-java', '90.5 s'],
  ['hang-static-java-from-the-middle', '63.8 s'],
  ['hang-kip848-java', '86.7 s'],
] as const) {
  test(`packets that are lost long after the poll timeout of ${name} do not hide the hang`, async (t) => {
    const whole = await Recording.open(`test/data/consumers/${name}.pcap.gz`);
    const lossy = whole.without([{ from: whole.seconds - 12, to: whole.seconds - 4 }]);
    const { findings } = await lossy.readFile(lossy.lastPacket);
    const finding = findings.find(({ row }) => row.code === 'group-unsettled')?.row;
    t.like(finding, { severity: 'problem', causedBy: null });
    t.true(finding?.text.includes(`did not join again in the next ${absence}`));
  });
}

/** A static member that joined before the capture. Its commits stop at second 10 while records wait, and its heartbeats at `silentAt`. */
function fallsSilent(silentAt: number): ScriptedConnection {
  const work = range(10).flatMap((n) => [
    reads(n + 0.5, { offset: 10 * n, count: 10, highWatermark: 500 }),
    asStatic(changed(commits(n + 1, 10 * n + 10), { memberId: 'member-1' })),
  ]);
  const heartbeats = range(silentAt / 3 + 1).map((n) => asStatic(heartbeat(3 * n + 0.1)));
  const script = [...work, ...heartbeats].sort((one, other) => one.at - other.at);
  return { ...connectionOnPort('worker', 0, script), handshake: false };
}

const asksForMetadata = (client: string, from: number): ScriptedConnection => ({
  client,
  script: range(50).map((n) => leaders(from + 10 * n, [1, 1])),
  closedBy: null,
});
const otherHost = asksForMetadata('10.0.0.8:40000', 0);

const POLL_TITLE = /may have exceeded max\.poll\.interval\.ms/;
const NEUTRAL_TITLE = /stopped making progress, and then stopped sending heartbeats/;

test('a recorded hang is not told from a crashed host, if the capture lacks the join and the host sends nothing else', async (t) => {
  const [finding] = await findingsOf('hang-static-java-from-the-middle');
  t.like(finding, { code: 'group-unsettled', severity: 'problem', isOngoing: true, probableCause: null });
  t.regex(finding?.title ?? '', NEUTRAL_TITLE);
  t.regex(finding?.advice ?? '', /^Check whether 10\.88\.0\.2 went down .* take a thread dump of client "label-printer"/);
});

for (const [about, capture, title, advice] of [
  ['nothing else comes from its host', [fallsSilent(30)], NEUTRAL_TITLE, /^Check whether 10\.0\.0\.9 went down/],
  ['its host only opens a new connection', [fallsSilent(30), asksForMetadata('10.0.0.9:40001', 90)], NEUTRAL_TITLE, /^Check whether/],
  ['the broker closes its idle connection', [{ ...fallsSilent(30), closedBy: 'server', closedAt: 400 }], NEUTRAL_TITLE, /^Check whether/],
  ['another connection of its host goes on', [fallsSilent(30), asksForMetadata('10.0.0.9:40001', 0)], POLL_TITLE, /^Take a thread dump/],
  ['its heartbeats stop after the default interval', [fallsSilent(309)], POLL_TITLE, /^Take a thread dump/],
] as const) {
  test(`a member with an unknown poll interval falls silent, and ${about}`, async (t) => {
    const finding = (await findingsIn([...capture, otherHost])).find(({ code }) => code === 'group-unsettled');
    t.is(finding?.severity, 'problem');
    t.regex(finding?.title ?? '', title);
    t.regex(finding?.advice ?? '', advice);
    t.is(finding?.probableCause !== null, title === POLL_TITLE);
  });
}

for (const [restartAt, severity] of [
  [130, 'problem'],
  [40, 'notice'],
] as const) {
  test(`a probable poll timeout is a ${severity} after a restart that came ${restartAt - 30} s later`, async (t) => {
    const hung: ScriptedConnection = { ...fallsSilent(30), closedBy: 'client', closedAt: restartAt };
    const rejoin = asStatic(changed(join(restartAt + 5, 3, 'member-2'), { rebalanceTimeoutMs: 15_000 }));
    const findings = await findingsIn([hung, connectionOnPort('worker', 1, rejoin), otherHost]);
    t.like(
      findings.find(({ code }) => code === 'group-unsettled'),
      { severity, causedBy: null },
    );
  });
}

test('a silent member did not exceed its poll interval if its host stopped acknowledging data', async (t) => {
  const findings = await findingsIn([{ ...fallsSilent(30), retransmissions: 20 }, otherHost]);
  t.true(findings.some(({ code }) => code === 'never-acknowledged'));
  t.false(findings.some(({ code }) => code === 'group-unsettled'));
});
