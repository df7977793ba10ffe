import { range } from '../helpers/group-lab.ts';
import { DEFAULT_MEMBERS } from './client-models.ts';
import { Dice } from './dice.ts';
import { events, FAULTS } from './events.ts';
import { ACKS_ALL, type CoordinatorMove, type EventKind, type Story, type StoryEvent, type Topic } from './story.ts';
import { drawView, type Period } from './view.ts';

/** What is drawn before the plot. The group is judged at `to`. */
interface Setting extends Period {
  readonly hostCount: number;
  readonly topics: readonly Topic[];
}

/** A kind of story. Random events alone too rarely give a sequence such as a second stall, with enough time to see each part. */
interface Plot {
  /** How often it is drawn, relative to the others. */
  readonly weight: number;
  /** The shortest capture in which it fits. */
  readonly minSeconds: number;
  /** How often it is captured on a member's host instead of at the broker. The default is a quarter. */
  readonly hostViewShare?: number;
  draw(dice: Dice, setting: Setting): Partial<Pick<Story, 'assignor' | 'hostCount' | 'topics' | 'workload' | 'events'>>;
}

const onFirstHost = (kind: EventKind, at: number): StoryEvent => ({ at, host: 0, kind });
const withSteadyWrites = (topics: readonly Topic[]): Topic[] => topics.map((topic) => ({ ...topic, writes: 'steady' }));

const plots: Readonly<Record<string, Plot>> = {
  healthy: { weight: 7, minSeconds: 60, draw: () => ({}) },
  randomEvents: { weight: 21, minSeconds: 120, draw: (dice, setting) => ({ events: drawEvents(dice, setting) }) },
  job: {
    weight: 9,
    minSeconds: 180,
    draw: (dice) => ({ hostCount: 1, workload: { kind: 'job', everySeconds: dice.between(60, 300) } }),
  },
  longBatches: {
    weight: 10,
    minSeconds: 270,
    draw: (dice, { topics, to }) => ({
      topics: withSteadyWrites(topics),
      workload: { kind: 'batches', batchSeconds: dice.between(20, 100) },
      events: dice.chance(0.15) ? [onFirstHost('hangs', to - dice.between(180, 280))] : [],
    }),
  },
  hangInOwnTopic: {
    weight: 7,
    minSeconds: 90,
    draw: (dice, { from, to }) => ({
      hostCount: 2,
      assignor: 'roundrobin',
      topics: ['orders', 'refunds'].map((name) => ({ name, partitionCount: 1, writes: 'steady' })),
      // After a hang that precedes the capture, the topic has no commits in it.
      events: [onFirstHost('hangs', dice.chance(0.5) ? from - 10 : dice.between(from, to - 70))],
    }),
  },
  pausedPartition: {
    weight: 5,
    minSeconds: 120,
    hostViewShare: 0.8,
    draw: (dice, { from, to }) => ({ events: [onFirstHost('pauses', dice.between(from - 10, to - 90))] }),
  },
  catchingUp: {
    weight: 11,
    minSeconds: 300,
    draw: (dice, { topics, to }) => ({
      topics: withSteadyWrites(topics),
      events: [onFirstHost('slows down', dice.between(15, 60)), onFirstHost('speeds up', to - dice.between(100, 130))],
    }),
  },
  secondStall: {
    weight: 14,
    minSeconds: 380,
    hostViewShare: 0.1,
    draw(dice, { from, to }) {
      const secondAt = to - dice.between(150, 190);
      const recoveryAt = secondAt - dice.between(40, 70);
      const fault = dice.pick<EventKind>(['hangs', 'hangs', 'pauses', 'is killed']);
      return {
        events: [
          onFirstHost(fault, dice.between(from + 30, recoveryAt - 70)),
          onFirstHost(dice.pick(events[fault].next), recoveryAt),
          onFirstHost('hangs', secondAt),
        ],
      };
    },
  },
  restartWithoutCure: {
    weight: 5,
    minSeconds: 200,
    draw(dice, { topics, to }) {
      const restartAt = to - dice.between(80, 140);
      const exitAt = dice.between(15, restartAt - 60);
      const onAllHosts = (kind: EventKind, at: number) => range(3).map((host) => ({ at, host, kind }));
      return {
        hostCount: 3,
        topics: withSteadyWrites(topics).map((topic) => ({ ...topic, partitionCount: 3 })),
        events: [
          ...onAllHosts('exits', exitAt),
          ...onAllHosts('restarts', restartAt),
          ...onAllHosts('speeds up', restartAt),
          onFirstHost('hangs', restartAt + 4),
        ],
      };
    },
  },
  onlyMemberStops: {
    weight: 12,
    minSeconds: 280,
    hostViewShare: 0.1,
    draw: (dice, { from, to }) => ({
      hostCount: 1,
      events: [onFirstHost(dice.pick<EventKind>(['exits', 'is killed']), dice.between(from + 100, to - 150))],
    }),
  },
};

