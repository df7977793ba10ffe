import { configsOfError } from '../../../protocol/schema/deciding-configs.ts';
import { errorFacts } from '../../../protocol/schema/error-table.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import type { Failure } from '../../entities/failures.ts';
import type { Finding, OptionalSentence } from '../../findings/rule.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { joinSentences } from '../sentences.ts';
import { peerSentences } from './error-peers.ts';
import type { ErrorSummary } from './error-summary.ts';
import type { Hint } from './hints/hint.ts';
import { successSentence } from './recoveries.ts';

/** The start of the message that a broker sends when it has no specific reason (`Errors.INVALID_REQUEST`). */
const GENERIC_MESSAGE = 'This most likely occurs because of a request being malformed by the client library';

/**
 * The fields of a finding that say why requests failed, and which configs are relevant to the error. `hint` is an explanation drawn from
 * the rest of the capture. `detail` is the fact that best shows the cause.
 */
export function refusalFields(model: Model, summary: ErrorSummary, hint: Hint | null, detail?: OptionalSentence) {
  const { failure, resources, isResent } = summary;
  const { brokerMessage, codeMeaning, requestFields } = reasonsOf(failure);

  // The most specific explanation is given as the cause, and the other sentences become supporting facts. If the hint is only background
  // information, the finding states no cause.
  const bestExplanation = hint?.sentence ?? brokerMessage ?? codeMeaning;
  const cause = hint?.isBackground ? null : bestExplanation;
  const [mainFact, ...otherFacts] = [detail, hint?.sentence, brokerMessage, requestFields].filter((fact) => fact && fact !== cause);

  // The title names one resource, or none if it is about batches that a producer split and resent.
  const resourcesInTitle = isResent ? 0 : 1;
  const hasUnnamedResources = resources.count > resourcesInTitle;
  return {
    cause,
    probableCause: hint?.probableCause,
    seen: [mainFact, joinSentences(...peerSentences(model, summary))],
    outcome: successSentence(model, summary.failures),
    more: [hasUnnamedResources && message`the requests were for ${resources.listed}`, ...otherFacts],
    showValuesOf: [...configsOfError(failure.request.apiKey, failure.effectiveCode), ...(hint?.configKeys ?? [])],
  } satisfies Partial<Finding>;
}

/** Sentences on why a request failed: the broker's error message, the meaning of the error code, and the relevant fields of the request. */
export function reasonsOf({ request: { apiKey }, code, details }: Failure) {
  const specificMessage = details.message?.startsWith(GENERIC_MESSAGE) ? null : details.message;
  const fields = details.fields.map(([name, value]) => message`${literal(name)} ${fieldValue(name, value)}`);
  return {
    brokerMessage: specificMessage === null ? null : message`the broker said ${say.quoted(specificMessage)}`,
    codeMeaning: literal(errorFacts(apiKey, code).meaning),
    requestFields: fields.length > 0 ? message`the request has ${say.list(fields)}` : null,
  };
}

function fieldValue(name: string, value: string | number): Message {
  if (typeof value === 'string') return say.quoted(value);
  return name.endsWith('Ms') && value >= 1000 ? message`${value} (${say.duration(value)})` : message`${value}`;
}
