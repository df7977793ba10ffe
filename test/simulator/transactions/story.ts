import type { FindingCode } from '../../../src/contract/findings.ts';
import { Dice } from '../dice.ts';

/** How a client library writes transactions. README.md says what was compared with recordings. */
export interface ClientModel {
  /** In transactions v2, the broker adds the partitions, and each transaction has its own epoch (KIP-890). */
  readonly isV2: boolean;
  readonly addPartitionsVersion: number;
  readonly endTxnVersion: number;
}

export const clientModels = {
  librdkafka: { isV2: false, addPartitionsVersion: 0, endTxnVersion: 1 },
  'Java 3': { isV2: false, addPartitionsVersion: 3, endTxnVersion: 3 },
  'Java 4': { isV2: true, addPartitionsVersion: 3, endTxnVersion: 5 },
} as const satisfies Record<string, ClientModel>;

/** What happens to the producer, with the codes of the findings that name it. A healthy plot has none. plots.ts plays each. */
const trueCauses = {
  commits: [],
  'commits at checkpoints': [],
  'aborts a few': [],
  'is replaced once': [],
  'aborts nearly all': ['transactions-aborted'],
  'outlasts its timeout': ['transaction-timed-out'],
  hangs: ['transaction-open'],
  crashes: ['transaction-open'],
  'leaves a hanging transaction': ['transaction-open'],
  'is replaced under another id': ['transaction-open', 'request-refused'],
  'is started twice': ['clients-fenced'],
} as const satisfies Record<string, readonly FindingCode[]>;

export type Plot = keyof typeof trueCauses;
export const PLOTS = Object.keys(trueCauses) as Plot[];

/** All times are seconds from the start of the story. */
export interface Story {
  readonly seed: number;
  readonly plot: Plot;
  readonly client: keyof typeof clientModels;
  /** The producer reads another topic, and commits its offsets in its transactions. */
  readonly isProcessor: boolean;
  /** A second producer writes to the partition, without transactions. */
  readonly hasOtherWriter: boolean;
  /** The consumer commits its position at an interval, and so passes aborted records. Otherwise it commits after it got records. */
  readonly commitsAutomatically: boolean;
  /** How long a healthy transaction is open. */
  readonly transactionSeconds: number;
  readonly plotAt: number;
  readonly capturedFrom: number;
  /** When the operator first runs `summary`. */
  readonly askedAt: number;
}

export function causesOf({ plot, isProcessor }: Story): readonly FindingCode[] {
  // A processor that reads the same record after each abort probably fails on that record.
  return plot === 'aborts nearly all' && isProcessor ? ['consumer-stuck', ...trueCauses[plot]] : trueCauses[plot];
}

/** Consecutive seeds go through all plots, and then through the starts of the capture. */
export function drawStory(seed: number): Story {
  const dice = new Dice(seed);
  const plot = PLOTS[seed % PLOTS.length] as Plot;
  const plotAt = dice.between(50, 80);
  const starts = [0, plotAt - dice.between(10, 40), plotAt + dice.between(5, 30)];
  const capturedFrom = starts[Math.floor(seed / PLOTS.length) % starts.length] as number;
  // Transactions v2 were designed to rule out hanging transactions.
  const clients = (['librdkafka', 'Java 3', 'Java 4'] as const).filter(
    (client) => plot !== 'leaves a hanging transaction' || !clientModels[client].isV2,
  );

  return {
    seed,
    plot,
    client: dice.pick(clients),
    isProcessor: plot === 'is replaced under another id' || dice.chance(0.3),
    hasOtherWriter: dice.chance(0.5),
    commitsAutomatically: dice.chance(0.5),
    transactionSeconds: plot === 'commits at checkpoints' ? dice.between(15, 55) : dice.between(1, 3),
    plotAt,
    capturedFrom,
    // The wait for an unknown producer is a problem only after two minutes.
    askedAt: Math.max(plotAt, capturedFrom) + dice.between(130, 170),
  };
}

/** The story in one line. */
export function describeStory(story: Story): string {
  return [
    `a ${story.client} ${story.isProcessor ? 'processor' : 'producer'} with transactions of ${story.transactionSeconds} s`,
    `${story.plot} at ${story.plotAt}`,
    story.hasOtherWriter ? 'another producer writes too' : 'nobody else writes',
    `the consumer commits ${story.commitsAutomatically ? 'automatically' : 'after records'}`,
    `captured from ${story.capturedFrom}, and first read at ${story.askedAt}`,
  ].join('; ');
}
