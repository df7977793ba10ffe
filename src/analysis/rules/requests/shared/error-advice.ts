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
  const specific = specificAdvice(model, summary);
  if (specific !== null) return specific;
  return kind === 'retriable' && hasRecovered ? `Later requests succeeded, so act only if the error keeps coming back. ${action}` : action;
}

function specificAdvice(model: Model, summary: ErrorSummary): Message | null {
  const { failure, resources, isResent, hasRecovered } = summary;
  const said = failure.details.message;
  const clients = say.clientsInBrief(summary.clients);
  switch (errorNames.get(failure.code)) {
    case 'UNKNOWN_TOPIC_OR_PARTITION':
      if (failure.topic === null || failure.isForUnnamedTopic || hasRecovered) return null;
      return message`if the ${say.plural(resources.count, 'name')} and the cluster are right, create ${resources.listed}. Otherwise correct the config of ${clients}`;
    case 'MESSAGE_TOO_LARGE':
      if (failure.topic === null) return null;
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
      // `LogValidator.validateKey`
      return said?.includes('without key')
        ? message`make ${clients} give every record a key, or write to a topic that is not compacted`
        : null;
    case 'INVALID_SESSION_TIMEOUT':
      return message`in ${clients}, set ${clientSetting(model, summary.clients, 'session.timeout.ms')} to a value within the broker's bounds, which are 6 s and 30 min by default`;
    case 'INVALID_CONFIG':
    case 'INVALID_REQUEST':
      return reasonsOf(failure).said
        ? message`in the request of ${clients}, correct what the broker's message objects to`
        : message`look in the log of ${say.broker(failure.broker)} for the reason, which its response does not give`;
    default:
      return null;
  }
}

/** A broker accepts a batch whose size equals the limit (`UnifiedLog.analyzeAndValidateRecords`). */
function sizeAdvice(model: Model, { failures, resources, clients }: ErrorSummary, key: 'max.message.bytes' | 'segment.bytes'): Message {
  const who = say.clientsInBrief(clients);
  const loss = message`Refused records are lost unless they are sent again`;
  if (failures.every(isSizeAcceptedLater))
    return message`batches of that size were accepted later, so check that ${key} of ${resources.brief} is now high enough on all brokers. ${loss}`;

  const raise = (target: Message) => message`raise ${key} of ${resources.brief} ${target}, or make ${who} send smaller batches. ${loss}`;
  const bytes = maxOf(failures, ({ largestBatchBytes }) => largestBatchBytes);
  if (bytes <= 0) return raise(message`above the size of the refused batches`);

  // A broker checks the size again after it has recompressed a batch (`UnifiedLog.append`). The size on the wire would then lower the limit.
  const fitsLimit = ({ topic, first, request }: Failure) =>
    topic !== null &&
    Number(model.configs.undisputedValueAt({ type: TOPIC, name: topic.name }, key, first, request.server)?.value) >= bytes;
  if (failures.every(fitsLimit))
    return message`check whether ${key} of ${resources.brief} is still at least ${bytes} (the largest refused batch) on all brokers. If so, check its compression.type, since the limit also applies after recompression. ${loss}`;
  return raise(message`to at least ${bytes} (the largest refused batch, in bytes)`);
}

function isSizeAcceptedLater({ topic, largestBatchBytes, last }: Failure): boolean {
  const accepted = (topic?.flows ?? []).flatMap(({ largestAccepted }) => largestAccepted ?? []);
  return largestBatchBytes > 0 && accepted.some(({ bytes, at }) => bytes >= largestBatchBytes && isAfter(at, last));
}

/** Old brokers also give this error for a leader that is down (`MetadataCache.getPartitionMetadata`). */
function listenerAdvice(model: Model, { failures, failure, hasRecovered }: ErrorSummary): Message | null {
  const lacking = brokersWithoutListener(model, failures);
  if (lacking.length === 0) return null;

  const brokers = say.brokers(lacking);
  const listener = message`a listener like that at ${say.server(failure.request.server)}`;
  const condition = hasRecovered ? 'the error comes back' : message`${brokers} ${say.be(lacking.length, 'present')} running`;
  return message`if ${condition}, add ${listener} to ${brokers}, with the same name. Set it in listeners, advertised.listeners and listener.security.protocol.map (needs a restart). Keep the other listeners, which clients may be using`;
}

function minIsrAdvice(model: Model, { failure, failures, resources, hasRecovered }: ErrorSummary): Message | null {
  const { topic, first, request } = failure;
  if (topic === null) return null;
  if (hasRecovered)
    return message`to prevent this, give ${resources.brief} more replicas than min.insync.replicas, and stop a broker only while all replicas are in sync`;
  const outOfSync = failures.flatMap((each) => shortIsrs(model).get(each) ?? []);
  if (outOfSync.length > 0) return withMinIsrAdvice(message`bring back ${say.brokers(outOfSync.map(({ broker }) => broker))}`, outOfSync);
  const replicas = topic.stateOf(0)?.replicas.length ?? 0;
  const required = Number(
    model.configs.undisputedValueAt({ type: TOPIC, name: topic.name }, 'min.insync.replicas', first, request.server)?.value,
  );
  if (replicas > 0 && replicas < required)
    return message`add replicas to ${say.topic(topic)}, which has only ${replicas}. Only if fewer copies of acknowledged records are enough, set min.insync.replicas=${replicas} on it`;
  return message`bring back any broker that is missing from the ISR of ${resources.brief} (kafka-topics --describe). Only if fewer copies of acknowledged records are enough, lower its min.insync.replicas`;
}
