import { changed, connectionOnPort, endTxn, heartbeat, leaders, range } from '../../../../helpers/group-lab.ts';
import type { ScriptedConnection, ScriptedExchange } from '../../../../helpers/lab.ts';
import { batch, commit, fetchExchange, produce } from '../../../../helpers/traffic-lab.ts';

// Group "billing" reads topic "orders". The capture is taken at broker 1, its coordinator, and each client has its own host.

export const WRITTEN_PER_SECOND = 10;
const FIRST_LOG_END = 10_000;

export interface SimulatedPartition {
  /** How many records the member has handled by a time, if there are that many. The default is all. */
  readonly handled?: (second: number) => number;
  readonly backlog?: number;
  readonly member?: number;
  /** Broker 2 leads it, so the capture has only its commits. */
  readonly isElsewhere?: boolean;
}

export interface SimulatedGroup {
  readonly partitions: readonly SimulatedPartition[];
  readonly seconds?: number;
  /** The commit interval of all members, or of each member by its number. */
  readonly commitSeconds?: number | readonly number[];
  /** As in librdkafka, an offset that has not changed is not committed again. */
  readonly commitsOnlyChanges?: boolean;
  readonly transactions?: 'committed' | 'aborted' | 'ended-elsewhere';
  readonly hasNoWrites?: boolean;
  /** Before each commit, the member fetches from the offset that it commits. */
  readonly hasFetches?: boolean;
}

export function simulate(group: SimulatedGroup): ScriptedConnection[] {
  const { partitions, seconds = 60, hasNoWrites } = group;
  const captured = [...partitions.keys()].filter((index) => !partitions[index]?.isElsewhere);
  const inCaptured = (fields: Record<string, unknown>) => Object.fromEntries(captured.map((index) => [`orders-${index}`, fields]));
  const writes = range(hasNoWrites || captured.length === 0 ? 0 : seconds).map((second) =>
    produce(second + 1, inCaptured({ baseOffset: logEndAt(group, second), records: [batch(WRITTEN_PER_SECOND)] })),
  );
  const polls = range(seconds).map((second) =>
    fetchExchange(
      second + 0.1,
      inCaptured({ fetchOffset: logEndAt(group, second) }),
      inCaptured({ highWatermark: logEndAt(group, second) }),
    ),
  );
  const members = new Set(partitions.map(({ member = 0 }) => member));

  return [
    onHost('writer', 100, [
      leaders(
        0,
        partitions.map(({ isElsewhere }) => (isElsewhere ? 2 : 1)),
      ),
      ...writes,
    ]),
    onHost('monitor', 101, polls),
    ...[...members].map((member) => onHost(`app-${member}`, 110 + member, requestsOf(group, member))),
  ];
}

function onHost(clientId: string, host: number, script: ScriptedExchange[]): ScriptedConnection {
  return {
    ...connectionOnPort(
      clientId,
      0,
      script.sort((one, other) => one.at - other.at),
    ),
    client: `10.0.0.${host}:40000`,
  };
}

function logEndAt({ hasNoWrites }: SimulatedGroup, second: number): number {
  return FIRST_LOG_END + (hasNoWrites ? 0 : WRITTEN_PER_SECOND * Math.floor(second));
}

function offsetAt(group: SimulatedGroup, { handled, backlog = 0 }: SimulatedPartition, second: number): number {
  return Math.min(logEndAt(group, second), FIRST_LOG_END - backlog + Math.floor(handled?.(second) ?? Number.POSITIVE_INFINITY));
}

function commitIntervalOf({ commitSeconds = 5 }: SimulatedGroup, member: number): number {
  return typeof commitSeconds === 'number' ? commitSeconds : (commitSeconds[member] as number);
}

function requestsOf(group: SimulatedGroup, member: number): ScriptedExchange[] {
  const { partitions, seconds = 60, commitsOnlyChanges, transactions, hasFetches } = group;
  const commitSeconds = commitIntervalOf(group, member);
  const memberId = `member-${member}`;
  const own = [...partitions.entries()].filter(([, each]) => (each.member ?? 0) === member);
  const requests = range(seconds / 3).map((count) => heartbeat(3 * count + 0.3, memberId));

  for (let at = 0.5 + 2 * member; at < seconds; at += commitSeconds) {
    const due = own.filter(([, each]) => !commitsOnlyChanges || offsetAt(group, each, at) !== offsetAt(group, each, at - commitSeconds));
    if (due.length === 0) continue;

    const inDue = (fieldsAt: (offset: number) => Record<string, unknown>) =>
      Object.fromEntries(due.map(([index, each]) => [`orders-${index}`, fieldsAt(offsetAt(group, each, at))]));
    const positions = inDue((fetchOffset) => ({ fetchOffset }));
    const highWatermark = logEndAt(group, at);
    const fetched = inDue((offset) => ({ highWatermark, records: offset < highWatermark ? [batch(WRITTEN_PER_SECOND, { offset })] : [] }));
    const offsets = inDue((committedOffset) => ({ committedOffset }));

    if (hasFetches) requests.push(fetchExchange(at - 0.1, positions, fetched));
    requests.push(changed(commit(at, 'billing', offsets, transactions && { api: 28, version: 3 }), { memberId, generationId: 1 }));
    if (transactions && transactions !== 'ended-elsewhere')
      requests.push(changed(endTxn(at + 0.1, 'txn'), { committed: transactions === 'committed' }));
  }
  return requests;
}
