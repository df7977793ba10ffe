import { deepStrictEqual, match, ok } from 'node:assert';
import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { STALE_MILLIS } from '../../../src/analysis/model/replication/leader-signs.ts';
import { BROKERS, hostOf } from '../cluster/cluster.ts';
import type { Running } from '../running.ts';
import { startTcpdump } from '../tcpdump.ts';
import type { Brokers } from './brokers.ts';
import type { Clients } from './clients.ts';
import { eventually } from './eventually.ts';
import { type Fault, type Plan, planFor } from './plan.ts';
import {
  capturePath,
  type FinalLog,
  type Injected,
  inPartition,
  nameOf,
  type Partition,
  type PartitionState,
  provenLost,
  type RetentionWrite,
  type Truth,
  truthPath,
  VIEWS,
} from './truth.ts';
import { Workload } from './workload.ts';

/** Of these clients, only the operator is captured. */
const [OPERATOR, HIDDEN_ADMIN, LOG_READER] = ['operator', 'hidden-admin', 'log-reader'];
/** Captured clients that write configs. Each also sets a key of its own, which shows that a broker has applied its request. */
const WRITERS = [
  { clientId: 'terraform', ownKey: 'segment.ms' },
  { clientId: 'oncall', ownKey: 'flush.ms' },
];
const OFFSETS_TOPIC = '__consumer_offsets';

/** Plays one seed's plan, and writes its captures and its truth. */
export class Recorder {
  readonly #brokers: Brokers;
  readonly #clients: Clients;
  readonly #folder: string;
  readonly #seed: number;
  readonly #plan: Plan;
  readonly #workload: Workload;
  readonly #events: string[] = [];
  readonly #injected: Injected[] = [];
  readonly #retentionWrites: RetentionWrite[] = [];
  readonly #tcpdumps: Running[] = [];
  /** The values of each partition from offset 0, as last read. */
  readonly #values = new Map<string, readonly string[]>();
  readonly #deletedValues = new Map<string, readonly string[]>();

  constructor(brokers: Brokers, clients: Clients, folder: string, seed: number) {
    this.#brokers = brokers;
    this.#clients = clients;
    this.#folder = folder;
    this.#seed = seed;
    this.#plan = planFor(seed);
    this.#workload = new Workload(clients, this.#plan);
  }

