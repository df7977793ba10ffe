import type { NonEmpty } from '../../../base/collections.ts';
import type { Failure } from '../../entities/failures.ts';
import { attemptOf } from '../../findings/peers.ts';
import type { ClientAttempt } from '../../findings/similar-peer.ts';
import type { Model } from '../../model/model.ts';
import type { ErrorSummary } from './error-summary.ts';

// An attempt has the traits in which a failing client may differ from a successful one, such as software and principal.

/** The attempts of the first failure, and of the later ones that are similar to it. */
export function attemptsLikeFirst(
  model: Model,
  { failure, failures }: ErrorSummary,
  isSimilar: (other: Failure) => boolean,
): NonEmpty<ClientAttempt> {
  const similarFailures = failures.slice(1).filter(isSimilar);
  return [failedAttempt(model, failure), ...similarFailures.map((other) => failedAttempt(model, other))];
}

function failedAttempt(model: Model, { request, details: { apiVersion, software, login }, first, last }: Failure): ClientAttempt {
  const clientTraits = attemptOf(model, request);
  const attempt = { ...clientTraits, span: { first, last }, software: software ?? clientTraits.software ?? null };
  // A client whose login failed has no principal.
  if (login !== null) return { ...attempt, principal: null, mechanism: login.mechanism };
  return { ...attempt, api: apiVersion === null ? null : { key: request.apiKey, version: apiVersion } };
}
