import test from 'ava';
import { connectionFrom, ordersMetadata } from '../../helpers/cluster-lab.ts';
import { changed, connectionOnPort, heartbeat, join, range, sync } from '../../helpers/group-lab.ts';
import { alter, captureOf, describeConfigs, type ScriptedConnection, timeAt } from '../../helpers/lab.ts';
import { runInProcess } from '../../helpers/run-cli.ts';
import { batch, commit, produce } from '../../helpers/traffic-lab.ts';
import { captureFile, removeCaptures } from '../../report/incident.ts';
import { findingsIn } from '../rules/scene.ts';

test.after.always(removeCaptures);

/** The findings that a command prints on a terminal. */
async function screen(capture: string | readonly ScriptedConnection[], ...words: string[]): Promise<string> {
  const path = typeof capture === 'string' ? capture : captureFile(captureOf(...capture));
  const { stdout } = await runInProcess([...words, '-q', '--no-color', '--no-pager', path], { columns: 100, rows: 50 });
  return /^(What stands out|Findings).*\n(([ -].*)?\n)+/m.exec(String(stdout))?.[0] ?? '';
}

/** A producer whose records are `growth` seconds older after 20 requests, each of which takes 1.2 s. */
function backlog(clientId: string, host: number, growth: number): ScriptedConnection {
  const script = Array.from({ length: 21 }, (_, n) => {
    const records = [batch(1, { timestamp: Date.parse(timeAt(n * 1.5)) - 50 * growth * n })];
    return produce(n * 1.5, { 'orders-0': { records } }, { takes: 1.2 });
  });
  return connectionFrom(clientId, script, { client: `10.0.1.${host}:40000` });
}

const monitor = connectionFrom('monitor', [ordersMetadata(0)]);
const probes = range(3).map((index) => connectionFrom('probe', [], { closedAt: index + 1 }));
const producers = [backlog('cart-st2wdfsjm-6r9qg', 1, 6), backlog('cart-st2wdfsjm-bbk97', 2, 9), backlog('pricing', 3, 7)];

test('the backlogs under one cause are one entry by service, and separate rows', async (t) => {
  const text = await screen([monitor, ...producers], 'summary', '-f', 'markdown');
  t.regex(
    text.replace(/\s+/g, ' '),
    /└ \\\[still going on\\\] 3 producers fell behind: .* grew by up to 9 s\. This affected cart-\\\* \(2 pods\) and "pricing"\./,
  );
  t.is(text.match(/producer-backlog/g)?.length, 1);
  t.is((await findingsIn([monitor, ...producers])).filter(({ code }) => code === 'producer-backlog').length, 3);
});

test('the backlogs of one client id on two hosts count as two producers in the title and in the text', async (t) => {
  const text = await screen(
    [monitor, backlog('cart', 1, 6), backlog('pricing', 2, 9), backlog('pricing', 3, 7)],
    'summary',
    '-f',
    'markdown',
  );
  t.regex(text.replace(/\s+/g, ' '), /3 producers fell behind: .* affected "pricing" on 2 hosts and "cart"\./);
});

test('a backlog of less than five seconds makes slow responses no problem, and they follow a specific notice', async (t) => {
  const change = connectionFrom('ops', [describeConfigs(1, 'topic:orders', []), alter(2, 'topic:orders', [['segment.ms', 0, '60000']])]);
  const rows = await findingsIn([monitor, ...probes, backlog('pricing', 3, 4), change]);
  t.deepEqual(
    rows.map(({ severity, code }) => `${severity} ${code}`),
    ['notice config-changed', 'notice answers-slow', 'notice producer-backlog', 'notice health-checks'],
  );
});

for (const command of ['summary', 'describe']) {
  test(`${command} lists routine events on one line, unless it is asked for all`, async (t) => {
    t.regex(await screen([monitor, ...probes], command), /^.*\n +• +Routine, not a fault: health checks from host 10\.0\.0\.9\.\n\n?$/);
    t.regex(await screen([monitor, ...probes], command, '--full'), /opened 3 empty connections/);
  });
}

test('many findings fit one screen, which has every root problem', async (t) => {
  const file = 'test/data/findings/killed-after-an-election.pcap.gz';
  const text = await screen(file, 'summary');
  const problems = (await findingsIn(file)).filter(({ severity }) => severity === 'problem');
  t.is(text.match(/✖/g)?.length, problems.length);
  t.true(text.split('\n').length <= 52, text);
});

test('beside a problem, notices and symptoms have only their titles', async (t) => {
  const changes = ['segment.ms', 'flush.ms', 'segment.jitter.ms'].map((key, index) =>
    connectionFrom(`ops${key}`, [alter(2 + index, 'topic:orders', [[key, 0, '60000']])]),
  );
  const text = await screen([monitor, ...producers, ...changes], 'summary');
  t.regex(text, /Led to +3 producers fell behind.*\n +Do /);
  t.regex(text, /• {2}Config segment\.jitter\.ms .* {2}\d\d:\d\d:\d\d\n/);
});

test('three problems each have their lines and one command', async (t) => {
  const text = await screen('test/data/findings/frozen-after-a-reassignment.pcap.gz', 'summary');
  t.notRegex(text, /✖ .* {2}\d\d:\d\d:\d\d/);
  t.deepEqual([text.match(/✖/g)?.length, text.match(/Check +kafka-dissect /g)?.length], [3, 3]);
});

test('the title of a stall names the one member that owns all its partitions', async (t) => {
  const fields = (n: number) => ({ baseOffset: 10 * n, records: [batch(10)] });
  const writes = range(90).map((n) => produce(n, { 'orders-0': fields(n), 'orders-1': fields(n) }));
  const offsets = (n: number) => ({ committedOffset: 10 * n + 10 });
  const commits = range(10).map((n) =>
    changed(commit(n + 0.5, 'billing', { 'orders-0': offsets(n), 'orders-1': offsets(n) }), { memberId: 'a' }),
  );
  const beats = (memberId: string) => range(16).map((n) => heartbeat(11 + 5 * n, memberId));
  const stuck = connectionOnPort('stuck', 0, join(0, 1, 'a'), sync(0.1, 'a', [0, 1]), commits, beats('a'));
  const other = connectionOnPort('other', 1, join(0, 1, 'b'), sync(0.1, 'b', [2]), beats('b'));
  const titleWith = async (...members: ScriptedConnection[]) =>
    (await findingsIn([connectionOnPort('writer', 9, writes), ...members])).find(({ code }) => code === 'consumer-stopped')?.title ?? '';
  t.regex(await titleWith(stuck, other), /in 2 partitions of client "stuck"$/);
  t.regex(await titleWith(stuck), /of topic "orders"$/);
});

test('a folded name in a finding selects no other service of the capture', async (t) => {
  const pods = ['6r9qg', 'bbk97', 'x2x4z', 'wprgh'].map((suffix, n) => backlog(`cart-st2wdfsjm-${suffix}`, n + 1, 0));
  const textWith = async (...others: ScriptedConnection[]) => (await findingsIn([monitor, ...pods, ...others]))[0]?.text ?? '';
  t.regex(await textWith(), /clients cart-\* \(4 pods\)/);
  t.regex(await textWith(connectionFrom('cart-api', [ordersMetadata(1)])), /clients cart-st2wdfsjm-\* \(4 pods\)/);
});
