import test from 'ava';
import { connectionFrom, ordersMetadata, unanswered } from '../../../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../../../helpers/error-codes.ts';
import { apiVersions, describeConfigs, type ScriptedConnection, type ScriptedExchange } from '../../../../helpers/lab.ts';
import { batch, produce } from '../../../../helpers/traffic-lab.ts';
import { findingsIn } from '../../../rules/scene.ts';

const NOT_LEADER = 6;
const server = '10.0.0.3:9092';
const write = (at: number, errorCode = 0) => produce(at, { 'orders-0': { records: [batch(1)], errorCode } });

interface PartitionState {
  readonly leaderEpoch: number;
  readonly leaderId: number;
  readonly isrNodes: number[];
  readonly replicaNodes?: number[];
}

const listed = (at: number, { leaderEpoch, leaderId, isrNodes, replicaNodes = [3, 1, 2] }: PartitionState) =>
  connectionFrom('ui', [ordersMetadata(at, { leaderId, leaderEpoch, isrNodes, replicaNodes })]);
const untilStop = (...script: ScriptedExchange[]) => connectionFrom('app', script, { server, closedBy: 'server', closedAt: 30 });
const restart = [
  listed(0, { leaderEpoch: 0, leaderId: 3, isrNodes: [1, 2, 3] }),
  connectionFrom('app', [], { server, syn: 'refused', closedAt: 31 }),
  connectionFrom('app', [describeConfigs(50, 'topic:orders', [])], { server }),
];
const shutdown = [...restart, untilStop(write(1), write(28, NOT_LEADER)), listed(28.5, { leaderEpoch: 1, leaderId: 1, isrNodes: [1, 2] })];

/** The code of each finding about replicas, and that of its cause. */
async function links(connections: readonly ScriptedConnection[]): Promise<string[]> {
  const rows = await findingsIn(connections);
  return rows
    .filter(({ code }) => code === 'isr-shrunk' || code === 'leader-changed')
    .map(({ code, causedBy }) => `${code} < ${rows.find(({ id }) => id === causedBy)?.code ?? 'nothing'}`);
}

const redirects = [13, 18, 23, 28].map((at) => write(at, NOT_LEADER));
const LINKED = ['isr-shrunk < broker-stopped', 'leader-changed < broker-stopped'];

// biome-ignore format: a table
const cases: readonly (readonly [about: string, connections: readonly ScriptedConnection[], links: readonly string[]])[] = [
  ['what began with its first redirect', [...restart, untilStop(write(1), ...redirects), listed(29, { leaderEpoch: 1, leaderId: 1, isrNodes: [1, 2] }), connectionFrom('app', [write(13.5)])], LINKED],
  ['what began when it left the ISR', [...restart, untilStop(write(1), write(28, NOT_LEADER)), listed(13, { leaderEpoch: 1, leaderId: 1, isrNodes: [1, 2] })], LINKED],
  ['no move that redirected clients well before it', [...restart, untilStop(write(1), write(5, NOT_LEADER), write(28, NOT_LEADER)), listed(5.5, { leaderEpoch: 1, leaderId: 1, isrNodes: [1, 2, 3] }), listed(28.5, { leaderEpoch: 1, leaderId: 1, isrNodes: [1, 2] })], ['isr-shrunk < broker-stopped', 'leader-changed < nothing']],
  ['the move back two minutes after the restart', [...shutdown, listed(170, { leaderEpoch: 2, leaderId: 3, isrNodes: [1, 2, 3] })], [...LINKED, 'leader-changed < broker-stopped']],
  ['no later move to another broker', [...shutdown, listed(170, { leaderEpoch: 2, leaderId: 2, isrNodes: [1, 2, 3] })], [...LINKED, 'leader-changed < nothing']],
];

for (const [about, connections, expected] of cases) {
  test(`a controlled shutdown explains ${about}`, async (t) => {
    t.deepEqual((await links(connections)).sort(), expected.toSorted());
  });
}

test('leaders that leave a frozen broker are no symptom of the restart of their new leader', async (t) => {
  const rows = await findingsIn('test/data/findings/frozen-after-a-restart.pcap.gz');
  const moves = rows.filter(({ code, text }) => code === 'leader-changed' && text.includes('from broker 2'));
  t.is(moves.length, 1);
  t.notRegex(rows.find(({ id }) => id === moves[0]?.causedBy)?.title ?? '', /Broker 3/);
});

test('brokers that exchange leaderships get a sentence each', async (t) => {
  const [row] = await findingsIn([
    listed(0, { leaderEpoch: 0, leaderId: 3, isrNodes: [1, 2, 3] }),
    listed(20, { leaderEpoch: 1, leaderId: 1, isrNodes: [1, 2, 3] }),
    listed(40, { leaderEpoch: 2, leaderId: 3, isrNodes: [1, 2, 3] }),
  ]);
  t.regex(row?.text ?? '', /from broker 3 to broker 1\. .* from broker 1 to broker 3\./);
});

const hello = apiVersions(1, 'kgo', 'v1', 3);
const closedAfter = (closedAt: number, ...script: ScriptedExchange[]) =>
  connectionFrom('tool', script, { server, closedBy: 'server', closedAt });
const tooNew = (at: number) => unanswered(describeConfigs(at, 'topic:orders', []));
const codesIn = async (...connections: ScriptedConnection[]) => (await findingsIn(connections)).map(({ code }) => code);

test('a connection that a stop closed is no refusal of its version', async (t) => {
  const stopping = [untilStop(write(1), write(28, NOT_LEADER)), connectionFrom('app', [], { server, syn: 'refused', closedAt: 31 })];
  t.true((await codesIn(...stopping, closedAfter(10, hello, tooNew(9.9)))).includes('version-refused'));
  t.false((await codesIn(...stopping, closedAfter(30, hello, tooNew(29.9)))).includes('version-refused'));
});

test('a close is no refusal of a version that the broker answers at other times', async (t) => {
  const refused = connectionFrom('other', [{ ...hello, response: { ...hello.response, errorCode: errorCodeOf('UNSUPPORTED_VERSION') } }], {
    server,
  });
  const offer = connectionFrom('other', [{ ...hello, version: 3 }], { server });
  const closed = closedAfter(5, unanswered({ ...hello, at: 4.9 }));
  t.true((await codesIn(offer, closed)).includes('version-refused'));
  t.false((await codesIn(offer, refused, closed)).includes('version-refused'));
});

test('a request that went unanswered after a restart is explained by very slow responses, and not by the restart', async (t) => {
  const causeOfWait = async (at: number, ...others: ScriptedConnection[]) => {
    const waiting = connectionFrom('late', [write(at - 1), unanswered(write(at))], { server, closedBy: null });
    const rows = await findingsIn([...shutdown, ...others, waiting, listed(at + 20, { leaderEpoch: 1, leaderId: 1, isrNodes: [1, 2] })]);
    return rows.filter(({ code }) => code === 'answer-overdue').map(({ causedBy }) => rows.find(({ id }) => id === causedBy)?.code);
  };
  const slow = (takes: number) =>
    connectionFrom(
      'slow',
      [160, 170, 180, 190, 200].map((at) => ({ ...write(at), takes })),
      { server },
    );
  t.deepEqual([await causeOfWait(53), await causeOfWait(200)], [[undefined], [undefined]]);
  t.deepEqual([await causeOfWait(200, slow(6)), await causeOfWait(200, slow(2))], [['answers-slow'], [undefined]]);
});
