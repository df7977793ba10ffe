import { API_VERSIONS, METADATA } from '../../src/protocol/schema/api-keys.ts';
import { range } from '../helpers/group-lab.ts';
import { ClassicCoordinator } from './classic-coordinator.ts';
import { Consumer } from './consumer.ts';
import { Dice } from './dice.ts';
import { EpochCoordinator } from './epoch-coordinator.ts';
import { events } from './events.ts';
import { Follower } from './follower.ts';
import { Network } from './network.ts';
import { Partition, type Sample } from './partition.ts';
import { Producer } from './producer.ts';
import { type Story, TICK_SECONDS } from './story.ts';
import type { World } from './world.ts';

/** Plays a story to the end of its view. */
export function play(story: Story): World {
  const partitions = story.topics.flatMap((topic) => range(topic.partitionCount).map((index) => new Partition(topic, index)));
  // The story's own seed would repeat the numbers from which the story was drawn.
  const world: World = { story, partitions, dice: new Dice(~story.seed), network: new Network() };
  const producer = new Producer(world);
  const follower = story.writing.showsReplication ? new Follower(world) : null;
  const coordinator = story.members.protocol === 'classic' ? new ClassicCoordinator(world) : new EpochCoordinator(world);
  const consumers: Consumer[] = [];
  const startOn = (host: number) => {
    consumers[host] = new Consumer(world, coordinator, host);
    return consumers[host];
  };

  for (let now = 0; now <= story.view.to; now += TICK_SECONDS) {
    world.network.advanceTo(now);
    producer.tick();
    follower?.tick();

    if (now === story.move?.from || now === story.move?.to) {
      coordinator.broker = now === story.move.from ? 2 : 1;
      for (const consumer of consumers) consumer.followCoordinator();
    }

    if (isStartTime(story, now)) range(story.hostCount).forEach(startOn);
    for (const { host, kind } of story.events.filter(({ at }) => at === now)) {
      const consumer = consumers[host];
      if (!consumer) throw new Error(`story ${story.seed} has no host ${host}`);
      events[kind].apply({ consumer, dice: world.dice, producer, coordinator, startConsumer: () => startOn(host) });
    }

    if (story.healthCheckSeconds && now % story.healthCheckSeconds === 0) checkHealth(world);

    for (const consumer of consumers) consumer.tick();
    coordinator.tick();
    for (const partition of partitions) partition.history.push(sampleOf(partition, consumers, now));
  }
  return world;
}

function checkHealth({ network }: World): void {
  const connection = network.connect(0, 'health-check');
  const apiKeys = [{ apiKey: METADATA, minVersion: 0, maxVersion: 12 }];
  network.send(connection, { api: API_VERSIONS, version: 0, at: 0, request: {}, response: { errorCode: 0, apiKeys } });
  network.close(connection);
}

function isStartTime({ workload }: Story, now: number): boolean {
  return workload.kind === 'job' ? now % workload.everySeconds === 0 : now === 0;
}

function sampleOf(partition: Partition, consumers: readonly Consumer[], at: number): Sample {
  const owner = consumers.find(({ assignment }) => assignment.includes(partition));
  return {
    at,
    committed: partition.committed,
    lag: partition.logEnd - partition.committed,
    host: owner?.host ?? null,
    isBlocked: !owner || owner.application.isHung || owner.application.paused === partition,
    isMemberSlow: owner?.application.isSlow ?? false,
    isMemberBusy: owner?.application.isBusy ?? false,
  };
}
