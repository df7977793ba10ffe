import { groupBy, groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { message } from '../../../contract/message.ts';
import { decidingConfigs } from '../../../protocol/schema/deciding-configs.ts';
import { UNKNOWN_TOPIC } from '../../../protocol/schema/error-codes.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { failuresOf } from '../../entities/failures.ts';
import { type Finding, findingFrom, type Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { creations } from '../../inference/requests/operations.ts';
import { replacementAt } from '../../inference/requests/replacements.ts';
import type { Model } from '../../model/model.ts';

/** A topic that appears more than this long after the request was not auto-created by it. */
const CREATION_MILLIS = 10_000;
const [AUTO_CREATE] = decidingConfigs.topicAutoCreated;

export const topicByAsking: Rule = {
  code: 'topic-by-asking',
  docs: {
    title: 'Topic created automatically',
    what: 'A client asked for the metadata of a missing topic, and allowed the broker to create it. Seconds later the topic existed.',
    causes: [
      'The broker created the topic, because auto.create.topics.enable is true.',
      'A client outside the capture created the topic at that moment.',
    ],
    routineWhen: 'The cluster relies on auto.create.topics.enable.',
    action: "Check the topic's name for a typo. The topic has the brokers' default number of partitions and default configs.",
  },
  causedBy: ['topic-replaced'],
  find: (model) =>
    groupByFields(detect(model), ({ request, topic, replacement }) => [request.client.serial, topic.clusterId, replacement && topic]).map(
      (created) => describe(model, created),
    ),
};

/** For each auto-created topic, the first Metadata request that found it missing. */
function detect(model: Model) {
  const requests = failuresOf(model).flatMap(({ request, code, details, first, recovered, topic }) => {
    if (code !== UNKNOWN_TOPIC || !details.mayCreate || topic === null || creations(model).has(topic)) return [];
    const millis = elapsed(first, recovered ?? topic.stateOf(0)?.since ?? null);
    if (!(millis >= 0 && millis < CREATION_MILLIS)) return [];
    const replacement = replacementAt(model, topic, first);
    // Somebody outside the capture who deleted the topic may as well have created it again.
    return replacement && !replacement.deletion && autoCreates(model, request) !== 'true' ? [] : { topic, request, replacement };
  });
  return Array.from(groupBy(requests, ({ topic }) => topic).values(), ([first]) => first);
}

/** The value of auto.create.topics.enable at the broker that got a request, if the capture has it. */
function autoCreates({ configs }: Model, { server, sentAt }: RequestInfo): string | null | undefined {
  const broker = configs.ofBrokerAt(server);
  return broker && configs.valueAt(broker, AUTO_CREATE, sentAt, server)?.value;
}

function describe(model: Model, created: NonEmpty<ReturnType<typeof detect>[number]>): Finding {
  const [{ topic, request, replacement }] = created;
  const topics = created.map((each) => each.topic);
  const requests = created.map((each) => each.request);
  const isOne = topics.length === 1;
  const missing = isOne ? message`missing ${say.topic(topic)}` : message`${say.number(topics.length)} missing topics`;
  const isDisabled = autoCreates(model, request) === 'false';
  return findingFrom(requests, {
    title: message`Metadata was requested for ${missing}, which then appeared`,
    text: [
      message`${say.actor(request)} asked for the metadata of ${say.topics(topics)}, which did not exist`,
      message`seconds later, ${isOne ? 'the topic' : 'each topic'} existed`,
    ],
    probableCause: !isDisabled && message`a broker auto-created ${isOne ? 'it' : 'them'} (${say.configKey(AUTO_CREATE)})`,
    isProbableCauseDeeper: true,
    about: { topics, configKeys: [AUTO_CREATE] },
    showValuesOf: [AUTO_CREATE],
    ...spanOf(requests.map(({ answeredAt }) => answeredAt)),
    resource: topic,
    explainedBy: replacement ? [replacement] : [],
  });
}