/** Healthy groups whose offsets advance in large steps. They take every sixteenth seed. */
const STEPWISE_SEED_INTERVAL = 16;
const stepwisePlots: Readonly<Record<string, Plot>> = {
  longTransactions: {
    weight: 1,
    minSeconds: 40,
    draw: (dice, { topics }) => ({
      topics: withSteadyWrites(topics),
      workload: { kind: 'transactions', everySeconds: dice.between(20, 55) },
    }),
  },
  fileSink: {
    weight: 1,
    minSeconds: 180,
    draw: (dice, { topics }) => ({
      topics: withSteadyWrites(topics),
      workload: { kind: 'files', everySeconds: 60, recordsPerFile: dice.between(50, 100) },
    }),
  },
};

export function drawStory(seed: number, writing = ACKS_ALL): Story {
  const dice = new Dice(seed);
  const candidates = seed % STEPWISE_SEED_INTERVAL === 0 ? stepwisePlots : plots;
  const plot = dice.pick(Object.values(candidates).flatMap((each) => range(each.weight).map(() => each)));

  const from = dice.between(30, 90);
  const period = { from, to: from + plot.minSeconds + dice.below(dice.pick([120, 120, 400])) };
  const hostCount = dice.between(1, 3);
  const topics = drawTopics(dice);

  const story: Omit<Story, 'view'> = {
    seed,
    client: dice.pick(['java', 'librdkafka']),
    members: DEFAULT_MEMBERS,
    assignor: dice.pick(['range', 'roundrobin']),
    hostCount,
    topics,
    writing,
    workload: { kind: 'stream' },
    events: [],
    move: null,
    ...plot.draw(dice, { ...period, hostCount, topics }),
  };

  const host = dice.chance(plot.hostViewShare ?? 0.25) ? dice.below(story.hostCount) : null;
  const view = drawView(dice, period, host);
  // A transaction requires acks=all.
  if (story.workload.kind === 'transactions') return { ...story, writing: ACKS_ALL, view };
  if (story.workload.kind !== 'stream' || !dice.chance(0.4)) return { ...story, view };

  return { ...story, move: drawMove(dice, period), view: { ...view, lacksSecondBroker: host === null && dice.chance(0.4) } };
}

/** Some moves last beyond the end of the period. */
function drawMove(dice: Dice, { from, to }: Period): CoordinatorMove {
  const movedAt = dice.between(Math.max(from + 20, to - 240), to - 10);
  return { from: movedAt, to: movedAt + dice.between(20, 120), isAnnounced: dice.chance(0.7) };
}

function drawTopics(dice: Dice): Topic[] {
  return ['orders', 'refunds'].slice(0, dice.between(1, 2)).map((name) => ({
    name,
    partitionCount: dice.between(1, 4),
    writes: dice.pick(['steady', 'steady', 'steady', 'bursty', 'bursty', 'rare']),
  }));
}

function drawEvents(dice: Dice, { hostCount, to }: Setting): StoryEvent[] {
  // Some events come after `to`, so that `--until` has something to leave out.
  const times = range(dice.between(1, 4)).map(() => dice.between(15, to + 20));
  const nextByHost = new Map<number, readonly EventKind[]>();

  return times
    .sort((one, other) => one - other)
    .map((at) => {
      const host = dice.below(hostCount);
      const kind = dice.pick(nextByHost.get(host) ?? FAULTS);
      nextByHost.set(host, events[kind].next);
      return { at, host, kind };
    });
}
