import type { FindingCode } from '../../../src/contract/findings.ts';
import { range } from '../../helpers/group-lab.ts';
import { type ClientName, DEFAULT_MEMBERS, type MemberConfig } from '../client-models.ts';
import { Dice } from '../dice.ts';
import { ACKS_ALL, type EventKind, type Story, type StoryEvent } from '../story.ts';

/** What is truly wrong with a group, and what ends it. */
export interface Fault {
  readonly code: FindingCode;
  /** What the finding must say. */
  readonly cause: RegExp;
  /** The advice that leads to `cure`. */
  readonly advice: RegExp;
  /** What the operator does to each host that has the fault. */
  readonly cure: EventKind;
}

/** A story with one known cause, or a look-alike. */
export interface Case {
  readonly plot: PlotName;
  /** Without a cure. */
  readonly story: Story;
  /** Null if no poll timeout or wrong commit happens. */
  readonly fault: Fault | null;
  readonly isHealthy: boolean;
  readonly faultyHosts: readonly number[];
}

/** What is drawn before the plot. Its first event happens at `at`. */
interface Setting {
  readonly at: number;
  readonly hosts: readonly number[];
  readonly members: MemberConfig;
}

interface Plot {
  readonly fault?: Fault;
  readonly isHealthy?: true;
  /** The fault is in the application on every host, and not only on the first. */
  readonly isOnAllHosts?: true;
  draw(dice: Dice, setting: Setting): Partial<Story>;
}

const POLL_TIMEOUT = { code: 'group-unsettled', cause: /exceeded max\.poll\.interval\.ms/ } as const;
/** With steady writes, a handler of this speed keeps up, but needs 75 s for a full poll. */
const HANDLER = { kind: 'handler', recordSeconds: 0.15 } as const;
const QUICK_HANDLER = { kind: 'handler', recordSeconds: 0.01 } as const;
/** For how long a fault is captured, after the poll interval has passed. */
const FAULT_SECONDS = 150;

const onFirstHost = (kind: EventKind, at: number): StoryEvent => ({ at, host: 0, kind });

const plots = {
  hang: {
    fault: { ...POLL_TIMEOUT, advice: /thread dump.* restart/is, cure: 'restarts' },
    draw: (dice, { at, members }) => ({
      members: dice.chance(0.15) ? { ...members, pollIntervalSeconds: DEFAULT_MEMBERS.pollIntervalSeconds } : members,
      workload: dice.pick([{ kind: 'stream' }, QUICK_HANDLER]),
      events: [onFirstHost('hangs at a record', at)],
    }),
  },
  slowHandler: {
    fault: { ...POLL_TIMEOUT, advice: /lower max\.poll\.records|fewer records between polls/, cure: 'restarts with smaller polls' },
    isOnAllHosts: true,
    draw: (_, { at }) => ({ workload: HANDLER, events: [onFirstHost('gets a burst', at)] }),
  },
  oldCommits: {
    fault: { code: 'commits-went-back', cause: /reader-0/, advice: /commit/, cure: 'restarts' },
    draw: (_, { at }) => ({ events: [onFirstHost('commits old offsets', at)] }),
  },
  freeze: {
    draw: (dice, { at }) => ({ workload: dice.pick([{ kind: 'stream' }, QUICK_HANDLER]), events: [onFirstHost('freezes', at)] }),
  },
  burstWithinInterval: {
    isHealthy: true,
    draw: (_, { at }) => ({ workload: QUICK_HANDLER, events: [onFirstHost('gets a burst', at)] }),
  },
  rollingRestart: {
    isHealthy: true,
    draw: (_, { at, hosts }) => ({ events: hosts.map((host) => ({ at: at + 30 * host, host, kind: 'restarts' })) }),
  },
  reset: {
    isHealthy: true,
    // Only an empty group can be reset, and a static member would stay in it.
    draw: (_, { at, members }) => ({
      hostCount: 1,
      members: { ...members, isStatic: false },
      events: [onFirstHost('exits', at), onFirstHost('restarts after a reset', at + 15)],
    }),
  },
} satisfies Record<string, Plot>;

export type PlotName = keyof typeof plots;

/** Static librdkafka members of the consumer protocol were not recorded. */
const kinds: readonly (readonly [ClientName, MemberConfig['protocol'], isStatic: boolean])[] = [
  ['java', 'classic', false],
  ['java', 'classic', true],
  ['java', 'consumer', false],
  ['java', 'consumer', true],
  ['librdkafka', 'classic', false],
  ['librdkafka', 'classic', true],
  ['librdkafka', 'consumer', false],
];

const combinations = (Object.keys(plots) as PlotName[]).flatMap((plot) => kinds.map((kind) => ({ plot, kind })));

/** Any run of this many seeds has each plot with each kind of member. */
export const SEEDS_PER_ROUND = combinations.length;

export function drawCase(seed: number): Case {
  const combination = combinations[(seed - 1) % SEEDS_PER_ROUND];
  if (combination === undefined) throw new Error('seeds begin at 1');

  const dice = new Dice(seed);
  const [client, protocol, isStatic] = combination.kind;
  const plot: Plot = plots[combination.plot];
  const sessionSeconds = isStatic && protocol === 'classic' ? dice.pick([45, 120, 400]) : DEFAULT_MEMBERS.sessionSeconds;
  const members = { protocol, isStatic, sessionSeconds, pollIntervalSeconds: dice.pick([15, 30, 60]) };
  const hosts = range(dice.between(1, 2));
  const at = dice.between(70, 100);

  const story: Omit<Story, 'view'> = {
    seed,
    client,
    members,
    assignor: 'range',
    hostCount: hosts.length,
    topics: [{ name: 'orders', partitionCount: 2, writes: 'steady' }],
    writing: ACKS_ALL,
    workload: { kind: 'stream' },
    events: [],
    move: null,
    healthCheckSeconds: 10,
    ...plot.draw(dice, { at, hosts, members }),
  };
  const to = at + story.members.pollIntervalSeconds + FAULT_SECONDS;

  return {
    plot: combination.plot,
    story: { ...story, view: { from: 0, to, host: null, lacksSecondBroker: false, break: null, until: null } },
    fault: plot.fault ?? null,
    isHealthy: plot.isHealthy ?? false,
    faultyHosts: plot.isOnAllHosts ? hosts : [0],
  };
}
