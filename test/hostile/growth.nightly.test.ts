import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { changed, connectionOnPort, heartbeat, range } from '../helpers/group-lab.ts';
import { captureOf, metadata } from '../helpers/lab.ts';
import { spawnCli } from '../helpers/run-cli.ts';
import { scratchFile, scratchFolder } from '../helpers/scratch.ts';
import { batch, commit, fetchExchange, idOf, produce } from '../helpers/traffic-lab.ts';
import { describeTopics, wideCapture } from '../helpers/wide-cluster.ts';

// Work is measured in function calls, which V8's coverage counts exactly, whatever the load of the machine.

interface Coverage {
  readonly result: { url: string; functions: { functionName: string; ranges: [{ startOffset: number; count: number }] }[] }[];
}

/** How often a command calls each function of its bundle. */
async function callsOf(t: ExecutionContext, words: readonly string[], capture: Uint8Array, says: RegExp): Promise<Map<string, number>> {
  const folder = scratchFolder(t);
  const { code, stdout, stderr } = await spawnCli([...words, scratchFile(t, 'a.pcap', capture)], {
    // V8 counts calls less precisely in code from the compile cache.
    environment: { NODE_V8_COVERAGE: folder, NODE_DISABLE_COMPILE_CACHE: '1' },
  });
  t.is(code, 0, stderr);
  t.regex(stdout, says);

  const [file = ''] = readdirSync(folder);
  const { result }: Coverage = JSON.parse(readFileSync(join(folder, file), 'utf8'));
  const calls = new Map<string, number>();
  for (const { url, functions } of result.filter((script) => script.url.includes('/dist/bundle/'))) {
    for (const { functionName, ranges } of functions) calls.set(`${functionName} at ${url}:${ranges[0].startOffset}`, ranges[0].count);
  }
  return calls;
}

/** A group that commits the same offsets for a minute, while all its topics are written to. */
function stalledGroup(topics: number): Uint8Array {
  const inEachTopic = (fields: object) => Object.fromEntries(range(topics).map((number) => [`topic${number}-0`, { ...fields }]));
  const seconds = range(12).map((round) => 5 * round);
  const writes = seconds.map((at) => produce(at, inEachTopic({ baseOffset: 100 + 2 * at, records: [batch(10)] })));
  const commits = seconds.flatMap((at) => [heartbeat(at + 1), commit(at + 2, 'billing', inEachTopic({ committedOffset: 50 }))]);
  return captureOf(connectionOnPort('writer', 1, writes), connectionOnPort('app', 2, commits));
}

/** Each broker leads ten partitions, which the next broker replicates. */
function replicatingCluster(brokers: number): Uint8Array {
  const hostOf = (node: number) => `10.0.1.${node + 1}`;
  const followerOf = (node: number) => (node + 1) % brokers;
  const partitions = range(10 * brokers).map((partitionIndex) => {
    const leaderId = partitionIndex % brokers;
    const replicaNodes = [leaderId, followerOf(leaderId)];
    return { errorCode: 0, partitionIndex, leaderId, leaderEpoch: 0, replicaNodes, isrNodes: replicaNodes, offlineReplicas: [] };
  });
  const topic = { errorCode: 0, name: 'orders', topicId: idOf('orders'), isInternal: false, partitions, topicAuthorizedOperations: 0 };
  const nodes = range(brokers).map((node) => [node, hostOf(node), 9092] as const);
  const listing = connectionOnPort('tool', 1, changed(metadata(0, nodes), {}, { topics: [topic] }));

  const replication = range(brokers).map((leader) => {
    const inEachPartition = (fields: object) => Object.fromEntries(range(10).map((n) => [`orders-${n * brokers + leader}`, { ...fields }]));
    const fields = { replicaId: followerOf(leader) };
    const fetch = fetchExchange(1, inEachPartition({ fetchOffset: 5 }), inEachPartition({ highWatermark: 5 }), { fields });
    return { client: `${hostOf(followerOf(leader))}:40000`, server: `${hostOf(leader)}:9092`, script: [fetch], closedBy: null };
  });
  return captureOf({ ...listing, server: `${hostOf(0)}:9092` }, ...replication);
}

function callsNamed(name: string, calls: ReadonlyMap<string, number>): number {
  return [...calls].filter(([place]) => place.startsWith(`${name} at `)).reduce((sum, [, count]) => sum + count, 0);
}

/** Four times the input takes 4 times the calls if the work is linear, about 5 if it is sorted, and 16 if it is quadratic. */
const MAX_CALL_FACTOR = 8;
const NEGLIGIBLE_CALLS = 10_000;

test.serial('no work for the page of a stalled group grows with the square of its topics', async (t) => {
  const words = ['describe', 'group', 'billing', '-f', 'table'];
  const small = await callsOf(t, words, stalledGroup(50), /no progress/);
  const large = await callsOf(t, words, stalledGroup(200), /no progress/);
  const growing = [...large].filter(([place, calls]) => calls > Math.max(NEGLIGIBLE_CALLS, MAX_CALL_FACTOR * (small.get(place) ?? 0)));

  t.true(large.size > 0);
  t.deepEqual(growing, []);
});

test.serial("a report doesn't list the replicas of the whole cluster for each broker's page", async (t) => {
  const partitionsListed = async (brokers: number) =>
    callsNamed('followersOf', await callsOf(t, ['report', '-o', '-'], replicatingCluster(brokers), /<html/));
  const small = await partitionsListed(10);
  const large = await partitionsListed(40);

  t.true(large < MAX_CALL_FACTOR * small, `${small} and ${large} calls`);
});

test.serial("the default view doesn't read a list of configs again for each topic that has it", async (t) => {
  const listsRead = async (topics: number) =>
    callsNamed('configsOf', await callsOf(t, ['-f', 'table'], wideCapture(describeTopics(topics, 4)), /No overrides on \d+ topics/));
  const small = await listsRead(50);

  t.true(small > 0);
  t.is(await listsRead(200), small);
});
