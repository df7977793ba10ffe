import { range } from '../helpers/group-lab.ts';
import { Consumer } from './consumer.ts';
import { Coordinator } from './coordinator.ts';
import { Dice } from './dice.ts';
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
  const coordinator = new Coordinator(world);
  const consumers: Consumer[] = [];
  const startOn = (host: number) => {
    consumers[host] = new Consumer(world, coordinator, host);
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
      events[kind].apply({ consumer, dice: world.dice, startConsumer: () => startOn(host) });
    }

    for (const consumer of consumers) consumer.tick();
    coordinator.tick();
    for (const partition of partitions) partition.history.push(sampleOf(partition, consumers, now));
  }
  return world;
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
