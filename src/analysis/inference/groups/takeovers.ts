// A client that takes over a transactional.id or a group.instance.id fences the one that had it. That is routine if a new instance replaces
// an old one, and a conflict if both are meant to run.

import { groupBy, groupByFields, isNonEmpty, type NonEmpty } from '../../../base/collections.ts';
import { PRODUCE } from '../../../protocol/schema/api-keys.ts';
import { memberFencingErrors, producerFencingErrors } from '../../../protocol/schema/error-codes.ts';
import { elapsed, isBefore, spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { RECOVERY_MILLIS, REPETITION_MILLIS } from '../../../request/timings.ts';
import { hasOneServiceKey } from '../../../wording/service-name.ts';
import { clusterIdOf, mayBeOneCluster } from '../../entities/brokers/brokers.ts';
import { type Failure, failuresByClient, failuresOf } from '../../entities/failures.ts';
import { fencingsOf } from '../../entities/groups/groups.ts';
import { type Model, memoized } from '../../model/model.ts';
import { abortedErrors } from '../../model/producers/transactions/transaction-ends.ts';
import { isCapturedAtServer, showsAllWrites } from '../capture/capture-point.ts';
import { millisCapturedBefore } from '../capture/captured-spans.ts';
import { mayBeResumedCommit } from '../producers/resumed-commits.ts';
import { timeoutsBehind } from '../producers/timeouts.ts';

/** With this error the coordinator refuses the newcomer, and the first client keeps the id (KIP-848). */
export const UNRELEASED_INSTANCE_ID = 111;
/** A heuristic for how long a supervisor takes to restart a fenced instance, which then takes the id back. */
const RETURN_MILLIS = 60_000;

/**
 * The requests of one client that a broker refused because the client no longer held its id. The rival is the client that took the id:
 * `rival` is one of its requests, and `takenAt` is when it first used the id. `rival` is null if the capture had shown no such client.
 */
export type Fencing = ReturnType<typeof fencingsOf>[number];

/** One takeover, after which the old instance gave up at once. */
export interface Replacement {
  readonly fencing: Fencing;
  readonly rival: RequestInfo;
  /** The client ids differ at most in a variable part, such as a pod's name. */
  readonly isSameService: boolean;
  /** The new instance went on using the id for longer than the old one would take to return. */
  readonly hasLasted: boolean;
  /** From the last refusal to the last accepted use of the id. */
  readonly usedMillis: number;
}

/** Clients that took one id from each other, or kept trying to use it. */
export interface Conflict {
  readonly fencings: NonEmpty<Fencing>;
}

export type Takeover = Replacement | Conflict;

/** The fencings of each id that another client caused: either all are replacements, or they are a conflict. */
export const takeoversOf = memoized((model) => {
  const conflicts: Conflict[] = [];
  const replacements: Replacement[] = [];
  for (const fencingsOfId of fencingsPerId(model)) {
    const fencings = causedByRivals(model, fencingsOfId);
    if (!isNonEmpty(fencings)) continue;

    const ofId = fencings.flatMap((fencing, index) => replacementOf(model, fencing, fencings[index + 1]) ?? []);
    if (ofId.length === fencings.length) replacements.push(...ofId);
    else conflicts.push({ fencings });
  }
  return { conflicts, replacements };
});

/** Groups the fencings by id and cluster. An id is exclusive only within a cluster, so a client of another cluster is no rival. */
function fencingsPerId(model: Model): Fencing[][] {
  const fencings = fencingsOf(model).filter(({ request, rival }) => rival === null || mayBeOneCluster(model, request.server, rival.server));
  return groupByFields(fencings, ({ group, id, request }) => [group, id, clusterIdOf(model, request.server)]);
}

/** Those fencings of one id that another client caused. A producer is also fenced when its transaction times out. */
function causedByRivals(model: Model, fencings: Fencing[]): Fencing[] {
  const fencingsWithRival = fencings.filter(({ request, rival }) => rival !== null && !mayBeResumedCommit(model, request));
  if (!isNonEmpty(fencingsWithRival)) return [];

  // Rivals fence each other in turn. If that began before the capture, the first fencings had a rival too, although it was not captured.
  const firstConflict = fencingsWithRival[0].request;
  const mayConflictPredateCapture = millisCapturedBefore(model, firstConflict.server, firstConflict.sentAt) < RETURN_MILLIS;
  return mayConflictPredateCapture ? fencings : fencingsWithRival;
}

/** Null if the old instance kept trying, or if the id soon changed hands again. */
function replacementOf(model: Model, fencing: Fencing, next: Fencing | undefined): Replacement | null {
  const { group, id, request, rival, lastRival, errorCode, last } = fencing;
  if (rival === null || rival !== lastRival || errorCode === UNRELEASED_INSTANCE_ID) return null;
  if (elapsed(request.answeredAt, last) > RECOVERY_MILLIS) return null;

  const lastUse = model.exclusiveIds.lastUse(request, { group: group?.id ?? null, id });
  const isTakenAgain = next ? elapsed(last, next.request.answeredAt) < REPETITION_MILLIS : lastUse?.client !== rival.client;
  if (lastUse === null || isTakenAgain) return null;

  const usedMillis = elapsed(last, next?.takenAt ?? lastUse.at);
  const hasLasted = usedMillis >= RETURN_MILLIS;
  const isSameService = hasOneServiceKey([request.client, rival.client]);
  return { fencing, rival, isSameService, hasLasted, usedMillis };
}

/** The errors of any API that the fenced client got for its id after the takeover. */
export function refusalsOf(model: Model, { group, id, request, takenAt }: Fencing): Failure[] {
  const isForId = (failure: Failure) =>
    group === null
      ? producerFencingErrors.has(failure.code) && failure.details.transactionalId === id
      : memberFencingErrors.has(failure.code) && failure.group === group;

  const failures = failuresByClient(model).get(request.client) ?? [];
  return failures.filter((failure) => isForId(failure) && !isBefore(failure.last, takenAt ?? request.sentAt));
}

export const failuresByTransactionalId = memoized((model) => groupBy(failuresOf(model), ({ details }) => details.transactionalId));

/**
 * The errors such as INVALID_TXN_STATE that these fencings of one id explain. A takeover aborts the old producer's transaction, so
 * its next request may fail for the state of that transaction, and not for its epoch.
 */
function stateErrorsOf(model: Model, fencings: NonEmpty<Fencing>, marginMillis: number): Failure[] {
  const [{ group, id, request }] = fencings;
  if (group !== null) return [];

  const { first, last } = spanOf(fencings.flatMap((each) => [each.request.answeredAt, each.last]));
  return (failuresByTransactionalId(model).get(id) ?? [])
    .filter(({ code }) => abortedErrors.has(code) && !producerFencingErrors.has(code))
    .filter((failure) => mayBeOneCluster(model, failure.request.server, request.server))
    .filter((failure) => elapsed(failure.first, first) <= marginMillis && elapsed(last, failure.last) <= marginMillis);
}

const takeoversByStateError = memoized((model) => {
  const { conflicts, replacements } = takeoversOf(model);
  // In a conflict, the turns before the first fencing error and after the last one may have ended with such an error too.
  return new Map<Failure, Takeover>([
    ...conflicts.flatMap((each) => stateErrorsOf(model, each.fencings, RETURN_MILLIS).map((failure) => [failure, each] as const)),
    ...replacements.flatMap((each) => stateErrorsOf(model, [each.fencing], RECOVERY_MILLIS).map((failure) => [failure, each] as const)),
  ]);
});

/** The takeover that explains an error about the state of a transaction, if any. */
export function takeoverBehind(model: Model, failure: Failure): Takeover | undefined {
  return takeoversByStateError(model).get(failure);
}

const replacementsByRefusal = memoized((model) => {
  const pairs = takeoversOf(model).replacements.flatMap((replacement) =>
    [...refusalsOf(model, replacement.fencing), ...stateErrorsOf(model, [replacement.fencing], RECOVERY_MILLIS)]
      .filter(({ first, last }) => elapsed(first, last) <= RECOVERY_MILLIS && elapsed(replacement.fencing.last, last) <= RECOVERY_MILLIS)
      .map((failure) => [failure, replacement] as const),
  );
  return new Map(pairs);
});

const clientsWithRivals = memoized((model) => new Set(fencingsOf(model).flatMap(({ request, rival }) => (rival ? request.client : []))));

/** Whether a client was fenced and gave up at once, in a capture that would not show a new instance taking its id. */
export function mayBeReplacedUnseen(model: Model, failure: Failure): boolean {
  const { code, request, first, last, recoveredAt } = failure;
  const isFenced = producerFencingErrors.has(code) || (memberFencingErrors.has(code) && code !== UNRELEASED_INSTANCE_ID);
  const hasGivenUp = recoveredAt === null && elapsed(first, last) <= RECOVERY_MILLIS;
  const isBroker = request.client.nodeId !== null;
  if (!isFenced || !hasGivenUp || isBroker) return false;
  if (clientsWithRivals(model).has(request.client) || timeoutsBehind(model, failure)) return false;

  // A new instance takes the id at the coordinator, which need not be the leader that refuses a Produce.
  const isAtCoordinator = request.apiKey !== PRODUCE && isCapturedAtServer(model, request.server);
  return !isAtCoordinator && !showsAllWrites(model);
}

/** The replacement during which an old instance got this error, if any. */
export function replacementBehind(model: Model, failure: Failure): Replacement | undefined {
  return replacementsByRefusal(model).get(failure);
}
