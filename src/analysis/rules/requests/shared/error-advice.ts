import { maxOf } from '../../../../base/collections.ts';
import { TOPIC } from '../../../../protocol/schema/enums.ts';
import { errorNames } from '../../../../protocol/schema/error-codes.ts';
import { ENABLE_TOPIC_DELETION, errorFacts } from '../../../../protocol/schema/error-table.ts';
import { isAfter } from '../../../../request/instants.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { brokersWithoutListener, type Failure } from '../../../entities/failures.ts';
import { clientSetting } from '../../../findings/wording/client-settings.ts';
import { withMinIsrAdvice } from '../../../findings/wording/min-isr-advice.ts';
import { shortIsrs } from '../../../inference/requests/short-isrs.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../wording/say.ts';
import type { ErrorSummary } from './error-findings.ts';
import { reasonsOf } from './error-reasons.ts';

/** What to do about refused requests. The advice of error-table.ts is the fallback, since it can't name clients, topics or values. */
export function errorAdvice(model: Model, summary: ErrorSummary): Message | string {
  const { failure, hasRecovered } = summary;
  const { kind, action } = errorFacts(failure.request.apiKey, failure.code);
  const advice = specificAdvice(model, summary);
  if (advice !== null) return advice;
  return kind === 'retriable' && hasRecovered ? `Later requests succeeded, so act only if the error keeps coming back. ${action}` : action;
}

function specificAdvice(model: Model, summary: ErrorSummary): Message | null {
  const { failure, resources, isResent, hasRecovered } = summary;
  const brokerMessage = failure.details.message;
  const clients = say.clientsInBrief(summary.clients);

  switch (errorNames.get(failure.code)) {
    case 'UNKNOWN_TOPIC_OR_PARTITION':
      if (failure.topic === null || failure.isForUnnamedTopic || hasRecovered) return null;
      return message`if the ${say.plural(resources.count, 'name')} and the cluster are right, create ${resources.listed}. Otherwise correct the config of ${clients}`;
    case 'MESSAGE_TOO_LARGE':
      if (failure.topic === null) return null;
      // `isResent`: the producer split the refused batches, and sent their records again.
      return isResent
        ? message`to avoid the retries, lower batch.size in ${clients} below max.message.bytes of ${resources.brief}`
        : sizeAdvice(model, summary, 'max.message.bytes');
    case 'RECORD_LIST_TOO_LARGE':
      return failure.topic === null ? null : sizeAdvice(model, summary, 'segment.bytes');
    case 'LISTENER_NOT_FOUND':
      return listenerAdvice(model, summary);
    case 'TOPIC_DELETION_DISABLED':
      if (failure.topic === null) return null;
      return message`first check that ${resources.listed} should be deleted, since records cannot be restored. Only then ${ENABLE_TOPIC_DELETION}`;
    case 'NOT_ENOUGH_REPLICAS':
    case 'NOT_ENOUGH_REPLICAS_AFTER_APPEND':
      return minIsrAdvice(model, summary);
    case 'INVALID_RECORD':
      // This is the message of `LogValidator.validateKey`.
      return brokerMessage?.includes('without key')
        ? message`make ${clients} give every record a key, or write to a topic that is not compacted`
        : null;
    case 'INVALID_SESSION_TIMEOUT':
      return message`in ${clients}, set ${clientSetting(model, summary.clients, 'session.timeout.ms')} to a value within the broker's bounds, which are 6 s and 30 min by default`;
    case 'INVALID_CONFIG':
    case 'INVALID_REQUEST':
      return reasonsOf(failure).brokerMessage
        ? message`in the request of ${clients}, correct what the broker's message objects to`
        : message`look in the log of ${say.broker(failure.broker)} for the reason, which its response does not give`;
    default:
      return null;
  }
}

