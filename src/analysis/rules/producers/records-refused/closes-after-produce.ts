import { maxOf, type NonEmpty, unique } from '../../../../base/collections.ts';
import { decidingConfigs } from '../../../../protocol/schema/deciding-configs.ts';
import { TOPIC } from '../../../../protocol/schema/enums.ts';
import { elapsed } from '../../../../request/instants.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { connectionOf, mayLackCloses } from '../../../entities/connections/connections.ts';
import { unacknowledgedWrites } from '../../../entities/producers/producers.ts';
import { blockedDuring } from '../../../findings/harm.ts';
import { repeatedCloses } from '../../../findings/repetitions.ts';
import { aboutServers, type Finding, findingFromRequests } from '../../../findings/rule.ts';
import { outageConnections } from '../../../inference/brokers/outages/outage-connections.ts';
import { type OversizedProduces, oversizedProduces } from '../../../inference/connections/oversized-produces.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { clientSetting } from '../../../wording/client-settings.ts';
import { joinSentences } from '../../../wording/sentences.ts';

// A Produce with acks=0 gets no response, so a broker that refuses its records closes the connection instead.

/** A broker closes the connection as soon as the append has failed (`KafkaApis.handleProduceRequest`). */
const CLOSE_MILLIS = 1000;

/** A Produce request with acks=0, and its topics. */
type UnacknowledgedWrite = ReturnType<typeof unacknowledgedWrites>[number];

/** The Produce requests with acks=0, right after which the broker closed the connection, unless an outage explains the close. */
export function closesAfterProduce(model: Model) {
  return unacknowledgedWrites(model).filter(({ request }) => {
    const connection = connectionOf(model, request);
    return (
      connection?.endedBy === 'server' &&
      elapsed(request.sentAt, connection.ended) < CLOSE_MILLIS &&
      !outageConnections(model).has(connection)
    );
  });
}

export function findingOfCloses(model: Model, closes: NonEmpty<UnacknowledgedWrite>): Finding {
  const [{ request, topics }] = closes;
  const requests = closes.map((each) => each.request);
  const clients = unique(requests, ({ client }) => client);
  const servers = unique(requests, ({ server }) => server);
  const { brokers } = aboutServers(model, servers);
  // Set if these requests stand out by their size from the other Produce requests.
  const oversized = oversizedProduces(model, requests);

  const connections = say.atLeastIf(mayLackCloses(model, requests), say.pluralize(requests.length, 'connection'));
  const closingBrokers = servers.length === 1 ? say.listener(model, request.server) : say.brokers(brokers);
  const { probableCause, remedy } =
    oversized && mayExceedSizeLimit(model, closes[0], oversized)
      ? explainBySize(closes[0], oversized)
      : explainWithoutReason(closingBrokers);

  return findingFromRequests(requests, {
    title: message`${brokers.length === 1 ? say.brokers(brokers) : 'brokers'} closed ${connections} right after a Produce with acks=0`,
    seen: [
      message`${say.clients(clients)} wrote to ${say.topics(topics)}. With acks=0, closing the connection is a broker's only way to report an error`,
      oversized && sizeComparison(oversized),
    ],
    more: [message`the ${say.plural(requests.length, 'connection')} went to ${closingBrokers}`],
    action: joinSentences(remedy, message`with ${clientSetting(model, clients, 'acks=all')}, the producer would learn of refused records`),
    probableCause,
    showValuesOf: oversized ? decidingConfigs.MESSAGE_TOO_LARGE : [],
    about: { brokers, servers, topics },
    evidence: { view: 'trace', clients },
    course: [repeatedCloses(requests, null)],
    harm: { ...blockedDuring(requests), kind: 'records-refused' },
  });
}

/** Whether each request was larger than the max.message.bytes of one of the topics, or such a limit is unknown. */
function mayExceedSizeLimit(model: Model, { request, topics }: UnacknowledgedWrite, { sizes }: OversizedProduces): boolean {
  const limits = topics.map(({ name }) =>
    model.configs.undisputedValueAt({ type: TOPIC, name }, 'max.message.bytes', request.sentAt, request.server),
  );
  return sizes.every((bytes) => limits.some((limit) => limit === null || bytes > Number(limit.value)));
}

function explainBySize({ topics }: UnacknowledgedWrite, { sizes }: OversizedProduces) {
  const largestBytes = maxOf(sizes, (bytes) => bytes);
  return {
    probableCause: message`the batches were refused for exceeding the topic's max.message.bytes, and their records are lost`,
    remedy: message`if max.message.bytes of ${say.topics(topics)} is below ${largestBytes} (the largest of these requests), raise it to that or send smaller batches`,
  };
}

function explainWithoutReason(brokers: Message) {
  return { probableCause: message`the records were refused, and are lost`, remedy: message`read the log of ${brokers} for the error` };
}

function sizeComparison({ sizes, otherCount, largestOtherBytes }: OversizedProduces): Message {
  const otherRequests = message`${say.pluralize(otherCount, 'other Produce request')} had at most ${say.bytes(largestOtherBytes)}`;
  return message`the requests before a close had ${say.atLeast(sizes, say.bytes)} each, while ${otherRequests}`;
}
