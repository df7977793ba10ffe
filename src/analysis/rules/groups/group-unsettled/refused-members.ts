import { groupBy, sumOf } from '../../../../base/collections.ts';
import { isAuthorizationError } from '../../../../protocol/schema/error-codes.ts';
import { type Failure, failuresOf } from '../../../entities/failures.ts';
import { UNDECIDED } from '../../../findings/course.ts';
import type { Finding } from '../../../findings/rule.ts';
import { lastingRefusals } from '../../../inference/access/needed-rights.ts';
import type { Rejoin } from '../../../inference/groups/rejoin-chains.ts';
import { mostly, type RejoinLoop } from '../../../inference/groups/rejoins.ts';
import { dataPathApis } from '../../../inference/requests/error-verdicts.ts';
import { IntervalIndex, interval } from '../../../inference/statistics/intervals.ts';
import { type Model, memoized } from '../../../model/model.ts';

/** A loop that ends with this many rejoins without a refusal has another cause. A single one may be the restart after a repair. */
const UNEXPLAINED_FINAL_REJOINS = 2;

/** Makes loops the symptom of authorization errors, if those explain each loop. The Java consumer throws an exception after such an error. */
export function linkToRefusals(model: Model, loops: readonly RejoinLoop[]): Pick<Finding, 'explainedBy' | 'course'> {
  const refusalsPerLoop = loops.map((loop) => refusalsBehind(model, loop));
  if (refusalsPerLoop.some((refusals) => refusals.length === 0)) return {};

  const refusals = refusalsPerLoop.flat();
  const lastRejoins = loops.flatMap(({ rejoins }) => rejoins.at(-1) ?? []);
  const isLastRejoinExplained = lastRejoins.every((rejoin) => refusalBefore(model, rejoin) !== undefined);
  const isCauseGone = isLastRejoinExplained && lastingRefusals(model, refusals).length === 0;
  return isCauseGone ? { explainedBy: refusals, course: [UNDECIDED] } : { explainedBy: refusals };
}

/** Empty unless the consumer was refused before most of its rejoins, and stopped rejoining when the refusals ended. */
function refusalsBehind(model: Model, { rejoins }: RejoinLoop): Failure[] {
  const followsRefusal = (rejoin: Rejoin) => refusalBefore(model, rejoin) !== undefined;
  if (!mostly(rejoins, followsRefusal) || !rejoins.slice(-UNEXPLAINED_FINAL_REJOINS).some(followsRefusal)) return [];

  // An episode of errors may span rejoins during which there was none.
  const refusals = [...new Set(rejoins.flatMap((rejoin) => refusalBefore(model, rejoin) ?? []))];
  return 2 * sumOf(refusals, ({ count }) => count) >= rejoins.length ? refusals : [];
}

const refusalsByClient = memoized((model) => {
  const refusals = failuresOf(model).filter(({ code, request }) => isAuthorizationError(code) && dataPathApis.has(request.apiKey));
  const byClient = groupBy(refusals, ({ request }) => request.client);
  return new Map(
    Array.from(byClient, ([client, episodes]) => [client, new IntervalIndex(episodes, ({ first, last }) => interval(first, last))]),
  );
});

/** An episode that overlaps the time from the old member's join to that of the new one. */
function refusalBefore(model: Model, { oldMember, newMember }: Rejoin): Failure | undefined {
  return refusalsByClient(model).get(oldMember.request.client)?.findLast(interval(oldMember.request.sentAt, newMember.request.sentAt));
}
