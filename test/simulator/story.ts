import type { ClientName, MemberConfig } from './client-models.ts';
import type { Period, View } from './view.ts';

/** The simulation's step. It equals the default of fetch.max.wait.ms, so an idle consumer sends one Fetch in each tick. */
export const TICK_SECONDS = 0.5;

export interface Topic {
  readonly name: string;
  readonly partitionCount: number;
  readonly writes: 'steady' | 'bursty' | 'rare';
}

/** How the application works while it is healthy. */
export type Workload =
  /** Processes records as they arrive, and commits automatically. */
  | { readonly kind: 'stream' }
  /** Starts on a schedule, reads everything, and leaves. */
  | { readonly kind: 'job'; readonly everySeconds: number }
  /** Takes all fetched records, works on them without polling, and then commits. */
  | { readonly kind: 'batches'; readonly batchSeconds: number }
  /** Polls up to `max.poll.records`, needs this long for each, and then commits. */
  | { readonly kind: 'handler'; readonly recordSeconds: number }
  /** A stream with read_committed, whose producer ends its transaction at an interval. */
  | { readonly kind: 'transactions'; readonly everySeconds: number }
  /** Writes each partition to files, and commits its full files at an interval. */
  | { readonly kind: 'files'; readonly everySeconds: number; readonly recordsPerFile: number };

/** What can happen to a member. events.ts defines each. */
export type EventKind =
  | 'hangs'
  | 'hangs at a record'
  | 'pauses'
  | 'recovers'
  | 'slows down'
  | 'speeds up'
  | 'gets a burst'
  | 'commits old offsets'
  | 'exits'
  | 'is killed'
  | 'freezes'
  | 'restarts'
  | 'restarts with smaller polls'
  | 'restarts after a reset';

export interface StoryEvent {
  readonly at: number;
  readonly host: number;
  readonly kind: EventKind;
}

/** A period in which broker 2 is the coordinator. Broker 1 is the coordinator at other times, and always leads all partitions. */
export interface CoordinatorMove extends Period {
  /** The old coordinator responds with NOT_COORDINATOR. Otherwise the members' connections just close. */
  readonly isAnnounced: boolean;
}

/** How records get into the logs. It is not drawn, so a seed's story can be played with each kind. */
export interface Writing {
  /** With `all`, broker 1 has the only replicas. Otherwise broker 2 follows it. */
  readonly acks: 'all' | 1 | 0;
  /** A capture at the brokers has the follower's requests. It lacks them if the replication has its own listener. */
  readonly showsReplication: boolean;
}

export const ACKS_ALL: Writing = { acks: 'all', showsReplication: false };
export const OTHER_WRITINGS: readonly Writing[] = ([1, 0] as const).flatMap((acks) =>
  [false, true].map((showsReplication) => ({ acks, showsReplication })),
);

export const describeWriting = ({ acks, showsReplication }: Writing) => `acks=${acks}${showsReplication ? ' with the replication' : ''}`;

/** What happens to one consumer group, and which part of it is captured. All times are seconds from the start of the story. */
export interface Story {
  readonly seed: number;
  readonly client: ClientName;
  readonly members: MemberConfig;
  readonly assignor: 'range' | 'roundrobin';
  /** Each host runs one member. Hosts are numbered from 0. */
  readonly hostCount: number;
  readonly topics: readonly Topic[];
  readonly writing: Writing;
  readonly workload: Workload;
  readonly events: readonly StoryEvent[];
  readonly move: CoordinatorMove | null;
  /** The first host also connects at this interval. Its capture then goes on while its member is silent, and is seen to have closes. */
  readonly healthCheckSeconds?: number;
  readonly view: View;
}

/** The story in one line. */
export function describeStory({ client, members, assignor, hostCount, topics, writing, workload, events, move, view }: Story): string {
  const parts = [
    `${hostCount} × ${client}, ${assignor}`,
    `${members.isStatic ? 'static' : 'dynamic'} ${members.protocol} members, poll interval ${members.pollIntervalSeconds} s, session ${members.sessionSeconds} s`,
    topics.map(({ name, partitionCount, writes }) => `${name} (${partitionCount}, ${writes})`).join(' and '),
    describeWriting(writing),
  ];
  if (workload.kind === 'job') parts.push(`a job every ${workload.everySeconds} s`);
  if (workload.kind === 'batches') parts.push(`batches of ${workload.batchSeconds} s`);
  if (workload.kind === 'handler') parts.push(`${workload.recordSeconds} s for each record`);
  if (workload.kind === 'transactions') parts.push(`transactions of ${workload.everySeconds} s`);
  if (workload.kind === 'files') parts.push(`files of ${workload.recordsPerFile} records, committed every ${workload.everySeconds} s`);
  parts.push(...events.map(({ at, host, kind }) => `host ${host} ${kind} at ${at}`));
  if (move) parts.push(`broker 2 coordinates from ${move.from} to ${move.to}${move.isAnnounced ? '' : ', unannounced'}`);

  const brokers = view.lacksSecondBroker ? 'broker 1' : 'all brokers';
  const place = view.host === null ? brokers : `host ${view.host}`;
  parts.push(`captured at ${place} from ${view.from} to ${view.to}`);
  if (view.break) parts.push(`break from ${view.break.from} to ${view.break.to}`);
  if (view.until !== null) parts.push(`until ${view.until}`);
  return parts.join('; ');
}
