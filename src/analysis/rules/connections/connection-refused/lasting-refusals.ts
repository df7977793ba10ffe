import type { NonEmpty } from '../../../../base/collections.ts';
import { decidingConfigs } from '../../../../protocol/schema/deciding-configs.ts';
import { elapsed, isKnownBefore, spanOf } from '../../../../request/instants.ts';
import { EARLY_MILLIS } from '../../../../request/timings.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { isAdvertised } from '../../../entities/brokers/brokers.ts';
import type { CapturedConnection } from '../../../entities/connections/connections.ts';
import type { Finding } from '../../../findings/rule.ts';
import { isrExits } from '../../../inference/replication/isr.ts';
import type { Model } from '../../../model/model.ts';
import type { ReplicationState } from '../../../model/replication/partition-states.ts';
import * as say from '../../../names/say.ts';
import { comparedConnections } from '../../../wording/connections/connection-peers.ts';
import {
  doubtWithoutMetadata,
  hasRespondingBrokers,
  mayBeUnneededAddress,
  unlistedAddressAdvice,
} from '../../../wording/connections/listed-addresses.ts';
import type { ConnectionWords } from '../../../wording/connections/per-server.ts';
import { underMinIsrPeriods, withMinIsrAdvice } from '../../../wording/replication/min-isr-advice.ts';
import { withStartOrder } from '../../../wording/replication/start-order.ts';
import { joinSentences } from '../../../wording/sentences.ts';
import { successesAt } from './connection-successes.ts';

/** The connections that one server refused, and what else it did from the first refusal on. */
interface Refusals {
  readonly connections: NonEmpty<CapturedConnection>;
  readonly words: ConnectionWords;
  /** The server accepted other connections. */
  readonly hasAcceptedOthers: boolean;
  /** It accepted connections, or still responded on older ones. A firewall may reject only new connections, or only some hosts. */
  readonly isListening: boolean;
}

/** Describes refusals that no outage explains. The server accepted no connection after the last refusal, but may have between refusals. */
export function describeLastingRefusals(model: Model, words: ConnectionWords, connections: NonEmpty<CapturedConnection>): Partial<Finding> {
  const [{ server }] = connections;
  const refusalSpan = spanOf(connections);
  const hasAcceptedOthers = isKnownBefore(refusalSpan.first, successesAt(model, server).lastAccepted);
  // A broker that is shutting down may still respond briefly after the first refusal, so responses within EARLY_MILLIS don't count.
  const isResponding = elapsed(refusalSpan.first, model.servers.of(server).lastResponse) > EARLY_MILLIS;
  const refusals: Refusals = { connections, words, hasAcceptedOthers, isListening: hasAcceptedOthers || isResponding };

  if (mayBeUnneededAddress(model, connections)) return describeAtUnneededAddress(model, refusals);

  const exits = isrExits(model, server, refusalSpan.first, refusalSpan.last);
  if (exits.length > 0) return describeWithIsrExits(model, refusals, exits);

  if (isAdvertised(model, server) && !hasAcceptedOthers) return describeAtAdvertisedAddress(model, refusals);
  return {
    ...defaultDiagnosis(model, refusals),
    seen: [acceptedSentence(refusals), joinSentences(...comparedConnections(model, connections))],
  };
}

/**
 * The default cause and advice. Through `explainedBy`, the refusals become a symptom of any other finding that lists the same connections
 * among its `subjects`, such as a finding about a wrong advertised address.
 */
function defaultDiagnosis(model: Model, refusals: Refusals): Partial<Finding> {
  const { connections, isListening } = refusals;
  if (isListening) return { action: firewallAdvice(refusals), explainedBy: connections };
  return {
    probableCause: message`nothing listens on that address and port`,
    action: unlistedAddressAdvice(model, connections[0]) ?? notListeningAdvice(model, connections[0]),
    explainedBy: connections,
  };
}