  /** Throws, and writes no truth, if the cluster did not follow the plan or the captures are incomplete. */
  async record(): Promise<void> {
    try {
      await this.#prepare();
      for (const view of VIEWS)
        this.#tcpdumps.push(await startTcpdump(capturePath(this.#folder, this.#seed, view), this.#brokers.captureFilter(view)));
      await this.#awaitProbe('first-probe');
      await this.#play();
      writeFileSync(truthPath(this.#folder, this.#seed), JSON.stringify(await this.#conclude()));
    } catch (error) {
      throw new Error([...this.#events, error].join('\n'));
    } finally {
      this.#workload.stop();
      await Promise.all([this.#clients.closeAll(), ...this.#tcpdumps.map((tcpdump) => tcpdump.stop())]);
    }
  }

  /** Replaces the topics of the previous recording. */
  async #prepare(): Promise<void> {
    await this.#brokers.recover();
    await this.#clients.open(HIDDEN_ADMIN, 'admin', this.#brokers.bootstrap('hidden'));
    await this.#clients.open(LOG_READER, 'consumer', this.#brokers.bootstrap('hidden'), { 'fetch.max.wait.ms': 10 });
    await eventually('the old topics to be deleted', async () => {
      const old = (await this.#brokers.settled()).find(({ topic }) => topic !== OFFSETS_TOPIC);
      if (old) await this.#clients.call(HIDDEN_ADMIN, 'deleteTopic', old);
      return !old;
    });
    await eventually('the new topics', async () => {
      const states = await this.#brokers.settled();
      const missing = this.#plan.topics.find(({ topic }) => !states.some((state) => state.topic === topic));
      if (missing) await this.#clients.call(HIDDEN_ADMIN, 'createTopic', missing);
      return !missing;
    });
  }

  async #play(): Promise<void> {
    const { faults, staysDown } = this.#plan;
    this.#log('the clients start');
    for (const client of [OPERATOR, ...WRITERS.map(({ clientId }) => clientId)])
      await this.#clients.open(client, 'admin', this.#brokers.bootstrap('clients'));
    await this.#workload.start(this.#brokers.bootstrap('clients'));
    await this.#workload.overwrite();
    for (const [round, fault] of faults.entries()) {
      await this.#writeRetentions(fault, round);
      await this.#inject(fault);
      await this.#brokers.settled();
      this.#brokers.releaseFollowers();
      await this.#workload.overwrite();
      if (staysDown && fault === faults.at(-1)) break;
      this.#log('recovery');
      await this.#brokers.recover();
    }
    await this.#brokers.settled();
  }

  /** The value that remains shows which of the two requests the controller applied last. */
  async #writeRetentions({ target: { topic }, retentions }: Fault, round: number): Promise<void> {
    await this.#brokers.settled();
    await eventually('the configs', () => this.#clients.call(OPERATOR, 'configs', { topic }));
    const generation = this.#workload.generationOf(topic);
    const writers = WRITERS.map((writer, index) => ({ ...writer, value: String(retentions[index]) }));
    await Promise.all(
      writers.map(({ clientId, ownKey, value }) =>
        this.#clients.call(clientId, 'setConfigs', { topic, configs: { 'retention.ms': value, [ownKey]: value } }),
      ),
    );
    const last = await eventually('both writes', async () => {
      const configs = await this.#clients.call(HIDDEN_ADMIN, 'configs', { topic });
      return writers.every(({ ownKey, value }) => configs[ownKey] === value) && configs['retention.ms'];
    });
    for (const { clientId, value } of writers[0]?.value === last ? writers.toReversed() : writers) {
      this.#log(`${clientId} set retention.ms of ${topic} to ${value}`);
      this.#retentionWrites.push({ topic, clientId, value, round, generation });
    }
  }

  async #inject({ kind, target, unreplicated }: Fault): Promise<void> {
    const { leader, replicas } = await this.#stateOf(target);
    const followers = replicas.filter((node) => node !== leader);
    if (unreplicated > 0) {
      this.#log(`the followers of broker ${leader} are held back`);
      this.#brokers.holdFollowersOf(leader);
      await this.#workload.write('acks-1', target, unreplicated);
    }
    this.#log(`${kind}: ${nameOf(target)}, led by broker ${leader}`);
    this.#injected.push({ kind, topic: target.topic, host: hostOf(leader) });
    switch (kind) {
      case 'election':
        await this.#reassign(target, [...followers, leader]);
        return this.#electPreferred(target);
      case 'reassignment':
        // Removes the leader, and adds the broker that has no replica, if there is one.
        return this.#reassign(
          target,
          BROKERS.filter((node) => node !== leader),
        );
      case 'DeleteRecords':
        return this.#deleteRecords(target);
      case 'recreation':
      case 'hidden recreation':
        return this.#workload.duringRecreation(target.topic, () =>
          this.#recreate(target.topic, kind === 'recreation' ? OPERATOR : HIDDEN_ADMIN),
        );
      default:
        return this.#brokers.takeDown(leader, kind);
    }
  }

  async #reassign(target: Partition, replicas: readonly number[]): Promise<void> {
    await eventually('the reassignment to start', () => this.#clients.call(OPERATOR, 'reassign', { ...target, replicas }));
    await eventually('the reassignment to end', async () => isDeepStrictEqual((await this.#stateOf(target)).replicas, replicas));
  }

  async #electPreferred(target: Partition): Promise<void> {
    await eventually('the election', async () => {
      await this.#clients.call(OPERATOR, 'elect', target);
      const { leader, replicas } = await this.#stateOf(target);
      return leader === replicas[0];
    });
  }

  /** Deletes the older half of a log. */
  async #deleteRecords(target: Partition): Promise<void> {
    const { logStartOffset, values } = await this.#readLog(target);
    const offset = Math.ceil((logStartOffset + values.length) / 2);
    await eventually('DeleteRecords', () => this.#clients.call(OPERATOR, 'deleteRecords', { ...target, offset }));
  }

  /** Creates the topic again with its first assignment, so the leaders may stay or change. */
  async #recreate(topic: string, admin: string): Promise<void> {
    for (const partition of this.#plan.partitions.filter((each) => each.topic === topic)) {
      const name = nameOf(partition);
      this.#deletedValues.set(name, [...(this.#deletedValues.get(name) ?? []), ...(await this.#readLog(partition)).values]);
      this.#values.delete(name);
    }
    const exists = async () => (await this.#brokers.settled()).some((state) => state.topic === topic);
    await this.#clients.call(admin, 'deleteTopic', { topic });
    await eventually('the deletion', async () => !(await exists()));
    for (const created of this.#plan.topics) if (created.topic === topic) await this.#clients.call(admin, 'createTopic', created);
    await eventually('the creation', exists);
  }

  /** Lets the captures see the final offsets and states, ends them, and then reads the logs. */
  async #conclude(): Promise<Truth> {
    const { group, topics, partitions, faults } = this.#plan;
    const { sent } = this.#workload;
    const before = await this.#brokers.settled();
    // A description that undoes a change this soon can't be told from that of a broker with stale metadata.
    await Promise.all([this.#workload.finish(), setTimeout(STALE_MILLIS)]);
    const states: PartitionState[] = [];
    for (const { topic } of [{ topic: OFFSETS_TOPIC }, ...topics])
      states.push(...(await eventually('a description', () => this.#clients.call(OPERATOR, 'describe', { topic }))));
    for (const { topic } of topics) await eventually('the last configs', () => this.#clients.call(OPERATOR, 'configs', { topic }));
    await this.#awaitProbe('last-probe');
    await Promise.all(this.#tcpdumps.map((tcpdump) => tcpdump.stop()));
    this.#log('the captures end');

    for (const { words } of this.#tcpdumps) match(words, /^0 packets dropped by kernel/m);
    for (const other of [before, await this.#brokers.settled()]) deepStrictEqual(new Set(states), new Set(other));
    ok(provenLost(sent) > 0 || faults.every(({ unreplicated }) => unreplicated === 0), 'holding back the followers lost no record');

    const logs: FinalLog[] = [];
    for (const partition of partitions) {
      const committed = await eventually('a committed offset', () =>
        this.#clients.call(HIDDEN_ADMIN, 'committed', { ...partition, group }),
      );
      const deletedValues = this.#deletedValues.get(nameOf(partition)) ?? [];
      logs.push({ ...partition, committed, deletedValues, ...(await this.#readLog(partition)) });
    }
    return { events: this.#events, faults: this.#injected, retentionWrites: this.#retentionWrites, group, states, logs, sent };
  }

  async #readLog(target: Partition): Promise<Pick<FinalLog, 'logStartOffset' | 'values'>> {
    const log = await eventually(`the log of ${nameOf(target)}`, () => this.#clients.call(LOG_READER, 'readLog', target));
    const values = [...(this.#values.get(nameOf(target)) ?? []).slice(0, log.start), ...log.values];
    this.#values.set(nameOf(target), values);
    return { logStartOffset: log.start, values };
  }

  /** Once a capture file has the probe, tcpdump is running and has written all earlier packets. */
  async #awaitProbe(clientId: string): Promise<void> {
    await eventually(`${clientId} in the captures`, async () => {
      await this.#brokers.probe(clientId);
      return VIEWS.every((view) => readFileSync(capturePath(this.#folder, this.#seed, view)).includes(clientId));
    });
  }

  async #stateOf(target: Partition): Promise<PartitionState> {
    return inPartition(await this.#brokers.settled(), target)[0] as PartitionState;
  }

  #log(event: string): void {
    this.#events.push(`${new Date().toISOString()} ${event}`);
  }
}
