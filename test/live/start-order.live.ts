import { join } from 'node:path';
import test from 'ava';
import { METADATA } from '../../src/protocol/schema/api-keys.ts';
import { findingsIn } from '../analysis/rules/scene.ts';
import { freePorts } from './broker.ts';
import { BROKERS, Cluster, hostOf } from './cluster/cluster.ts';
import { runKafkaTool } from './kafka-tools.ts';
import { javaScriptClients } from './libraries.ts';
import { whyNotLive } from './proof.ts';
import { Running, stopAll, until } from './running.ts';
import { send } from './small-cluster.ts';
import { startTcpdump } from './tcpdump.ts';

// Takes both replicas of some partitions down, one after the other, and starts them in the order that the finding advises.

/** This broker has no replica, and stays up. */
const OBSERVER = 1;
const STALE_REPLICA = 2;
const LAST_LEADER = 3;
const RECORDS_PER_ROUND = 20;
const WAIT_MILLIS = 120_000;

/** With the second topic, the stale replica stays eligible (KIP-966), so even a clean election can lose records. */
const TOPICS = [
  { topic: 'unclean', acks: -1, configs: '--config min.insync.replicas=1 --config unclean.leader.election.enable=true' },
  { topic: 'eligible', acks: 1, configs: '--config min.insync.replicas=2' },
];

const why = whyNotLive();
const liveTest = why === null ? test.serial : test.skip;

test.after.always(stopAll);

liveTest(
  `the advised order of starting replicas loses no record, and the other order does${why === null ? '' : ` (skipped: ${why})`}`,
  async (t) => {
    t.timeout(15 * 60_000);
    const [port, replication, controller] = (await freePorts(3)) as [number, number, number];
    // The long session keeps an overloaded machine from fencing a healthy broker.
    const cluster = new Cluster({ clients: port, replication, controller }, () => ({ 'broker.session.timeout.ms': 60_000 }));
    t.teardown(async () => {
      await Promise.all(BROKERS.map((node) => cluster.signal(node, 'SIGKILL')));
    });
    await cluster.start();
    for (const { topic, configs } of TOPICS)
      await run(port, `kafka-topics --create --topic ${topic} --replica-assignment ${STALE_REPLICA}:${LAST_LEADER} ${configs}`);

    await takeOffline(cluster, port);
    const advice = await adviceFor(cluster, port);
    t.log(advice);
    const [, command = '', columns = ''] = /(kafka-topics .*?) lists under (.*?)\./.exec(advice) ?? [];
    const description = await run(port, command);
    t.log(description);
    const advised = brokersUnder(columns.split(' or '), description);
    t.deepEqual(advised, [LAST_LEADER]);

    await startInOrder(cluster, port, [...advised, STALE_REPLICA]);
    t.deepEqual(await logEnds(port), [RECORDS_PER_ROUND, RECORDS_PER_ROUND]);

    // In the other order, all records of a second round are lost.
    await takeOffline(cluster, port);
    await startInOrder(cluster, port, [STALE_REPLICA, LAST_LEADER]);
    t.deepEqual(await logEnds(port), [RECORDS_PER_ROUND, RECORDS_PER_ROUND]);
  },
);

function run(port: number, command: string): Promise<string> {
  const bootstrap = `${hostOf(OBSERVER)}:${port}`;
  return runKafkaTool(bootstrap, command.replace('BROKER', bootstrap).split(' '));
}

/** Leaves a round of acknowledged records on the last leader alone. */
async function takeOffline(cluster: Cluster, port: number): Promise<void> {
  await cluster.signal(STALE_REPLICA, 'SIGTERM');

  const script = join(javaScriptClients(), 'produce-sizes-with-kafkajs.mjs');
  for (const { topic, acks } of TOPICS) {
    const options = { bootstrap: `${hostOf(OBSERVER)}:${port}`, topic, acks, sizes: Array(RECORDS_PER_ROUND).fill(10) };
    const producer = new Running(process.execPath, [script, JSON.stringify(options)]).keepStdout();
    await producer.succeeded();
    if (producer.words.match(/result: accepted/g)?.length !== RECORDS_PER_ROUND) throw new Error(producer.words);
  }

  await cluster.signal(LAST_LEADER, 'SIGTERM');
}

/** Captures a client that finds the partitions offline. */
async function adviceFor(cluster: Cluster, port: number): Promise<string> {
  const capture = join(cluster.folder, 'offline.pcap');
  const tcpdump = await startTcpdump(capture, `host ${hostOf(OBSERVER)} and tcp port ${port}`);
  await run(port, 'kafka-topics --describe');
  await send(port, 'monitor', { api: METADATA, version: 7, request: { topics: null, allowAutoTopicCreation: false } }, hostOf(OBSERVER));
  await tcpdump.stop();

  return (await findingsIn(capture)).find(({ code }) => code === 'leader-changed')?.advice ?? '';
}

function brokersUnder(columns: readonly string[], description: string): number[] {
  const cells = description.split(/[\t\n]/).map((cell) => cell.split(':'));
  const nodeIds = cells.filter(([name = '']) => columns.includes(name)).flatMap(([, value = '']) => value.match(/\d+/g) ?? []);
  return [...new Set(nodeIds.map(Number))];
}

async function startInOrder(cluster: Cluster, port: number, nodes: readonly number[]): Promise<void> {
  for (const node of nodes) await cluster.startNode(node);

  const areInSync = async () => (await run(port, 'kafka-topics --describe')).match(/Isr: \d,\d/g)?.length === TOPICS.length;
  await until(() => 'both replicas to be in sync', areInSync, WAIT_MILLIS);
}

async function logEnds(port: number): Promise<number[]> {
  const lines = (await run(port, 'kafka-get-offsets --time latest')).split('\n');
  return lines.map((line) => Number(line.split(':').at(-1)));
}
