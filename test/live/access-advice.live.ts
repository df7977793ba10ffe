import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import type { FindingRow } from '../../src/contract/rows.ts';
import { findingsIn } from '../analysis/rules/scene.ts';
import { ALICE, type Broker, startKafka4 } from './broker.ts';
import { RELEASE } from './cluster/cluster.ts';
import { runKafkaTool } from './kafka-tools.ts';
import { whyNotLive } from './proof.ts';
import { stopAll } from './running.ts';
import { MAX_DELIVERY_MS, startTcpdump } from './tcpdump.ts';

// Pastes the commands that `summary` advises for ACLs and quotas, with Kafka's own tools at a real broker. Alice is no super user here.

const ALLOW_ALICE = `kafka-acls --add --allow-principal User:${ALICE.username}`;
/** In bytes per second. The producer of the quota's test offers 200,000. */
const [TIGHT_RATE, AMPLE_RATE] = [10_000, 10_000_000];

const why = whyNotLive();
let started: Promise<Broker> | undefined;

test.after.always(async () => {
  await stopAll();
  (await started)?.remove();
});

liveTest('the advice for a refused producer lets it write', async (t, scene) => {
  await scene.run('kafka-topics --create --topic orders');
  t.false(await scene.canProduce('orders'));

  await scene.follow(t, 'right-missing');
  t.true(await scene.canProduce('orders'));
  t.deepEqual(await scene.allowedOperations('--topic orders'), ['WRITE']);
  t.like(await scene.finding('right-missing'), { hasEnded: true, commands: [] });
});

liveTest('the advice for a tool that describes a group grants only DESCRIBE', async (t, scene) => {
  await scene.run('kafka-topics --create --topic invoices');
  await scene.run(`${ALLOW_ALICE} --operation DESCRIBE --topic invoices`);
  await scene.run('kafka-consumer-groups --reset-offsets --to-earliest --execute --group billing --topic invoices');
  const describe = () => scene.runAsAlice('kafka-consumer-groups --describe --group billing').catch(String);
  t.notRegex(await describe(), /^billing\s+invoices/m);

  await scene.follow(t, 'right-missing');
  t.regex(await describe(), /^billing\s+invoices/m);
  t.deepEqual(await scene.allowedOperations('--group billing'), ['DESCRIBE']);
});

liveTest('the advice for a DENY removes it', async (t, scene) => {
  await scene.run('kafka-topics --create --topic pii.names');
  await scene.run(`${ALLOW_ALICE} --operation WRITE --topic pii.names`);
  await scene.run("kafka-acls --add --deny-principal 'User:*' --operation WRITE --topic pii. --resource-pattern-type prefixed");
  t.false(await scene.canProduce('pii.names'));

  await scene.follow(t, 'change-broke-requests', 'right-missing');
  t.true(await scene.canProduce('pii.names'));
  t.like(await scene.finding('change-broke-requests', 'right-missing'), { hasEnded: true, commands: [] });
});

liveTest('the advice for a default quota frees only the throttled client', async (t, scene) => {
  await scene.run('kafka-topics --create --topic clicks');
  await scene.run(`${ALLOW_ALICE} --operation WRITE --topic clicks`);
  await scene.run(`kafka-configs --alter --client-defaults --add-config producer_byte_rate=${TIGHT_RATE}`);

  // This capture begins after the quota was set, so that the advice is not to undo a change.
  await using later = await Scene.start(scene.broker);
  await later.run('kafka-configs --describe --entity-type clients');
  await later.canProduce('clicks', 40);

  await later.follow(t, 'throttled');
  await later.canProduce('clicks', 400);
  t.like(await later.finding('throttled'), { hasEnded: true, commands: [] });
  t.regex(await later.run('kafka-configs --describe --client-defaults'), new RegExp(`producer_byte_rate=${TIGHT_RATE}\\b`));
});

function liveTest(title: string, check: (t: ExecutionContext, scene: Scene) => Promise<void>): void {
  (why === null ? test.serial : test.skip)(`${title}${why === null ? '' : ` (skipped: ${why})`}`, async (t) => {
    t.timeout(10 * 60_000);
    started ??= startKafka4(RELEASE, false, 'super.users=User:ANONYMOUS');
    await using scene = await Scene.start(await started);
    await check(t, scene);
  });
}

/** A broker, and a capture of both of its listeners. */
class Scene {
  readonly broker: Broker;
  readonly #capture: string;
  readonly #tcpdump: Awaited<ReturnType<typeof startTcpdump>>;

  static async start(broker: Broker): Promise<Scene> {
    const capture = join(broker.folder, `${crypto.randomUUID()}.pcap`);
    const filter = [broker.open, broker.secured].map((address) => `tcp port ${address.split(':')[1]}`).join(' or ');
    return new Scene(broker, capture, await startTcpdump(capture, filter));
  }

  constructor(broker: Broker, capture: string, tcpdump: Awaited<ReturnType<typeof startTcpdump>>) {
    this.broker = broker;
    this.#capture = capture;
    this.#tcpdump = tcpdump;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#tcpdump.stop();
  }

  /** Runs a command line as the administrator. */
  run(line: string): Promise<string> {
    return runKafkaTool(this.broker.open, wordsOf(line));
  }

  runAsAlice(line: string): Promise<string> {
    const path = join(this.broker.folder, 'alice.properties');
    writeFileSync(path, ALICE_PROPERTIES);
    return runKafkaTool(this.broker.secured, [...wordsOf(line), '--command-config', path]);
  }

  async canProduce(topic: string, records = 3): Promise<boolean> {
    const line = `kafka-producer-perf-test --topic ${topic} --num-records ${records} --record-size 10000 --throughput 20`;
    return (await this.runAsAlice(line).catch(String)).includes(`${records} records sent`);
  }

  async allowedOperations(resource: string): Promise<string[]> {
    return (await this.run(`kafka-acls --list ${resource}`)).match(/(?<=operation=)\w+(?=, permissionType=ALLOW)/g) ?? [];
  }

  /** The first root cause with one of the codes, in the capture so far. */
  async finding(...codes: string[]): Promise<FindingRow | undefined> {
    await sleep(MAX_DELIVERY_MS);
    return (await findingsIn(this.#capture)).find(({ code, causedBy }) => codes.includes(code) && causedBy === null);
  }

  async follow(t: ExecutionContext, ...codes: string[]): Promise<void> {
    const { text, advice, commands = [] } = (await this.finding(...codes)) ?? {};
    t.log(text, advice);
    t.not(commands.length, 0);

    for (const line of commands) await this.run(line.replace('BROKER', this.broker.open).replace('=RATE', `=${AMPLE_RATE}`));
  }
}

const ALICE_PROPERTIES = `security.protocol=SASL_PLAINTEXT
sasl.mechanism=PLAIN
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="${ALICE.username}" password="${ALICE.password}";
max.block.ms=5000
`;

/** Splits a command line as a shell does. */
function wordsOf(line: string): string[] {
  const output = execFileSync('sh', ['-c', `printf '%s\\n' ${line}`], { encoding: 'utf8' });
  return output.trimEnd().split('\n');
}
