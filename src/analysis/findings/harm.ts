import { elapsed, spanOf } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { Message } from '../../wording/message.ts';

/** The rank of each kind of harm, worst first. */
const ranks = {
  // Records were deleted or skipped, or a change will delete them.
  'records-lost': 0,
  // Producers or consumers could not work.
  'records-refused': 1,
  blocked: 1,
  // A change after which records may be lost.
  'data-at-risk': 2,
  'secrets-exposed': 3,
  // Requests failed, but no producer or consumer was blocked.
  failed: 4,
  // The capture can't show whether there was harm.
  unseen: 5,
} as const;

interface Blocked {
  readonly kind: 'blocked' | 'records-refused';
  /** The number of producers and consumers that were blocked. */
  readonly clients: number;
  /** NaN in a capture without timestamps. */
  readonly millis: number;
}

interface Counted {
  readonly kind: Exclude<keyof typeof ranks, Blocked['kind']>;
  /** A number of records, requests or resources, depending on `kind`. */
  readonly count: number;
}

export type Harm = (Blocked | Counted) & {
  /**
   * A sentence that is appended to the text of this finding's cause, if the cause has no harm of its own: `group "a" fell 500 records
   * behind`.
   */
  readonly effect?: Message;
};

/** A failure without a duration still costs a retry (`retry.backoff.max.ms`). */
const MIN_BLOCKED_MILLIS = 1000;

export function countClients(requests: readonly RequestInfo[]): number {
  return new Set(requests.map(({ client }) => client)).size;
}

/** The harm to the senders of these requests: they were blocked from the first request to the last. */
export function blockedDuring(requests: readonly RequestInfo[]): Blocked {
  const { first, last } = spanOf(requests);
  return { kind: 'blocked', clients: countClients(requests), millis: elapsed(first, last) };
}

/** Sorts the worst harm first: by kind, then by count, or by the number of blocked clients times the duration. */
export function compareHarm(one: Harm | null | undefined, other: Harm | null | undefined): number {
  if (!one) return other ? 1 : 0;
  if (!other) return -1;
  return ranks[one.kind] - ranks[other.kind] || sizeOf(other) - sizeOf(one);
}

export function isAtLeastAsBad(one: Harm | null | undefined, other: Harm): boolean {
  return compareHarm(one, other) <= 0;
}

/** Whether the harm is that clients could not work for a time. */
export function isBlocking(harm: Harm): harm is Blocked {
  return 'clients' in harm;
}

/**
 * Orders harms of the same rank. Blocking is measured in client-milliseconds: 3 clients for 2 s are 6,000. Each factor has a minimum, so
 * that a factor that is 0 or unknown doesn't cancel the other one.
 */
function sizeOf(harm: Harm): number {
  if (!isBlocking(harm)) return harm.count;
  return Math.max(harm.clients, 1) * Math.max(harm.millis || 0, MIN_BLOCKED_MILLIS);
}
