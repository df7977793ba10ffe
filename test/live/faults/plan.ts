import { Random } from '../../bench/random.ts';
import { BROKERS } from '../cluster/cluster.ts';
import { FAULT_KINDS, type FaultKind, LEADER_CHANGES, type Partition } from './truth.ts';

const DAY_MS = 86_400_000;

export interface Fault {
  readonly kind: FaultKind;
  /** A stop, kill or freeze hits the leader of this partition, and a recreation its topic. */
  readonly target: Partition;
  /** Before the fault, the leader's followers are held back while it acknowledges this many records. With 0, they are not held back. */
  readonly unreplicated: number;
  /** Before the fault, two clients set these values of retention.ms on the topic at the same time. No value occurs twice in a plan. */
  readonly retentions: readonly [number, number];
}

export interface Plan {
  readonly topics: readonly { readonly topic: string; readonly assignment: readonly (readonly number[])[] }[];
  readonly partitions: readonly Partition[];
  readonly group: string;
  readonly groupProtocol: string;
  readonly compression: string;
  readonly faults: readonly Fault[];
  /** Whether a broker that the last fault stops or kills stays down. */
  readonly staysDown: boolean;
}

/** Three to five random faults. Seeds that are divisible by 4 never hold back followers. */
export function planFor(seed: number): Plan {
  const random = new Random(seed);
  const replicas = (count: number) => [...BROKERS, ...BROKERS].slice(random.below(BROKERS.length)).slice(0, count);
  const topics = [
    { topic: `orders${seed}`, assignment: [replicas(3), replicas(3)] },
    { topic: `clicks${seed}`, assignment: [replicas(2), replicas(2)] },
  ];
  const partitions = topics.flatMap(({ topic, assignment }) => assignment.map((_, partition) => ({ topic, partition })));
  const faults = Array.from({ length: 3 + random.below(3) }, (_, index) => {
    const isHeld = seed % 4 !== 0 && random.next() < 0.4;
    const retention = (writer: number) => (1 + random.below(30)) * DAY_MS + (1 + 2 * index + writer) * 60_000;
    return {
      kind: random.pick(isHeld ? LEADER_CHANGES : FAULT_KINDS),
      target: random.pick(partitions),
      unreplicated: isHeld ? 1 + random.below(12) : 0,
      retentions: [retention(0), retention(1)] as const,
    };
  });
  return {
    topics,
    partitions,
    group: `billing${seed}`,
    groupProtocol: random.pick(['classic', 'consumer']),
    compression: random.pick(['none', 'gzip']),
    faults,
    staysDown: faults.at(-1)?.kind !== 'freeze' && random.next() < 0.7,
  };
}
