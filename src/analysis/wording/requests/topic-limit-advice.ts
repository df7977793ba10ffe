import { maxOf } from '../../../base/collections.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';
import { KAFKA_COMMANDS } from '../../../protocol/schema/kafka-commands.ts';
import { isAfter } from '../../../request/instants.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { Failure } from '../../entities/failures.ts';
import { unconfirmedChangeAt } from '../../inference/configs/unconfirmed-changes.ts';
import { shortIsrs } from '../../inference/replication/short-isrs.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { withMinIsrAdvice } from '../replication/min-isr-advice.ts';
import { withStartOrder } from '../replication/start-order.ts';
import type { ErrorSummary } from './error-summary.ts';

// What to do about records that were refused because of a topic's size limits or its min.insync.replicas.

export function sizeAdvice(
  model: Model,
  { failures, resources, clients }: ErrorSummary,
  key: 'max.message.bytes' | 'segment.bytes',
): Message {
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

/** Whether, after the last refusal, the topic accepted a batch from any client that was as large as the largest refused batch. */
export function isSizeAcceptedLater({ topic, largestBatchBytes, last }: Failure): boolean {
  const acceptedBatches = (topic?.traffic ?? []).flatMap(({ largestAccepted }) => largestAccepted ?? []);
  return largestBatchBytes > 0 && acceptedBatches.some(({ bytes, at }) => bytes >= largestBatchBytes && isAfter(at, last));
}

export function minIsrAdvice(model: Model, { failure, failures, resources, hasRecovered }: ErrorSummary): Message | null {
  const { topic } = failure;
  if (topic === null) return null;

  if (hasRecovered)
    return message`to prevent this, give ${resources.brief} more replicas than min.insync.replicas, and stop a broker only while all replicas are in sync`;

  const outOfSync = failures.flatMap((each) => shortIsrs(model).get(each) ?? []);
  const brokers = outOfSync.map(({ broker }) => broker);
  if (brokers.length > 0)
    return withMinIsrAdvice(model, withStartOrder(model, brokers, message`bring back ${say.brokers(brokers)}`), outOfSync);

  const replicationFactor = topic.stateOf(0)?.replicas.length ?? 0;
  const isFactorKnown = replicationFactor > 0;
  const minIsr = numericTopicConfig(model, failure, 'min.insync.replicas');
  const hasTooFewReplicas = minIsr !== null && isFactorKnown && replicationFactor < minIsr;
  if (hasTooFewReplicas)
    return message`add replicas to ${say.topic(topic)}, which has only ${replicationFactor}. Only if fewer copies of acknowledged records are enough, set min.insync.replicas=${replicationFactor} on it`;
  return message`bring back any broker that is missing from the ISR of ${resources.brief} (${KAFKA_COMMANDS.describeTopic}). Only if fewer copies of acknowledged records are enough, lower its min.insync.replicas`;
}

/** The value of a config of the failure's topic when the failure began; null if the capture doesn't show it. */
function numericTopicConfig(model: Model, { topic, first, request }: Failure, key: string): number | null {
  if (topic === null) return null;

  const resource = { type: TOPIC, name: topic.name };
  if (unconfirmedChangeAt(model, resource, key, first, request.server) !== null) return null;

  const value = model.configs.undisputedValueAt(resource, key, first, request.server)?.value ?? null;
  return value === null ? null : Number(value);
}