function sizeAdvice(model: Model, { failures, resources, clients }: ErrorSummary, key: 'max.message.bytes' | 'segment.bytes'): Message {
  const limit = message`${key} of ${resources.brief}`;
  const orSendLess = message`or make ${say.clientsInBrief(clients)} send smaller batches`;
  const lossWarning = message`Refused records are lost unless they are sent again`;
  if (failures.every(isSizeAcceptedLater))
    return message`batches of that size were accepted later, so check that ${limit} is now high enough on all brokers. ${lossWarning}`;

  const largestBytes = maxOf(failures, ({ largestBatchBytes }) => largestBatchBytes);
  const isSizeUnknown = largestBytes === 0;
  if (isSizeUnknown) return message`raise ${limit} above the size of the refused batches, ${orSendLess}. ${lossWarning}`;

  // A batch that fits the limit on the wire can still be refused: a broker checks again after recompressing it (`UnifiedLog.append`).
  const fitsKnownLimit = failures.every((failure) => {
    const limitBytes = numericTopicConfig(model, failure, key);
    return limitBytes !== null && limitBytes >= largestBytes;
  });
  if (fitsKnownLimit) {
    const checkLimit = message`check whether ${limit} is still at least ${largestBytes} (the largest refused batch) on all brokers`;
    return message`${checkLimit}. If so, check its compression.type, since the limit also applies after recompression. ${lossWarning}`;
  }

  // A broker accepts a batch whose size equals the limit (`UnifiedLog.analyzeAndValidateRecords`).
  return message`raise ${limit} to at least ${largestBytes} (the largest refused batch, in bytes), ${orSendLess}. ${lossWarning}`;
}

/** The value of a config of the failure's topic when the failure began; null if the capture doesn't show it. */
function numericTopicConfig(model: Model, { topic, first, request }: Failure, key: string): number | null {
  if (topic === null) return null;

  const value = model.configs.undisputedValueAt({ type: TOPIC, name: topic.name }, key, first, request.server)?.value ?? null;
  return value === null ? null : Number(value);
}

/** Whether, after the last refusal, the topic accepted a batch from any client that was as large as the largest refused batch. */
function isSizeAcceptedLater({ topic, largestBatchBytes, last }: Failure): boolean {
  const acceptedBatches = (topic?.flows ?? []).flatMap(({ largestAccepted }) => largestAccepted ?? []);
  return largestBatchBytes > 0 && acceptedBatches.some(({ bytes, at }) => bytes >= largestBatchBytes && isAfter(at, last));
}

/**
 * Advice for LISTENER_NOT_FOUND. It begins with a condition, because old brokers also give this error if the leader is merely down
 * (`MetadataCache.getPartitionMetadata`).
 */
function listenerAdvice(model: Model, { failures, failure, hasRecovered }: ErrorSummary): Message | null {
  const unlistedBrokers = brokersWithoutListener(model, failures);
  if (unlistedBrokers.length === 0) return null;

  const brokers = say.brokers(unlistedBrokers);
  const listener = message`a listener like that at ${say.server(failure.request.server)}`;
  const condition = hasRecovered ? 'the error comes back' : message`${brokers} ${say.be(unlistedBrokers.length, 'present')} running`;
  return message`if ${condition}, add ${listener} to ${brokers}, with the same name. Set it in listeners, advertised.listeners and listener.security.protocol.map (needs a restart). Keep the other listeners, which clients may be using`;
}

function minIsrAdvice(model: Model, { failure, failures, resources, hasRecovered }: ErrorSummary): Message | null {
  const { topic } = failure;
  if (topic === null) return null;

  if (hasRecovered)
    return message`to prevent this, give ${resources.brief} more replicas than min.insync.replicas, and stop a broker only while all replicas are in sync`;

  const outOfSync = failures.flatMap((each) => shortIsrs(model).get(each) ?? []);
  if (outOfSync.length > 0) return withMinIsrAdvice(message`bring back ${say.brokers(outOfSync.map(({ broker }) => broker))}`, outOfSync);

  // Partition 0 stands for the topic's replication factor. The count is 0 if the capture doesn't show that partition's replicas.
  const replicas = topic.stateOf(0)?.replicas.length ?? 0;
  const minIsr = numericTopicConfig(model, failure, 'min.insync.replicas');
  const hasTooFewReplicas = minIsr !== null && replicas > 0 && replicas < minIsr;
  if (hasTooFewReplicas)
    return message`add replicas to ${say.topic(topic)}, which has only ${replicas}. Only if fewer copies of acknowledged records are enough, set min.insync.replicas=${replicas} on it`;
  return message`bring back any broker that is missing from the ISR of ${resources.brief} (kafka-topics --describe). Only if fewer copies of acknowledged records are enough, lower its min.insync.replicas`;
}
