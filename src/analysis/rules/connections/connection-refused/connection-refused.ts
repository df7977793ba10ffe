import type { NonEmpty } from '../../../../base/collections.ts';
import { elapsed, isKnownBefore, spanOf } from '../../../../request/instants.ts';
import type { Server } from '../../../../request/server.ts';
import { RECOVERY_MILLIS } from '../../../../request/timings.ts';
import { message } from '../../../../wording/message.ts';
import { isExpectedToBeKafka } from '../../../entities/brokers/kafka-servers.ts';
import { serverAt } from '../../../entities/brokers/servers.ts';
import { type CapturedConnection, tcpConnections } from '../../../entities/connections/connections.ts';
import type { Finding, PartialFinding, Rule } from '../../../findings/rule.ts';
import { outageConnections } from '../../../inference/brokers/outages/outage-connections.ts';
import { proxyFailures } from '../../../inference/connections/proxy-failures.ts';
import { type Model, memoized } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { findingOfOldAddress } from '../../../wording/connections/old-address.ts';
import { type ConnectionWords, perServer } from '../../../wording/connections/per-server.ts';
import { closedAtHelloFindings } from './closed-at-hello.ts';
import { successesAt } from './connection-successes.ts';
import { outageCovering } from './covering-outage.ts';
import { describeLastingRefusals } from './lasting-refusals.ts';

export const connectionRefused: Rule = {
  code: 'connection-refused',
  docs: {
    title: 'Connection refused',
    what: 'A host refused connections. A proxy refuses by accepting a connection and closing it without a reply.',
    causes: [
      'The broker is down, or is still starting.',
      'Nothing listens on that port, because the address in bootstrap.servers or advertised.listeners is wrong.',
      'A firewall or a connection limit rejects the connections.',
      'A proxy that routes by the TLS server name (SNI) has no route for the name, or the client sent none.',
    ],
    routineWhen: 'The broker was starting, and other brokers served the clients meanwhile.',
    action: 'Check that the broker is running. Then check its listeners and advertised.listeners, and any proxy in front of it.',
  },
  causedBy: ['broker-stopped', 'advertised-unreachable'],
  find: (model) => [...refusedSynFindings(model), ...closedAtHelloFindings(model)],
};

/** Connections whose SYN was answered with RST. Those in `outageConnections` are left out, since they belong to a broker's stop. */
function refusedSynFindings(model: Model): Finding[] {
  const attemptsOfLocalProxies = new Set(proxyFailures(model).values());
  const refusals = tcpConnections(model)
    .filter(({ outcome }) => outcome === 'refused')
    .filter((each) => isExpectedToBeKafka(model, each.server) || attemptsOfLocalProxies.has(each))
    .filter((each) => !acceptsAtOtherLocalhost(model, each.server) && !outageConnections(model).has(each));

  return perServer(model, refusals, (words, group) => {
    const fields = findingOfRefused(model, words, group);
    // When a broker refuses a proxy, the proxy closes the connections of its own clients. With the proxy's attempts as subjects, this
    // finding is shown as the cause of the finding about those closed connections.
    const proxyAttempts = group.filter((each) => attemptsOfLocalProxies.has(each));
    return { ...fields, subjects: [...(fields.subjects ?? []), ...proxyAttempts] };
  });
}

/** `localhost` has two addresses: a client that is refused at one tries the other. */
function acceptsAtOtherLocalhost(model: Model, { host, port }: Server): boolean {
  if (host !== '::1' && host !== '127.0.0.1') return false;
  // `host` has no brackets, but an IPv6 address needs them in front of a port.
  const otherHost = host === '::1' ? '127.0.0.1' : '[::1]';
  return successesAt(model, serverAt(model, `${otherHost}:${port}`)).lastAccepted !== null;
}

/** Describes connections whose SYNs were answered with RST. */
function findingOfRefused(model: Model, words: ConnectionWords, group: NonEmpty<CapturedConnection>): PartialFinding {
  const [{ server }] = group;
  const title = message`${words.briefServer} refused ${words.connections} from ${words.briefHosts}`;
  const impact = message`${words.clients} could not connect to ${say.server(server)}`;

  const atOldAddress = findingOfOldAddress(model, group, {
    title,
    sentence: message`${say.server(server)} refused ${words.connections} from ${words.clients}`,
  });
  if (atOldAddress !== null) return { ...atOldAddress, explainedBy: group };

  const outage = outageCovering(model, group);
  if (outage !== undefined) return { title, impact, cause: message`the broker was down at the time`, harm: null, explainedBy: [outage] };

  const wereRefusalsTemporary = isKnownBefore(spanOf(group).last, successesAt(model, server).lastAccepted);
  if (wereRefusalsTemporary) {
    const fields = describeTemporaryRefusals(model, words, group);
    return { title, impact, ...fields, followUp: fields.action };
  }

  const lasting = { title, impact, ...describeLastingRefusals(model, words, group) };
  if (lasting.harm === null || !areBriefRetriesOfBrokers(model, group)) return lasting;
  return {
    ...lasting,
    harm: null,
    probableCause: null,
    doubt: message`only hosts of other brokers were refused, and only for seconds, as while a broker starts`,
  };
}

/** A broker retries until the other one is up. A capture on its host doesn't show whether any application was affected. */
function areBriefRetriesOfBrokers(model: Model, group: NonEmpty<CapturedConnection>): boolean {
  const { first, last } = spanOf(group);
  const isFromOtherBroker = ({ host, server }: CapturedConnection) => host !== server.host && hostsOfBrokers(model).has(host);
  return elapsed(first, last) < RECOVERY_MILLIS && group.every(isFromOtherBroker);
}

/** Without loopback addresses, which brokers share with applications. */
const hostsOfBrokers = memoized((model) => {
  const toBrokers = tcpConnections(model).filter(({ server, broker }) => !server.isLoopback && broker.nodeId !== null);
  return new Set(toBrokers.map(({ server }) => server.host));
});

function describeTemporaryRefusals(model: Model, words: ConnectionWords, group: NonEmpty<CapturedConnection>): Partial<Finding> {
  const hadServedBefore = isKnownBefore(successesAt(model, group[0].server).firstServed, spanOf(group).first);
  if (hadServedBefore) {
    return {
      outcome: message`the server accepted earlier and later connections`,
      action: message`read the log of ${words.briefServer} at that time to see whether it restarted, and make sure that clients retry`,
      harm: null,
    };
  }
  return {
    outcome: message`the server accepted later connections`,
    probableCause: message`the broker was starting`,
    action: message`make clients wait until the broker is ready, for example with a health check, or retry for longer`,
    harm: null,
  };
}
