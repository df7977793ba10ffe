import { MAX_COMMITTED_OFFSETS, MAX_PRODUCERS } from '../../../../limits.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import { PerClusterStore } from '../../memory/per-cluster.ts';
import type { Committed } from '../../traffic/traffic-events.ts';
import type { Transaction } from './transaction.ts';

type GroupPartition = Pick<Committed, 'request' | 'group' | 'topic' | 'partition'>;

/** An open transaction because of which OffsetFetch of a client failed with UNSTABLE_OFFSET_COMMIT for a partition. */
export interface OffsetWait {
  readonly transaction: Transaction;
  /** The topic, as OffsetFetch gave it. */
  readonly topic: string;
  readonly firstRefusal: RequestInfo;
  lastRefusal: RequestInfo;
}

interface PendingOffset {
  readonly transaction: Transaction;
  wait: OffsetWait | null;
}

/**
 * Finds the transaction behind UNSTABLE_OFFSET_COMMIT. A partition's new consumer gets that error until the transaction with the previous
 * consumer's TxnOffsetCommit has ended (KIP-447), so it can't commit a later one.
 */
export class PendingOffsets extends PerClusterStore {
  readonly waits = this.list<OffsetWait>('waits for the offsets of transactions', MAX_PRODUCERS);
  /** By group and partition, the latest TxnOffsetCommit. */
  readonly #latest = this.perCluster<string, PendingOffset>('partitions with transactional commits', MAX_COMMITTED_OFFSETS);

  recordCommit(commit: GroupPartition, memberId: string | null, transaction: Transaction): void {
    transaction.groupId = commit.group;
    transaction.memberId = memberId;
    this.#latest.set(commit.request.server, keyOf(commit, commit.topic), { transaction, wait: null });
  }

  /** `namesAndIds` are those of the topic, which the commit may have given in the other way. */
  recordRefusal(refusal: GroupPartition, namesAndIds: readonly string[]): void {
    const { request, topic } = refusal;
    const candidates = namesAndIds.map((nameOrId) => this.#latest.get(request.server, keyOf(refusal, nameOrId)));
    const pending = candidates.find((each) => each?.transaction.endedAt === null);
    if (pending === undefined) return;

    if (pending.wait?.firstRefusal.client !== request.client) {
      pending.wait = { transaction: pending.transaction, topic, firstRefusal: request, lastRefusal: request };
      this.waits.push(pending.wait);
    }
    pending.wait.lastRefusal = request;
  }
}

function keyOf({ group, partition }: GroupPartition, nameOrId: string): string {
  return `${partition} ${nameOrId} ${group}`;
}
