import { groupByFields, type NonEmpty } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { type FirstRequestMistake, MISTAKE_WORDS } from '../../../pipeline/kafka/foreign-protocol.ts';
import { spanOf } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { speaksPlaintextKafka } from '../../entities/brokers/kafka-servers.ts';
import { withServerAndHost } from '../../entities/connections/connections.ts';
import { aboutServers, type Finding, type Rule } from '../../findings/rule.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';

/** A connection on which no Kafka request was read. */
interface Attempt {
  readonly client: string;
  readonly host: string;
  readonly server: Server;
  readonly at: PacketPosition;
}

const CORRECT_THE_ADDRESS = 'Correct the address that the program uses. The broker logs an InvalidReceiveException each time.';

export const notAKafkaClient: Rule = {
  code: 'not-a-kafka-client',
  docs: {
    title: 'Other protocol, or a malformed first request',
    what:
      'A program speaks HTTP, SSH or the ZooKeeper protocol to a Kafka listener. Or its first bytes resemble a Kafka request, but the ' +
      'size prefix or the header is wrong.',
    routineWhen: 'The program is a scanner or a health check.',
    action: `${CORRECT_THE_ADDRESS} For a malformed request, correct the client's encoder.`,
  },
  find: (model) => [...otherProtocols(model), ...malformedFirstRequests(model)],
};

function* otherProtocols(model: Model): Generator<Finding> {
  const foreignConnections = model.connections.foreign
    .all()
    .map((each) => withServerAndHost(model, each))
    .filter(({ protocol, server }) => protocol !== 'TLS' && protocol !== 'unknown' && speaksPlaintextKafka(model, server));

  for (const group of groupByFields(foreignConnections, ({ host, server, protocol }) => [host, server, protocol])) {
    const [{ host, server, protocol }] = group;
    yield {
      title: message`host ${say.host(host)} speaks ${protocol} to a Kafka listener`,
      text: [
        message`host ${say.host(host)} sent ${protocol} to ${say.listener(model, server)} on ${connectionsText(model, group)}`,
        message`that listener speaks only the Kafka protocol`,
      ],
      action: CORRECT_THE_ADDRESS,
      ...placeAndTimeOf(model, group),
    };
  }
}

function malformedFirstRequests(model: Model): Finding[] {
  const attempts = model.connections.foreign
    .all()
    .flatMap(({ mistake, ...connection }) => (mistake ? { ...withServerAndHost(model, connection), ...mistake } : []));

  return groupByFields(attempts, ({ host, server, kind }) => [host, server, kind]).map((group) => {
    const [{ host, server, kind, apiKey, apiVersion }] = group;
    return {
      title: message`a client on ${say.host(host)} begins with a malformed request`,
      seen: [
        message`its first bytes look like a request for ${say.api(apiKey)} v${apiVersion} ${literal(MISTAKE_WORDS[kind])}`,
        message`it sent them to ${say.listener(model, server)} on ${connectionsText(model, group)}`,
      ],
      action: message`correct the client's encoder: ${encodingRule(kind)}`,
      variant: 'malformed',
      ...placeAndTimeOf(model, group),
    };
  });
}

function connectionsText(model: Model, group: readonly Attempt[]): Message {
  return say.atLeastIf(model.connections.foreign.hasEvicted, say.pluralize(group.length, 'connection'));
}

/** The members of a finding that say where, when and how often a host connected to a server. */
function placeAndTimeOf(model: Model, group: NonEmpty<Attempt>) {
  const [{ client, host, server }] = group;
  return {
    about: { ...aboutServers(model, [server]), hosts: [host] },
    count: group.length,
    ...spanOf(group.map(({ at }) => at)),
    client,
    server,
    evidence: { view: 'trace', server, host },
  } satisfies Partial<Finding>;
}

/** The rule of Kafka's protocol guide that a mistake violates. */
function encodingRule(kind: FirstRequestMistake['kind']): Message {
  switch (kind) {
    case 'no-size':
    case 'little-endian-size':
      return message`each request begins with the number of bytes that follow, as a big-endian int32`;
    case 'little-endian-header':
      return message`all integers of a fixed size are big-endian`;
    case 'compact-client-id':
    case 'int32-client-id':
    case 'header':
      return message`the client id follows the correlation id, and has an int16 length in all versions`;
  }
}
