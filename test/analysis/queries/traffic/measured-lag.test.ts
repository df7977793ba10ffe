import test from 'ava';
import { summary } from '../../../../src/index.ts';
import { commits, consumerConnection, endAt, everySecond, keepsUp, writes } from '../../../helpers/consumer-lab.ts';
import { changed, connectionOnPort, heartbeat, leave } from '../../../helpers/group-lab.ts';
import { captureOf, type ScriptedExchange } from '../../../helpers/lab.ts';
import { numbered, without } from '../../../helpers/lost-packets.ts';

// Ten records are written each second, and the consumer commits every five seconds.

const writer = (seconds: number) =>
  connectionOnPort(
    'writer',
    9,
    everySecond(seconds, (n) => writes(n, 10 * n)),
  );
const commitsEveryFive = (count: number, offsetAt: (second: number) => number) =>
  everySecond(count, (n) => commits(5 * n + 0.5, offsetAt(5 * n)));

async function read(writtenSeconds: number, ...script: ScriptedExchange[][]) {
  const rows = await summary(captureOf(writer(writtenSeconds), consumerConnection(...script)));
  return { group: rows.find((row) => row.type === 'group'), finding: rows.find((row) => row.type === 'finding') };
}

test('a group that commits all it has read has no lag, whatever was written since', async (t) => {
  const { group } = await read(40, everySecond(40, keepsUp), commitsEveryFive(8, endAt));
  t.like(group, { lag: 40, isLagLowerBound: false, measuredLag: { first: 0, latest: 0, isAtCommits: true, isLowerBound: false } });
});

test('the lag of a slow group is the one in its finding', async (t) => {
  const { group, finding } = await read(
    40,
    commitsEveryFive(8, (second) => second + 1),
  );
  t.like(finding, { code: 'lag-growing', count: 324 });
  t.like(group, { lag: 364, measuredLag: { first: 9, latest: 324, isAtCommits: true } });
});

test('the lag of a group that stopped committing is measured at the end', async (t) => {
  const { group } = await read(40, commitsEveryFive(3, endAt), [heartbeat(38)]);
  t.like(group, { lag: 290, measuredLag: { latest: 290, isAtCommits: false, isLowerBound: false } });
});

test('the lag of a group whose last member left is measured at the end, also soon after a commit', async (t) => {
  const { group } = await read(40, [heartbeat(1)], commitsEveryFive(8, endAt), [leave(36)]);
  t.like(group, { lag: 40, measuredLag: { latest: 40, isAtCommits: false } });
});

test('a lag from an old log end is a lower bound without a trend', async (t) => {
  const { group } = await read(
    10,
    commitsEveryFive(6, (second) => second + 1),
  );
  t.like(group, { lag: 74, isLagLowerBound: true, measuredLag: { first: null, latest: 74, isLowerBound: true } });
});

/** The group row of 70 s in which the capture lost the group's last commit, made in a given second. */
async function groupWithLostCommit(capturedCommits: number, lostAt: number) {
  const lostCommit = changed(commits(lostAt + 0.5, endAt(lostAt)), { groupInstanceId: 'lost' });
  const heartbeats = everySecond(70, (n) => heartbeat(n + 0.8));
  const consumer = numbered(consumerConnection(commitsEveryFive(capturedCommits, endAt), lostCommit, heartbeats));
  return (await summary(without('lost', writer(70), consumer))).find((row) => row.type === 'group');
}

test('after a lost commit, the lag counts only the records that are certainly uncommitted', async (t) => {
  // The true lag is 490. The last captured commit would give 590.
  t.like(await groupWithLostCommit(3, 20), { lag: 480, isLagLowerBound: true, measuredLag: { latest: 480, isLowerBound: true } });
});

test('a lag is that of the measured commit if the one after it was lost', async (t) => {
  // The true lag is 40. The last captured commit would give 90.
  t.like(await groupWithLostCommit(13, 65), {
    lag: 0,
    isLagLowerBound: false,
    lastKnown: { lag: 0, writtenSince: 90 },
    measuredLag: { latest: 0, isAtCommits: true },
  });
});
