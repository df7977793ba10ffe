import { groupBy, groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { recordApis } from '../../../protocol/schema/api-keys.ts';
import { decidingConfigs } from '../../../protocol/schema/deciding-configs.ts';
import { errorCodesOf, UNKNOWN_TOPIC } from '../../../protocol/schema/error-codes.ts';
import { elapsed, isAfter, spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { EARLY_MILLIS } from '../../../request/timings.ts';
import { message } from '../../../wording/message.ts';
import { connectionOf } from '../../entities/connections.ts';
import { type Failure, failuresOf } from '../../entities/failures.ts';
import { type Finding, findingFrom, type Rule } from '../../findings/rule.ts';
import { millisCapturedBefore } from '../../inference/coverage.ts';
import { creations } from '../../inference/requests/operations.ts';
import { replacementAt } from '../../inference/requests/replacements.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../wording/say.ts';

/** A topic that appears more than this long after the request was not auto-created by it. */
const CREATION_MILLIS = 10_000;
const outOfRange = errorCodesOf('OFFSET_OUT_OF_RANGE');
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
    action:
      "If the topic's name is a typo, correct it in the client. Otherwise check the topic's partitions, replicas and configs, since " +
      "an automatically created topic gets the brokers' defaults.",
  },
  causedBy: ['topic-replaced'],
  find: (model) =>
    groupByFields(detect(model), ({ request, topic, replacement, past }) => [
      request.client.serial,
      topic.clusterId,
      replacement && topic,
      past,
    ]).map((created) => describe(model, created)),
};

/** For each auto-created topic, the first Metadata request that found it missing. */
function detect(model: Model) {
  const requests = failuresOf(model).flatMap((failure) => {
    const { request, code, details, first, recovered, topic } = failure;
    if (code !== UNKNOWN_TOPIC || !details.mayCreate || topic === null || creations(model).has(topic)) return [];
    const millis = elapsed(first, recovered ?? topic.stateOf(0)?.since ?? null);
    if (!(millis >= 0 && millis < CREATION_MILLIS)) return [];
    const replacement = replacementAt(model, topic, first);
    // Somebody outside the capture who deleted the topic may as well have created it again.
    if (replacement && !replacement.deletion && autoCreates(model, request) !== 'true') return [];
    return { topic, request, replacement, past: replacement ? null : pastOf(model, failure) };
  });
  return Array.from(groupBy(requests, ({ topic }) => topic).values(), ([first]) => first);
}

const transferFailures = memoized((model) =>
  groupBy(
    failuresOf(model).filter(({ request }) => recordApis.has(request.apiKey)),
    ({ topic }) => topic,
  ),
);

/**
 * Whether a missing topic had existed before, which the capture can show even if it begins after the deletion. Clients send Produce or
 * Fetch only to partitions whose leader they know, and a consumer of a new topic has no offset that could be out of range.
 */
function pastOf(model: Model, { request, topic, first, last }: Failure): 'in-use' | 'unknown' | 'new' {
  const failures = transferFailures(model).get(topic) ?? [];
  const uses = [...(topic?.flows ?? []), ...failures];
  const hadOffsets = failures.some((each) => outOfRange.has(each.code) && elapsed(last, each.first) < CREATION_MILLIS);
  // Some brokers know a new topic a little earlier than others.
  if (hadOffsets || uses.some((use) => elapsed(use.first, last) > EARLY_MILLIS)) return 'in-use';
  const mayHaveBegunEarlier =
    connectionOf(model, request)?.attempts === 0 && millisCapturedBefore(model, request.server, first) < EARLY_MILLIS;
  return mayHaveBegunEarlier || uses.some((use) => isAfter(first, use.first)) ? 'unknown' : 'new';
}

/** The value of auto.create.topics.enable at the broker that got a request, if the capture has it. */
function autoCreates({ configs }: Model, { server, sentAt }: RequestInfo): string | null | undefined {
  const broker = configs.ofBrokerAt(server);
  return broker && configs.valueAt(broker, AUTO_CREATE, sentAt, server)?.value;
}

function describe(model: Model, created: NonEmpty<ReturnType<typeof detect>[number]>): Finding {
  const [{ topic, request, replacement, past }] = created;
  const topics = created.map((each) => each.topic);
  const requests = created.map((each) => each.request);
  const isOne = topics.length === 1;
  const missing = isOne ? message`missing ${say.topic(topic)}` : message`${say.number(topics.length)} missing topics`;
  const autoCreate = autoCreates(model, request);
  const isAutoCreated = autoCreate === 'true' || (autoCreate !== 'false' && (past ?? 'new') === 'new');
  return findingFrom(requests, {
    title: message`Metadata was requested for ${missing}, which then appeared`,
    text: [
      message`${say.actor(request)} asked for the metadata of ${say.topics(topics)}, which did not exist`,
      message`seconds later, ${isOne ? 'the topic' : 'each topic'} existed`,
      past === 'in-use' &&
        message`clients had used ${isOne ? 'it' : 'them'} before, so ${isOne ? 'it was' : 'they were'} deleted and created again`,
    ],
    probableCause: isAutoCreated && message`a broker auto-created ${isOne ? 'it' : 'them'} (${say.configKey(AUTO_CREATE)})`,
    isProbableCauseDeeper: true,
    about: { topics, configKeys: [AUTO_CREATE] },
    showValuesOf: [AUTO_CREATE],
    ...spanOf(requests.map(({ answeredAt }) => answeredAt)),
    resource: topic,
    explainedBy: replacement ? [replacement] : [],
  });
}
