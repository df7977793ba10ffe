import { isPseudonym } from '../../../../contract/pseudonym.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { CONCURRENT_TRANSACTIONS } from '../../../../protocol/schema/effective-error.ts';
import { TOPIC } from '../../../../protocol/schema/enums.ts';
import { message } from '../../../../wording/message.ts';
import { type Failure, mayBeCoordinatorError } from '../../../entities/failures.ts';
import { DECOMPRESSED_LIMIT_KEY, mayExceedDecompressedLimit } from '../../../inference/requests/change-effects.ts';
import type { Model } from '../../../model/model.ts';
import { secondsOf } from '../../../model/statistics/series.ts';
import * as say from '../../../names/say.ts';
import { joinSentences } from '../../sentences.ts';
import type { Hint } from './hint.ts';

/** Explains a NOT_ENOUGH_REPLICAS that stands, or may stand, for an error of the transaction coordinator. Null for a short ISR. */
export function transactionHint(failure: Failure): Hint | null {
  if (mayBeCoordinatorError(failure)) {
    return {
      sentence: message`either the ISR was too small, or the transaction coordinator was unavailable. This version of Produce has no error message that says which`,
      isBackground: true,
    };
  }
  const standsForOtherError = failure.effectiveCode !== failure.code;
  if (!standsForOtherError) return null;

  const reason =
    failure.effectiveCode === CONCURRENT_TRANSACTIONS
      ? message`the transaction coordinator was still completing the producer's previous transaction`
      : message`the transaction coordinator was moving to another broker, or the leader could not reach it`;
  return {
    sentence: message`${reason}. Kafka reports that as NOT_ENOUGH_REPLICAS, whatever the state of the topic's replicas`,
    action: message`if it goes on, check that all partitions of __transaction_state have leaders, and that the brokers can reach each other`,
  };
}

export const PARTIAL_BATCH_HINT: Hint = {
  sentence: message`the request's records end inside a batch, so its BatchLength is wrong, or bytes of it are missing`,
  action: message`correct the producer's encoder, or any proxy that rewrites its requests. BatchLength counts only the bytes that follow that field`,
};

/** Explains an INVALID_RECORD with the configs of its topic. Null if the topic may be compacted, which makes a missing key the usual reason. */
export function invalidRecordHint(model: Model, failure: Failure): Hint | null {
  const { topic, first, request, details, broker } = failure;
  if (topic === null || details.message?.includes('without key')) return null;

  const valueOfKey = (key: string) => model.configs.undisputedValueAt({ type: TOPIC, name: topic.name }, key, first, request.server)?.value;
  const policy = valueOfKey('cleanup.policy');
  const mayBeCompacted = policy === undefined || isPseudonym(policy, 'value') || policy.includes('compact');
  const limit = valueOfKey(DECOMPRESSED_LIMIT_KEY);

  if (limit !== undefined && !isPseudonym(limit, 'value') && mayExceedDecompressedLimit(limit, failure)) {
    const key = say.configKey(DECOMPRESSED_LIMIT_KEY);
    const checkKeys = mayBeCompacted && message`if the topic is compacted, also check that every record has a key`;
    return {
      probableCause: message`a record is larger than ${key} once it is decompressed`,
      action: joinSentences(message`send smaller records, or raise ${key} of ${say.topic(topic)}`, checkKeys),
      configKeys: [DECOMPRESSED_LIMIT_KEY],
    };
  }

  if (mayBeCompacted) return null;
  if (details.message !== null) return { action: message`in the producer, correct what the broker's message objects to` };
  return { action: message`look in the log of ${say.broker(broker)} for the reason, which its response does not give` };
}

/** The error message of `LogValidator.validateTimestamp`, in epoch milliseconds. */
const TIMESTAMP_RANGE = /Timestamp (-?\d+) of message .* should be within \[(-?\d+), (-?\d+)\]/;

export function timestampHint(errorMessage: string | null, refusedAt: PacketPosition): Hint | null {
  const match = TIMESTAMP_RANGE.exec(errorMessage ?? '');
  if (match === null) return null;

  const nowMillis = secondsOf(refusedAt) * 1000;
  const recordMillis = Number(match[1]);
  const minAllowedMillis = Number(match[2]);
  const maxAllowedMillis = Number(match[3]);
  // The allowed range always includes the broker's current time. If it excludes the time of the packet, the clocks of the broker and the
  // capture disagree, and the durations below would be wrong.
  if (nowMillis < minAllowedMillis || nowMillis > maxAllowedMillis) return null;

  const isTooOld = recordMillis < nowMillis;
  const limitMillis = isTooOld ? nowMillis - minAllowedMillis : maxAllowedMillis - nowMillis;
  const roundedLimit = say.duration(Math.round(limitMillis / 1000) * 1000);
  return {
    sentence: message`the record's timestamp was ${say.duration(Math.abs(recordMillis - nowMillis))} ${isTooOld ? 'old' : 'in the future'}, and the limit is ${roundedLimit}`,
    action: message`correct the producer's clock or its timestamps, which must be in milliseconds. If they are intended, raise the topic's limit, but note that retention counts from them`,
  };
}
