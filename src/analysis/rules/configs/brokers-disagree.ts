// Each side of a disagreement is a "run": a period in which one broker kept reporting one value for the config.

import { groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { DYNAMIC_TOPIC_CONFIG, TOPIC } from '../../../protocol/schema/enums.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import { type Message, message } from '../../../wording/message.ts';
import { type Finding, type Rule, resourceFields } from '../../findings/rule.ts';
import type { BrokerRun } from '../../inference/configs/disagreements/broker-runs.ts';
import { type Disagreement, disagreementsOn } from '../../inference/configs/disagreements/disagreements.ts';
import type { MissedWrite } from '../../inference/configs/disagreements/missed-writes.ts';
import { mayDeleteRecords } from '../../inference/configs/repairs.ts';
import * as say from '../../names/say.ts';
import { valueWithSourceMessage } from '../../wording/configs/config-at-incident.ts';
import { resourcesInShort } from '../../wording/configs/config-names.ts';
import { joinSentences } from '../../wording/sentences.ts';

export const brokersDisagree: Rule = {
  code: 'brokers-disagree',
  docs: {
    title: 'Brokers disagree on a config',
    what: 'Brokers of one cluster report different values for a config of a topic, and no change that is still spreading explains that.',
    causes: [
      "The topic has no override, and the brokers' properties files differ.",
      'The topic has no override, and the default was set on only some of the brokers.',
      'A broker no longer receives metadata from the controller.',
    ],
    routineWhen: 'A new default is being rolled out, broker by broker.',
    action:
      'Compare the brokers with kafka-dissect diff --left broker:1 --right broker:2. Choose the value with care, because a shorter ' +
      'retention or another cleanup.policy deletes records. Then align their defaults, or set the config on the topic.',
  },
  find(model) {
    const disagreements = [...model.configs.inEachCluster(TOPIC)].flatMap((topic) => [...disagreementsOn(model, topic)]);
    const byKeyAndValues = groupByFields(disagreements, ({ key, sides }) => [
      sides[0].broker.clusterId,
      key,
      sides.map(({ entry }) => entry.value).sort(),
    ]);
    return byKeyAndValues.map(findingOf);
  },
};

/** One finding for topics with the same disagreement. The first topic serves as the example. */
function findingOf(disagreements: NonEmpty<Disagreement>): Finding {
  const [{ resource, topic, key, sides, missedWrite }] = disagreements;
  const topics = disagreements.map((each) => each.topic);
  const changedBrokers = sides.filter(({ isLastValue }) => !isLastValue).map(({ broker }) => broker);

  const forExampleTopic = disagreements.length > 1 ? message`for ${say.topic(topic)}, ` : '';
  const reportOf = ({ broker, entry, isLastValue }: BrokerRun) =>
    message`${say.broker(broker)} ${isLastValue ? 'reports' : 'reported'} ${valueWithSourceMessage(resource, key, entry)}`;

  return {
    title: message`brokers report different values for ${say.configKey(key)} of ${resourcesInShort(disagreements)}`,
    text: [
      message`brokers disagree on ${say.configKey(key)} of ${say.topics(topics)}`,
      message`${forExampleTopic}${reportOf(sides[0])}, and ${reportOf(sides[1])}`,
      missedWrite && missedWriteSentences(sides[0], missedWrite),
      changedBrokers.length > 0 && message`${say.brokers(changedBrokers)} later reported another value`,
    ],
    action: adviceFor(disagreements[0]),
    about: { topics, brokers: sides.map(({ broker }) => broker), configKeys: [key] },
    count: disagreements.length,
    ...spanOf(sides.map(({ first }) => first)),
    ...resourceFields(topic),
    evidence: { view: 'timeline', resource: topic, configKey: key },
  };
}

function missedWriteSentences({ broker, last }: BrokerRun, { change, mayBeUndone }: MissedWrite): Message {
  return joinSentences(
    message`${say.broker(broker)} had the old value ${say.duration(elapsed(change.at, last))} after a request had changed it`,
    mayBeUndone && message`no other broker was asked again, so a request outside the capture may have undone that change`,
  );
}

function adviceFor({ key, sides, missedWrite }: Disagreement): Message {
  if (missedWrite !== null) return message`check whether ${say.broker(sides[0].broker)} still receives metadata from the controller`;

  const hasTopicOverride = sides.some(({ entry }) => entry.source === DYNAMIC_TOPIC_CONFIG);
  const advice = hasTopicOverride
    ? message`check whether ${say.brokers(sides.map(({ broker }) => broker))} both still receive metadata from the controller`
    : message`decide which value is right, and set it on the topic or as the default of all brokers`;
  return joinSentences(advice, mayDeleteRecords(key) && message`a shorter retention or another cleanup.policy deletes records`);
}
