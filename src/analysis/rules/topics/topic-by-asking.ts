import { groupBy, groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { recordApis } from '../../../protocol/schema/api-keys.ts';
import { decidingConfigs } from '../../../protocol/schema/deciding-configs.ts';
import { errorCodesOf, UNKNOWN_TOPIC } from '../../../protocol/schema/error-codes.ts';
import { elapsed, isBefore, spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { EARLY_MILLIS } from '../../../request/timings.ts';
import { message } from '../../../wording/message.ts';
import { connectionOf } from '../../entities/connections/connections.ts';
import { type Failure, failuresOf } from '../../entities/failures.ts';
import type { Topic } from '../../entities/topics/topics.ts';
import { type Finding, findingFromRequests, type Rule } from '../../findings/rule.ts';
import { creations } from '../../inference/admin/operations.ts';
import { millisCapturedBefore } from '../../inference/capture/captured-spans.ts';
import { type Replacement, replacementAt } from '../../inference/topics/replacements.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { replacementAdvice } from '../../wording/topics/replacement-finding.ts';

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
  find: (model) => groupByFields(appearedTopics(model), findingKeyOf).map((appearances) => findingOf(model, appearances)),
};

/** A topic that existed soon after a Metadata request had found it missing. */
interface AppearedTopic {
  readonly topic: Topic;
  readonly request: RequestInfo;
  /** Set if the capture shows that the topic was being deleted and created again at that time. */
  readonly replacement: Replacement | undefined;
  readonly history: TopicHistory;
}

/**
 * Whether the topic had existed before the request found it missing.
 *
 * - `replaced`: it had, as its deletion or a change of its topic id shows.
 * - `in-use`: it had, but only the traffic of its clients shows that.
 * - `unknown`: it may have existed.
 * - `new`: nothing suggests that it had.
 */
type TopicHistory = 'replaced' | 'in-use' | 'unknown' | 'new';

/** The topics of one client share a finding, but each replaced topic gets its own, as a symptom of its replacement. */
function findingKeyOf({ request, topic, replacement, history }: AppearedTopic): unknown {
  return [request.client.serial, topic.clusterId, replacement ? topic : null, history];
}

/** Each topic is returned once, with the first request that found it missing. */
function appearedTopics(model: Model): AppearedTopic[] {
  const appearances = failuresOf(model).flatMap((failure) => appearanceAfter(model, failure) ?? []);
  const appearancesByTopic = groupBy(appearances, ({ topic }) => topic);
  return [...appearancesByTopic.values()].map(([first]) => first);
}

function appearanceAfter(model: Model, failure: Failure): AppearedTopic | null {
  const { request, code, details, first, recoveredAt, topic } = failure;
  if (code !== UNKNOWN_TOPIC || !details.mayCreate || topic === null) return null;
  // A captured request created the topic explicitly.
  if (creations(model).has(topic)) return null;

  // The topic existed once the failed request succeeded, or else once the capture showed partition 0, which every topic has.
  const existedAt = recoveredAt ?? topic.stateOf(0)?.since ?? null;
  if (existedAt === null) return null;

  const delayMillis = elapsed(first, existedAt);
  const appearedSoon = delayMillis >= 0 && delayMillis < CREATION_MILLIS;
  if (!appearedSoon) return null;

  const replacement = replacementAt(model, topic, first);
  if (replacement === undefined) return { topic, request, replacement, history: historyOf(model, failure) };

  // If the capture missed the DeleteTopics request, it may also have missed a CreateTopics request. So the topic is reported only if the
  // broker is known to create topics automatically.
  if (!replacement.deletion && autoCreateSetting(model, request) !== 'true') return null;
  return { topic, request, replacement, history: 'replaced' };
}

const produceAndFetchFailures = memoized((model) =>
  groupBy(
    failuresOf(model).filter(({ request }) => recordApis.has(request.apiKey)),
    ({ topic }) => topic,
  ),
);

/** Whether a topic had existed before it was reported missing. Traffic can show that even if the capture begins after the deletion. */
function historyOf(model: Model, missing: Failure): TopicHistory {
  if (hadConsumerWithOldOffset(model, missing)) return 'in-use';

  const { topic, first: firstMissingAt, last: lastMissingAt } = missing;
  const uses = writesAndReadsOf(model, topic);
  // A topic that is missing well after a use was deleted. Shortly after a use, a broker may just not have learned of the new topic yet.
  const wasMissingWellAfterUse = uses.some((use) => elapsed(use.first, lastMissingAt) > EARLY_MILLIS);
  if (wasMissingWellAfterUse) return 'in-use';

  const wasUsedJustBefore = uses.some((use) => isBefore(use.first, firstMissingAt));
  return wasUsedJustBefore || mayHaveMissedUse(model, missing) ? 'unknown' : 'new';
}

/** OFFSET_OUT_OF_RANGE before or soon after the topic appeared shows an old offset, which a consumer of a new topic can't have. */
function hadConsumerWithOldOffset(model: Model, { topic, last: lastMissingAt }: Failure): boolean {
  const failures = produceAndFetchFailures(model).get(topic) ?? [];
  return failures.some(({ code, first: failedAt }) => outOfRange.has(code) && elapsed(lastMissingAt, failedAt) < CREATION_MILLIS);
}

/** Failed requests count too, because clients send Produce or Fetch only to partitions whose leader they have learned. */
function writesAndReadsOf(model: Model, topic: Topic | null) {
  const failures = produceAndFetchFailures(model).get(topic) ?? [];
  return [...(topic?.traffic ?? []), ...failures];
}

/** Whether the capture had only just begun, and the client's connection is older. */
function mayHaveMissedUse(model: Model, { request, first }: Failure): boolean {
  const wasConnectedBeforeCapture = connectionOf(model, request)?.synCount === 0;
  return wasConnectedBeforeCapture && millisCapturedBefore(model, request.server, first) < EARLY_MILLIS;
}

/** The value of auto.create.topics.enable at the broker that got a request, if the capture has it. */
function autoCreateSetting({ configs }: Model, { server, sentAt }: RequestInfo): string | null | undefined {
  const broker = configs.ofBrokerAt(server);
  return broker && configs.valueAt(broker, AUTO_CREATE, sentAt, server)?.value;
}

function isProbablyAutoCreated(model: Model, { request, history }: AppearedTopic): boolean {
  const setting = autoCreateSetting(model, request);
  if (setting === 'true') return true;
  if (setting === 'false') return false;
  return history === 'new' || history === 'replaced';
}

function findingOf(model: Model, appearances: NonEmpty<AppearedTopic>): Finding {
  const [{ topic, request, replacement, history }] = appearances;
  const topics = appearances.map((each) => each.topic);
  const requests = appearances.map((each) => each.request);

  const isOne = topics.length === 1;
  const missingTopics = isOne ? message`missing ${say.topic(topic)}` : message`${say.number(topics.length)} missing topics`;
  const them = isOne ? 'it' : 'them';
  return findingFromRequests(requests, {
    title: message`Metadata was requested for ${missingTopics}, which then appeared`,
    text: [
      message`${say.actor(request)} asked for the metadata of ${say.topics(topics)}, which did not exist`,
      message`seconds later, ${isOne ? 'the topic' : 'each topic'} existed`,
      history === 'in-use' && message`clients had used ${them} before, so ${isOne ? 'it was' : 'they were'} deleted and created again`,
    ],
    probableCause: isProbablyAutoCreated(model, appearances[0]) && message`a broker auto-created ${them} (${say.configKey(AUTO_CREATE)})`,
    isProbableCauseDeeper: true,
    action: replacement && replacementAdvice(model, replacement),
    about: { topics, configKeys: [AUTO_CREATE] },
    showValuesOf: [AUTO_CREATE],
    ...spanOf(requests.map(({ answeredAt }) => answeredAt)),
    resource: topic,
    explainedBy: replacement ? [replacement] : [],
  });
}
