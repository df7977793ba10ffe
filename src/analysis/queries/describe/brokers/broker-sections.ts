import { unique } from '../../../../base/collections.ts';
import { elapsed, spanOf } from '../../../../request/instants.ts';
import type { Server } from '../../../../request/server.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, type Message, message, messageText } from '../../../../wording/message.ts';
import { type Broker, brokerWithId, clusterIdOf } from '../../../entities/brokers/brokers.ts';
import { brokerOf, type Outage } from '../../../inference/brokers/outages/outage.ts';
import { newAddressOf } from '../../../inference/brokers/outages/outage-ends.ts';
import { outages } from '../../../inference/brokers/outages/outages.ts';
import { outOfSyncPeriods } from '../../../inference/replication/isr.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { name } from '../../shared/tables/cells.ts';
import { missingApisSentence } from '../connections/connection-section.ts';
import { omittedSection, textSection } from '../empty-sections.ts';
import { eventSection, type PageEvent } from '../events.ts';

/** If a list of events is too long, those with the least weight are dropped first. */
const WEIGHTS = { outage: 1, outOfSync: 2 };

/** A broker's rack, and whether its cluster still lists it: `rack r1, listed in the latest Metadata response, at 12:03:10`. */
export function brokerIntroduction(facts: ScopeFacts, broker: Broker): Message {
  const { rack, isListed } = facts.brokers.row(broker);
  const latestMetadataAt = facts.brokers.latestListingOf(broker.clusterId);
  const lastListedAt = facts.brokers.lastListedAt(broker);
  const hasSeveralBrokers = facts.brokers.clusterMembers.length > 1;
  const listing = isListed ? 'listed in the latest Metadata response,' : 'last listed';

  return say.joined(
    ', ',
    rack !== null && message`rack ${name('text', rack)}`,
    isListed === false && message`not in the latest list of brokers (${facts.timeText(latestMetadataAt)})`,
    hasSeveralBrokers && lastListedAt && message`${listing} at ${facts.timeText(lastListedAt)}`,
  );
}

/** When a broker was stopped or unresponsive, and when its replicas were out of sync. */
export function availabilitySection(facts: ScopeFacts, broker: Broker): Section {
  const { model, scope } = facts;
  const events = outages(model)
    .filter((outage) => brokerOf(model, outage) === broker && scope.overlapsWindow(outage.first, outage.recoveredAt))
    .map((outage) => outageEvent(model, broker, outage));

  const isrEvent = outOfSyncEvent(facts, broker);
  if (isrEvent !== null) events.push(isrEvent);
  return events.length === 0 ? omittedSection('Availability') : eventSection(facts, 'Availability', events);
}

function outageEvent(model: Model, broker: Broker, outage: Outage): PageEvent {
  const { first } = outage;
  const newServer = newAddressOf(model, outage)?.server;
  const outcome = outage.recoveredAt
    ? message`was seen back ${say.duration(elapsed(first, outage.recoveredAt))} later`
    : message`was not seen to come back`;

  return {
    first,
    last: outage.recoveredAt ?? first,
    weight: WEIGHTS.outage,
    text: () => [
      message`the ${broker.role} became unavailable, and ${outcome}`,
      newServer && message`it came back at another address, ${say.server(newServer)}`,
    ],
  };
}

/** One event for all periods in which a broker was out of an ISR. */
function outOfSyncEvent(facts: ScopeFacts, broker: Broker): PageEvent | null {
  const { model, scope } = facts;
  const periods = outOfSyncPeriods(model).filter(
    (each) => each.broker === broker && scope.overlapsWindow(each.state.since, each.rejoinedAt),
  );
  if (periods.length === 0) return null;

  const partitions = say.pluralize(unique(periods, ({ partition }) => partition).length, 'partition');
  const openPeriods = periods.filter((period) => period.rejoinedAt === null || !facts.isBeforeWindowEnd(period.rejoinedAt));
  const outcome = isrReturnSentence(openPeriods.length, periods.length);
  const span = spanOf(periods.map((period) => ({ first: period.state.since, last: period.rejoinedAt ?? period.lastSeen })));
  return { ...span, weight: WEIGHTS.outOfSync, text: () => [message`it was out of the ISR of ${partitions}`, outcome] };
}

/** Follows "it was out of the ISR of 3 partitions". A period is open if the broker had not rejoined by the end of the time window. */
function isrReturnSentence(openPeriods: number, allPeriods: number): Message {
  if (openPeriods === 0) return literal('it was back in all of them afterwards');
  if (openPeriods < allPeriods) return message`it was not seen to return to ${say.number(openPeriods)} of them`;
  return message`it was not seen to return to ${openPeriods === 1 ? 'it' : 'any of them'}`;
}

/** The addresses that were advertised for a broker, beside those at which clients reached it. */
export function listenerSection(facts: ScopeFacts, broker: Broker): Section {
  const { model, details } = facts;
  const clusterListeners = [...details.nodes.listeners.values()].filter(({ server }) => clusterIdOf(model, server) === broker.clusterId);
  const ownListeners = clusterListeners.filter(({ nodeId, server }) => brokerWithId(model, nodeId, server) === broker);
  const otherListeners = clusterListeners.filter(({ nodeId }) => nodeId !== broker.nodeId);
  const reachedServers = broker.servers.filter((server) => facts.connections.some((each) => each.server === server));

  const sharedAddressSentences = ownListeners.map((listener) => {
    const atSameAddress = otherListeners.filter(({ host, port }) => host === listener.host && port === listener.port);
    const otherBrokers = atSameAddress.map(({ nodeId, server }) => brokerWithId(model, nodeId, server));
    return otherBrokers.length > 0 && message`the address ${addressOf(listener)} is also advertised for ${say.brokers(otherBrokers)}`;
  });

  const note = addressNote(facts, ownListeners.map(addressOf), reachedServers);
  const missingApisSentences = reachedServers.map((server) => missingApisSentence(facts, server));
  return textSection(facts, 'Listeners', note, [...sharedAddressSentences, ...missingApisSentences]);
}

function addressOf({ host, port }: { readonly host: string; readonly port: number }): Message {
  return message`${name('host', host)}:${port}`;
}

function addressNote({ style }: ScopeFacts, advertisedAddresses: readonly Message[], reachedServers: readonly Server[]): Message {
  const advertisedList = say.list(advertisedAddresses, style.maxRows);
  const advertisement = advertisedAddresses.length > 0 ? message`advertised as ${advertisedList}` : literal('no advertised address seen');
  if (reachedServers.length === 0) return advertisement;

  const reachedList = say.list(reachedServers.map(say.server));
  if (messageText(advertisedList) === messageText(reachedList)) return message`connections went to ${reachedList}, as advertised`;
  return message`${advertisement}; connections went to ${reachedList}`;
}
