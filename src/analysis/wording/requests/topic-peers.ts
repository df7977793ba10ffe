import { groupBy, type NonEmpty } from '../../../base/collections.ts';
import { apiKeysOf, PRODUCE, topicMetadataApis } from '../../../protocol/schema/api-keys.ts';
import { message } from '../../../wording/message.ts';
import { type ClientTopicTraffic, type Topic, trafficOf } from '../../entities/topics/topics.ts';
import { attemptOf, comparedWithPeer, lastSuccessfulApiVersion } from '../../findings/peers.ts';
import type { Sentences } from '../../findings/rule.ts';
import type { ClientAttempt } from '../../findings/similar-peer.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import type { ErrorSummary } from './error-summary.ts';

// Compares clients that failed to read or write a topic with a peer: a client that did so without an error.

const readApis = apiKeysOf('Fetch', 'ShareFetch', 'ListOffsets');

export function isForReadingOrWriting(apiKey: number): boolean {
  return apiKey === PRODUCE || readApis.has(apiKey) || topicMetadataApis.has(apiKey);
}

/** The traffic that carried records without an error, by role and topic. */
const errorFreeTraffic = memoized((model) => {
  const errorFree = trafficOf(model).filter(isErrorFree);
  const byTopic = (role: ClientTopicTraffic['role']) =>
    groupBy(
      errorFree.filter((each) => each.role === role),
      ({ topic }) => topic,
    );
  return { producer: byTopic('producer'), consumer: byTopic('consumer') };
});

export function comparedInTopic(
  model: Model,
  failedAttempts: NonEmpty<ClientAttempt>,
  topic: Topic,
  apiKey: number,
  { clients }: ErrorSummary,
): Sentences {
  const { producer: writesByTopic, consumer: readsByTopic } = errorFreeTraffic(model);
  // A lookup doesn't show whether its client wants to write or to read. It is compared with a producer if there is one.
  const isWrite = apiKey === PRODUCE || (topicMetadataApis.has(apiKey) && writesByTopic.has(topic));
  const candidates = isWrite ? writesByTopic.get(topic) : readsByTopic.get(topic);

  const failingClients = new Set(clients);
  const isPeer = ({ request }: ClientTopicTraffic) => {
    if (failingClients.has(request.client)) return false;
    // The record count includes records that got no response, so a producer also needs a successful Produce.
    return !isWrite || lastSuccessfulApiVersion(model, request, PRODUCE) !== null;
  };
  const toPeer = (clientTraffic: ClientTopicTraffic) => (isPeer(clientTraffic) ? attemptOfTraffic(model, clientTraffic, apiKey) : null);
  const describeSuccess = () => message`${isWrite ? 'wrote to' : 'read from'} ${say.topic(topic)}`;
  return comparedWithPeer(failedAttempts, candidates, toPeer, describeSuccess);
}

function attemptOfTraffic(model: Model, { request, first, principal }: ClientTopicTraffic, apiKey: number): ClientAttempt {
  return {
    ...attemptOf(model, request),
    principal,
    span: { first, last: request.answeredAt },
    api: lastSuccessfulApiVersion(model, request, apiKey),
  };
}

function isErrorFree({ records, errors, acks }: ClientTopicTraffic): boolean {
  const hasErrors = (errors?.size ?? 0) > 0;
  // With acks=0 nothing shows that the records were accepted.
  return records > 0 && !hasErrors && acks !== 0;
}
