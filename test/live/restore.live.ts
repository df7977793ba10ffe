import { join } from 'node:path';
import test from 'ava';
import { findingsIn } from '../analysis/rules/scene.ts';
import { describeConfigs, describeTogether, metadata } from '../helpers/lab.ts';
import { scratchFolder } from '../helpers/scratch.ts';
import { HOST } from './broker.ts';
import { RELEASE } from './cluster/cluster.ts';
import { runKafkaTool } from './kafka-tools.ts';
import { whyNotLive } from './proof.ts';
import { stopAll, until } from './running.ts';
import { type Ports, send, startBrokers } from './small-cluster.ts';
import { startTcpdump } from './tcpdump.ts';

// Cuts the retention on every dynamic level of three real brokers, and runs the commands that `summary` advises.

const BROKERS = [1, 2, 3] as const;
const FILE = { 'log.retention.hours': '96' };
const FOUR_DAYS = '345600000';
const MONTH = '2592000000';
/** The retention of each topic before the cuts. Only `audit` has an override. */
const RETENTIONS = { orders: FOUR_DAYS, emails: FOUR_DAYS, audit: MONTH };
const APPLY_MILLIS = 60_000;

type Cluster = Ports<(typeof BROKERS)[number]>;

const why = whyNotLive();
test.after.always(stopAll);

(why === null ? test : test.skip)(
  `the advised commands restore every topic on every broker${why === null ? '' : ` (skipped: ${why})`}`,
  async (t) => {
    t.timeout(15 * 60_000);
    const cluster = await startBrokers(RELEASE, { 1: FILE, 2: FILE, 3: FILE });
    const hidden = `${HOST}:${cluster.hidden[1]}`;
    const run = (command: string, bootstrap = hidden) => runKafkaTool(bootstrap, command.replace('BROKER', bootstrap).split(' '));

    await run('kafka-topics --create --topic orders');
    await run('kafka-topics --create --topic emails');
    await run(`kafka-topics --create --topic audit --config retention.ms=${MONTH}`);
    await untilApplied(cluster, () => Object.values(RETENTIONS));

    const capture = join(scratchFolder(t), 'cuts.pcap');
    const tcpdump = await startTcpdump(capture, BROKERS.map((broker) => `tcp port ${cluster.captured[broker]}`).join(' or '));
    await readAll(cluster);
    await run('kafka-configs --alter --broker-defaults --add-config log.retention.ms=3600000');
    await untilApplied(cluster, () => ['3600000', '3600000', MONTH]);
    await readAll(cluster);
    await run('kafka-configs --alter --broker 3 --add-config log.retention.ms=60000', `${HOST}:${cluster.captured[1]}`);
    await run('kafka-configs --alter --topic audit --add-config retention.ms=1000', `${HOST}:${cluster.captured[1]}`);
    await untilApplied(cluster, (broker) => (broker === 3 ? ['60000', '60000', '1000'] : ['3600000', '3600000', '1000']));
    await readAll(cluster);
    await tcpdump.stop();

    const advice = (await findingsIn(capture)).filter(({ code }) => code === 'retention-cut').map((finding) => finding.advice);
    const commands = [...new Set(advice.join(' ').match(/kafka-configs [^;)]+/g))];
    t.log(advice.join('\n'));

    for (const command of commands.filter((each) => each.includes('--add-config'))) await run(command);
    await untilApplied(cluster, () => Object.values(RETENTIONS));
    for (const [topic, retention] of Object.entries(RETENTIONS))
      t.regex(await run(`kafka-configs --describe --all --topic ${topic}`), new RegExp(` retention\\.ms=${retention} `));
    for (const broker of BROKERS)
      t.regex(await run(`kafka-configs --describe --all --broker ${broker}`), new RegExp(` log\\.retention\\.ms=${FOUR_DAYS} `));

    const removals = commands.filter((each) => each.includes('--delete-config'));
    for (const command of removals) await run(command);
    await untilApplied(cluster, () => Object.values(RETENTIONS));
    t.is(removals.length, 1);
    t.notRegex(await run('kafka-configs --describe --broker-defaults'), /log\.retention\.ms/);
  },
);

/** The retention of each topic, as the broker at a port describes it. */
async function retentionsAt(port: number): Promise<string[]> {
  const reads = Object.keys(RETENTIONS).map((topic) => describeConfigs(0, `topic:${topic}`, [], { keys: ['retention.ms'] }));
  const response = await send(port, 'exporter', describeTogether(...reads));
  // In a flexible version, one byte with the length of a value lies between it and its key.
  return response.toString('latin1').match(/(?<=retention\.ms.)\d+/gs) ?? [];
}

async function readAll({ captured }: Cluster): Promise<void> {
  for (const broker of BROKERS) {
    await send(captured[broker], 'exporter', metadata(0, []));
    await retentionsAt(captured[broker]);
  }
}

async function untilApplied({ hidden }: Cluster, expectedOn: (broker: number) => readonly string[]): Promise<void> {
  for (const broker of BROKERS) {
    const expected = expectedOn(broker).join();
    const isApplied = async () => (await retentionsAt(hidden[broker])).join() === expected;
    await until(() => `broker ${broker} has the retentions ${expected}`, isApplied, APPLY_MILLIS);
  }
}
