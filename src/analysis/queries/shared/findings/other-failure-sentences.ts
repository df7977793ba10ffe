// The sentences about errors that no finding reports. The failures of one sentence have the same API and error.

import { type NonEmpty, unique } from '../../../../base/collections.ts';
import { FETCH } from '../../../../protocol/schema/api-keys.ts';
import { errorCodesOf } from '../../../../protocol/schema/error-codes.ts';
import { errorFacts } from '../../../../protocol/schema/error-table.ts';
import { RECOVERY_MILLIS } from '../../../../request/timings.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { brokersThatReturned, countResponses, type Failure, resourceOfFailure } from '../../../entities/failures.ts';
import * as say from '../../../names/say.ts';
import type { Scope } from '../../../scope/scope.ts';
import { hintOf } from '../../../wording/requests/hints/hints.ts';
import { describeResources } from '../../../wording/resources.ts';
import { leaderErrors } from './explained-failures.ts';

/** Brokers learn of a change to a partition at slightly different times, and meanwhile give these to each other. */
const staleMetadataErrors = new Set([...leaderErrors, ...errorCodesOf('UNKNOWN_TOPIC_OR_PARTITION', 'UNKNOWN_TOPIC_ID')]);
/** If a sentence has more clients or resources than this, it names them in a brief form instead of listing them. */
const MAX_NAMED = 4;

export function errorSentence({ model }: Scope, failures: NonEmpty<Failure>): Message {
  const [{ request, code }] = failures;
  const resources = describeResources(failures.flatMap((each) => resourceOfFailure(each) ?? []));
  // The sentence reads "for <topics> in <groups>". If an error has no topic, its group is already among `resources`.
  const groups = describeResources(failures.filter(({ topic }) => topic !== null).flatMap(({ group }) => group ?? []));
  const clients = unique(failures, (each) => each.request.client);

  const namesOf = ({ count, brief, listed }: typeof resources) => (count > MAX_NAMED ? brief : listed);
  const requestText = say.joined(
    ' ',
    message`${say.api(request.apiKey)} from ${clients.length > MAX_NAMED ? say.clientsInBrief(clients) : say.clients(clients)}`,
    resources.count > 0 && message`for ${namesOf(resources)}`,
    groups.count > 0 && message`in ${namesOf(groups)}`,
  );
  return message`${requestText} failed ${say.times(countResponses(failures))} with ${say.error(code)} at ${say.brokers(brokersThatReturned(model, failures))}`;
}

export function meaningSentence({ model }: Scope, failures: NonEmpty<Failure>): Message {
  const [failure] = failures;
  const isBriefAtFollower = ({ request, code, longestRunMillis }: Failure) =>
    request.apiKey === FETCH && request.client.nodeId !== null && staleMetadataErrors.has(code) && longestRunMillis < RECOVERY_MILLIS;
  if (failures.every(isBriefAtFollower)) return literal('a follower gets this briefly when a partition is created, moved or deleted');

  return hintOf(model, failure, failure.last)?.sentence ?? literal(errorFacts(failure.request.apiKey, failure.code).meaning);
}
