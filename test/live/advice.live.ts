import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { oncall, ops, read, STATIC } from '../analysis/rules/configs/config-lab.ts';
import { findingsIn } from '../analysis/rules/scene.ts';
import { type Broker, SMALL_JAVA, startKafka4 } from './broker.ts';
import { RELEASE } from './cluster/cluster.ts';
import { javaScriptClients, kafkaLibraries } from './libraries.ts';
import { whyNotLive } from './proof.ts';
import { Running, stopAll, until } from './running.ts';
import { startTcpdump } from './tcpdump.ts';

// Does what a finding advises, with Kafka's own tools at a real broker.

const TOPIC = 'documents';
const SIZES = [100, 120_000, 400_000, 250_000];
const ACCEPTED = 'accepted';
const REFUSED = 'MESSAGE_TOO_LARGE';
const APPLY_MILLIS = 60_000;
const why = whyNotLive();
let started: Promise<Broker> | undefined;

test.after.always(async () => {
  await stopAll();
  (await started)?.remove();
});

function liveTest(title: string, check: (t: ExecutionContext, broker: Broker) => Promise<void>): void {
  (why === null ? test.serial : test.skip)(`${title}${why === null ? '' : ` (skipped: ${why})`}`, async (t) => {
    t.timeout(10 * 60_000);
    started ??= startKafka4(RELEASE);
    await check(t, await started);
  });
}

liveTest('the advised max.message.bytes is the lowest with which all records are accepted', async (t, broker) => {
  await createTopic(broker, TOPIC);
  await setLimit(broker, 100_000);
  const capture = join(broker.folder, 'refused.pcap');
  const tcpdump = await startTcpdump(capture, `tcp port ${broker.open.split(':')[1]}`);
  t.deepEqual(await produce(broker), [ACCEPTED, REFUSED, REFUSED, REFUSED]);
  await tcpdump.stop();

  const advice = (await findingsIn(capture)).find(({ code }) => code === 'records-refused')?.advice ?? '';
  const bytes = Number(/max\.message\.bytes .* at least (\d+)/.exec(advice)?.[1]);
  t.log(advice);

  await setLimit(broker, bytes - 1);
  t.deepEqual(await produce(broker), [ACCEPTED, ACCEPTED, REFUSED, ACCEPTED]);

  await setLimit(broker, bytes);
  t.deepEqual(await produce(broker), [ACCEPTED, ACCEPTED, ACCEPTED, ACCEPTED]);
});

for (const [key, from, to, expected] of [
  ['log.retention.hours', '720', '168', 'retention.ms=2592000000'],
  ['log.cleanup.policy', 'compact', 'delete', 'cleanup.policy=compact'],
] as const)
  liveTest(`the advised command overrides a static ${key} without a restart`, async (t, broker) => {
    const topic = `inherits-${from}`;
    await createTopic(broker, topic);
    const [finding] = await findingsIn([
      ops(read(1, { [key]: from }, STATIC, 'broker:1')),
      oncall(read(120, { [key]: to }, STATIC, 'broker:1')),
    ]);

    await kafkaConfigs(broker, /kafka-configs --bootstrap-server BROKER (.*?)\)/.exec(finding?.advice ?? '')?.[1] ?? '');
    await t.notThrowsAsync(untilApplied(broker, topic, expected));
  });

async function outputOf(command: string, words: readonly string[]): Promise<string> {
  const running = new Running(command, words).keepStdout();
  let output = '';
  running.child.stdout?.on('data', (text: string) => {
    output += text;
  });
  await running.succeeded();
  return output;
}

function kafkaConfigs({ open }: Broker, options: string): Promise<string> {
  const program = [...SMALL_JAVA, '-cp', kafkaLibraries(RELEASE), 'kafka.admin.ConfigCommand'];
  return outputOf('java', [...program, '--bootstrap-server', open, ...options.split(' ')]);
}

/** The first write creates the topic. */
function createTopic(broker: Broker, topic: string): Promise<void> {
  return until(
    () => `${topic} exists`,
    async () => (await produce(broker, topic, [1])).includes(ACCEPTED),
    APPLY_MILLIS,
  );
}

function untilApplied(broker: Broker, topic: string, setting: string): Promise<void> {
  const isApplied = async () => (await kafkaConfigs(broker, `--describe --all --topic ${topic}`)).includes(` ${setting} `);
  return until(() => `${topic} has ${setting}`, isApplied, APPLY_MILLIS);
}

async function setLimit(broker: Broker, bytes: number): Promise<void> {
  await kafkaConfigs(broker, `--alter --topic ${TOPIC} --add-config max.message.bytes=${bytes}`);
  await untilApplied(broker, TOPIC, `max.message.bytes=${bytes}`);
}

/** The result of each record. */
async function produce({ open }: Broker, topic = TOPIC, sizes = SIZES): Promise<string[]> {
  const script = join(javaScriptClients(), 'produce-sizes-with-kafkajs.mjs');
  const output = await outputOf(process.execPath, [script, JSON.stringify({ bootstrap: open, topic, sizes })]);
  return output.match(/(?<=^result: ).*/gm) ?? [];
}
