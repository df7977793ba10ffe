import { sumOf, unique } from '../../../../base/collections.ts';
import { isAuthorizationError } from '../../../../protocol/schema/error-codes.ts';
import { isAfter, isBefore } from '../../../../request/instants.ts';
import { type Failure, failuresByClient } from '../../../entities/failures.ts';
import type { Finding } from '../../../findings/rule.ts';
import type { Rejoin } from '../../../inference/groups/rejoin-chains.ts';
import { mostly, type RejoinLoop } from '../../../inference/groups/rejoins.ts';
import { dataPathApis } from '../../../inference/requests/error-verdicts.ts';
import type { Model } from '../../../model/model.ts';

/** Makes loops the symptom of authorization errors, if those explain each loop. The Java consumer throws an exception after such an error. */
export function linkToRefusals(model: Model, loops: readonly RejoinLoop[]): Pick<Finding, 'explainedBy'> {
  const refusalsPerLoop = loops.map((loop) => refusalsBehind(model, loop));
  return refusalsPerLoop.every((refusals) => refusals.length > 0) ? { explainedBy: refusalsPerLoop.flat() } : {};
}

/** Empty unless the consumer was refused before most of its rejoins. */
function refusalsBehind(model: Model, { rejoins }: RejoinLoop): Failure[] {
  const refusalsBefore = ({ oldMember, newMember }: Rejoin) =>
    (failuresByClient(model).get(oldMember.request.client) ?? []).filter(({ code, request, first, last }) => {
      const isRefusal = isAuthorizationError(code) && dataPathApis.has(request.apiKey);
      return isRefusal && isAfter(last, oldMember.request.sentAt) && isBefore(first, newMember.request.sentAt);
    });
  if (!mostly(rejoins, (rejoin) => refusalsBefore(rejoin).length > 0)) return [];

  // An episode of errors may span rejoins during which there was none.
  const refusals = unique(rejoins.flatMap(refusalsBefore), (failure) => failure);
  return 2 * sumOf(refusals, ({ count }) => count) >= rejoins.length ? refusals : [];
}
