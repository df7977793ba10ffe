import { groupByFields, type NonEmpty, unique } from '../../../../base/collections.ts';
import type { ConfigWrite } from '../../../../configs/messages/facts.ts';
import { isAccepted, isCreation } from '../../../../configs/messages/writes.ts';
import { isRefusedDuringDeletion } from '../../../../protocol/schema/effective-error.ts';
import { TOPIC } from '../../../../protocol/schema/enums.ts';
import { errorCodesOf } from '../../../../protocol/schema/error-codes.ts';
import { inOrder } from '../../../../request/instants.ts';
import { literal, type Message, message, messageText } from '../../../../wording/message.ts';
import { clusterIdOf } from '../../../entities/brokers/brokers.ts';
import { PAST_EVENT } from '../../../findings/course.ts';
import { evidenceOfRequests } from '../../../findings/evidence.ts';
import type { Finding, Rule } from '../../../findings/rule.ts';
import { mayDeleteRecords } from '../../../inference/configs/repairs.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { writeFinding } from '../../../wording/configs/change-finding.ts';
import { resourcesInShort, resourcesMessage } from '../../../wording/configs/config-names.ts';
import { joinSentences } from '../../../wording/sentences.ts';
import { controllerDefaultFindings } from './controller-defaults.ts';
import { layoutDifferences } from './layout-differences.ts';
import { configDifferences, type TopicDifference } from './topic-differences.ts';

const [TOPIC_ALREADY_EXISTS] = errorCodesOf('TOPIC_ALREADY_EXISTS');
/** This many differences get a sentence each. Further ones are only named. */
const DESCRIBED_DIFFERENCES = 4;

/** A CreateTopics request whose topic is not as requested. */
interface Mismatch {
  /** The request and its repetitions. */
  readonly repeats: NonEmpty<ConfigWrite>;
  readonly differences: readonly TopicDifference[];
}

export const topicDiffers: Rule = {
  code: 'topic-differs',
  docs: {
    title: 'Topic differs from its CreateTopics request',
    what:
      'A client asked for a topic with certain configs, partitions or replicas, and the topic has others. CreateTopics never alters ' +
      'a topic that exists. The finding also reports a new topic that got the num.partitions or default.replication.factor of the ' +
      'controller, although a broker has another value.',
    routineWhen: "The topic was tuned after its creation, and the client's values are only meant for a first start.",
    action:
      'Find out which value is right, and who else uses the topic. A shorter retention or another cleanup.policy deletes records. ' +
      'More partitions move keys, and can stop Kafka Streams and Connect. Then alter the topic, or correct the client. Do not ' +
      'delete the topic, because its records would be lost.',
  },
  *find(model) {
    const byClientAndDifferences = groupByFields(mismatchesOf(model), (mismatch) => identityOf(model, mismatch));
    for (const mismatches of byClientAndDifferences) yield findingOf(model, mismatches);
    yield* controllerDefaultFindings(model);
  },
};

function* mismatchesOf(model: Model): Generator<Mismatch> {
  for (const { writes } of model.configs.resources(TOPIC)) {
    const creations = writes
      .filter(({ errorCode, errorMessage }) => !isRefusedDuringDeletion(errorCode, errorMessage))
      .filter((write) => isCreation(write) && (write.errorCode === TOPIC_ALREADY_EXISTS || isAccepted(write)));
    const identicalRequests = groupByFields(creations, (write) => [
      write.client.serial,
      write.errorCode,
      write.edits,
      write.layout,
      write.server,
    ]);

    for (const repeats of identicalRequests) {
      // An application may repeat the same request many times. Only the first is compared.
      const differences = [...configDifferences(repeats[0], model), ...layoutDifferences(repeats[0], model)];
      if (differences.length > 0) yield { repeats, differences };
    }
  }
}

/** Mismatches with the same identity share a finding. */
function identityOf(model: Model, { repeats, differences }: Mismatch): unknown[] {
  const [{ server, client, errorCode }] = repeats;
  const wording = differences.map(({ sentence, losesRecords }) => [messageText(sentence), losesRecords]);
  return [clusterIdOf(model, server), client.serial, errorCode, wording];
}

function findingOf(model: Model, mismatches: NonEmpty<Mismatch>): Finding {
  const [{ differences }] = mismatches;
  const writes = inOrder(mismatches.flatMap(({ repeats }) => repeats));
  const first = writes[0] as ConfigWrite;
  const topics = resourcesMessage(writes);

  const keys = differences.flatMap(({ key }) => key ?? []);
  const losesRecords = differences.some((each) => each.losesRecords);
  const furtherSettings = differences.slice(DESCRIBED_DIFFERENCES).map(({ setting }) => setting);

  return {
    ...writeFinding(model, writes, keys),
    title: titleOf(resourcesInShort(writes), differences),
    text: [
      requestSentence(first, topics, differences),
      ...differences.slice(0, DESCRIBED_DIFFERENCES).map(({ sentence }) => sentence),
      furtherSettings.length > 0 && message`there were also differences in ${say.list(furtherSettings)}`,
      losesRecords && literal('retention deletes records that compaction would keep'),
    ],
    action: adviceFor(topics, differences),
    course: PAST_EVENT,
    harm: losesRecords ? { kind: 'data-at-risk', count: unique(writes, ({ resource }) => resource.name).length } : null,
    // The usual evidence is the timeline of the configs, which is of no use if only partitions or replicas differ.
    ...(keys.length === 0 && { evidence: evidenceOfRequests(first) }),
  };
}

function titleOf(topics: Message, differences: readonly TopicDifference[]): Message {
  const setting = differences.length === 1 ? (differences[0] as TopicDifference).setting : literal('settings');
  if (differences.every((each) => each.isDescribedLater))
    return message`${topics} did not report the ${setting} that CreateTopics asked for`;
  return message`CreateTopics did not give ${topics} the requested ${setting}`;
}

function requestSentence(write: ConfigWrite, topics: Message, differences: readonly TopicDifference[]): Message {
  const client = say.actor(write);
  if (!isAccepted(write)) return message`${client} asked to create ${topics}, which already existed`;
  if (differences.every((each) => each.isDescribedLater))
    return message`${client} created ${topics}, but a later description differs from its request`;
  return message`${client} created ${topics}, but did not get what it asked for`;
}

function adviceFor(topics: Message, differences: readonly TopicDifference[]): Message {
  if (differences.some(({ losesRecords }) => losesRecords))
    return message`if only the latest record of each key is needed, set cleanup.policy=compact on ${topics} before retention deletes records. Do not delete the topic`;

  const mayAlteringDeleteRecords = differences.some(({ key }) => key !== null && mayDeleteRecords(key));
  const hasOtherPartitionCount = differences.some(({ setting }) => messageText(setting) === 'partition count');
  return joinSentences(
    message`if the requested values are right, alter ${topics}; otherwise correct the client`,
    mayAlteringDeleteRecords && message`a shorter retention or another cleanup.policy deletes records`,
    hasOtherPartitionCount && message`more partitions move keys, and cannot be removed`,
  );
}