function acceptedSentence({ hasAcceptedOthers }: Refusals): Message | null {
  return hasAcceptedOthers ? message`the server accepted other connections in that time` : null;
}

function describeAtUnneededAddress(model: Model, refusals: Refusals): Partial<Finding> {
  return {
    ...defaultDiagnosis(model, refusals),
    seen: [acceptedSentence(refusals), message`other brokers serve ${refusals.words.briefHosts}`],
    harm: null,
    doubt: doubtWithoutMetadata(model, refusals.connections[0].server),
  };
}

/** `exits` are the partition states that show the broker leaving an ISR. */
function describeWithIsrExits(model: Model, refusals: Refusals, exits: readonly ReplicationState[]): Partial<Finding> {
  const { connections, words, isListening } = refusals;
  const periodsBelowMinIsr = [...underMinIsrPeriods(model)].filter(({ state }) => exits.includes(state));
  const advice = isListening
    ? firewallAdvice(refusals)
    : withStartOrder(model, [connections[0].broker], message`start ${words.briefServer} if it is still down`);
  return {
    seen: [message`the broker also left the ISR`],
    probableCause: !isListening && message`the broker was down`,
    action: withMinIsrAdvice(model, advice, periodsBelowMinIsr),
    subjects: exits,
  };
}

function describeAtAdvertisedAddress(model: Model, refusals: Refusals): Partial<Finding> {
  const { connections, words, isListening } = refusals;
  const [{ server, broker }] = connections;
  const advertisement = message`${say.broker(broker)} advertises the address (advertised.listeners)`;
  const comparison = joinSentences(...comparedConnections(model, connections));
  const defaults: Partial<Finding> = {
    ...defaultDiagnosis(model, refusals),
    seen: [advertisement, comparison],
    showValuesOf: decidingConfigs.addressUnreachable,
  };

  const hasAddressEverWorked = successesAt(model, server).lastServed !== null;
  if (hasAddressEverWorked) return defaults;

  if (mayBeDown(model, connections[0])) {
    return {
      ...defaults,
      probableCause: !isListening && message`the broker is down, or does not listen on the address that it advertises`,
    };
  }

  // Nothing shows that the advertised address leads to the broker, so the title must not say that the broker refused.
  const refuser = server.isLoopback ? message`the client's own host` : message`host ${say.host(server.host)}`;
  return {
    ...defaults,
    title: message`${words.connections} from ${words.briefHosts} to the advertised address of ${words.server} ${say.be(connections.length, 'past')} refused`,
    seen: [message`${advertisement}, and ${refuser} refused the connections`, comparison],
    action: isListening
      ? firewallAdvice(refusals)
      : message`make ${say.server(server)} lead to the broker, for example by publishing that port. Or, if nothing else uses that address, correct it in advertised.listeners and restart ${say.broker(broker)}`,
  };
}

/**
 * Whether a broker may have stopped before the capture began: it responds nowhere, while others respond at their advertised addresses.
 * Metadata lists a broker that has died until it is fenced, and clients remember it for longer.
 */
function mayBeDown(model: Model, { broker, server }: CapturedConnection): boolean {
  const isSilent = broker.servers.every((each) => model.servers.of(each).lastResponse === null);
  return isSilent && hasRespondingBrokers(model, server);
}

function notListeningAdvice(model: Model, { server, broker }: CapturedConnection): Message {
  const source = isAdvertised(model, server) ? 'its advertised.listeners' : "the client's bootstrap.servers";
  const advice = message`start ${broker.nodeId === null ? 'the broker' : say.broker(broker)} if it is down. If it runs, compare its listeners with ${say.server(server)} in ${source}`;
  return withStartOrder(model, [broker], advice);
}

function firewallAdvice({ words, connections }: Refusals): Message {
  return message`look for a firewall rule or load balancer that rejects new connections from ${words.briefHosts} to ${say.server(connections[0].server)}`;
}
