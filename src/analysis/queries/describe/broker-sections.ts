import { unique } from '../../../base/collections.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import type { Section } from '../../../wording/description.ts';
import { literal, type Message, message, messageText } from '../../../wording/message.ts';
import { type Broker, brokerWithId, clusterIdOf } from '../../entities/brokers.ts';
import { outOfSyncPeriods } from '../../inference/brokers/isr.ts';
import { brokerOf, newAddressOf, outages } from '../../inference/brokers/outages.ts';
import * as say from '../../wording/say.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { name, table } from '../shared/table.ts';
import { offerSentences } from './connection-section.ts';
import { type Event, eventSection } from './events.ts';

/** Its rack, and whether its cluster still lists it. */
export function brokerIntroduction(facts: ScopeFacts, broker: Broker): Message {
  const { rack, isListed } = facts.brokers.row(broker);
  const { latest, own } = facts.brokers.listingsOf(broker);
  return say.joined(
    ', ',
    rack !== null && message`rack ${name('text', rack)}`,
    isListed === false && message`not in the latest list of brokers (${facts.when(latest)})`,
    own &&
      facts.brokers.members.length > 1 &&
      message`${isListed ? 'listed in the latest Metadata response,' : 'last listed'} at ${facts.when(own)}`,
  );
}

/** When a broker was stopped or unresponsive, and when its replicas were out of sync. */
export function availabilitySection(facts: ScopeFacts, broker: Broker): Section {
  const { model, scope } = facts;
  const unavailable = message`the ${broker.role} became unavailable`;
  const events = outages(model)
    .filter((outage) => brokerOf(model, outage) === broker && scope.overlaps(outage.first, outage.back))
    .map((outage): Event => {
      const { first, back } = outage;
      const moved = newAddressOf(model, outage)?.server;
      const text = back
        ? message`${unavailable}, and was seen back ${say.duration(elapsed(first, back))} later`
        : message`${unavailable}, and was not seen to come back`;
      return {
        first,
        last: back ?? first,
        weight: 1,
        text: () => [text, moved !== undefined && message`it came back at another address, ${say.server(moved)}`],
      };
    });
  const periods = outOfSyncPeriods(model).filter((each) => each.broker === broker && scope.overlaps(each.state.since, each.back));
  if (periods.length > 0) {
    const partitions = say.pluralize(unique(periods, ({ partition }) => partition).length, 'partition');
    const open = periods.filter(({ back }) => back === null || !facts.hasHappened(back)).length;
    const outcome = isrReturnSentence(open, periods.length);
    const span = spanOf(periods.map(({ state, lastSeen, back }) => ({ first: state.since, last: back ?? lastSeen })));
    events.push({ ...span, weight: 2, text: () => [message`it was out of the ISR of ${partitions}`, outcome] });
  }
  return events.length === 0 ? { title: 'Availability' } : eventSection(facts, 'Availability', events);
}

function isrReturnSentence(openPeriods: number, allPeriods: number): Message {
  if (openPeriods === 0) return literal('it was back in all of them afterwards');
  if (openPeriods < allPeriods) return message`it was not seen to return to ${say.number(openPeriods)} of them`;
  return message`it was not seen to return to ${openPeriods === 1 ? 'it' : 'any of them'}`;
}

/** The addresses that were advertised for a broker, beside those at which clients reached it. */
export function listenerSection(facts: ScopeFacts, broker: Broker): Section {
  const { model, details } = facts;
  const all = [...details.nodes.listeners.values()].filter(({ server }) => clusterIdOf(model, server) === broker.clusterId);
  const own = all.filter(({ nodeId, server }) => brokerWithId(model, nodeId, server) === broker);
  const sharing = ({ host, port }: (typeof all)[number]) =>
    all.filter((each) => each.host === host && each.port === port && each.nodeId !== broker.nodeId);
  const reached = broker.servers.filter((server) => facts.connections.some((each) => each.server === server));
  const addressOf = ({ host, port }: (typeof all)[number]) => message`${name('host', host)}:${port}`;
  const advertised = say.list(own.map(addressOf), facts.style.maxRows);
  const used = say.list(reached.map(say.server));
  const isAsAdvertised = own.length > 0 && messageText(advertised) === messageText(used);
  const note = say.joined(
    '; ',
    !isAsAdvertised && (own.length > 0 ? message`advertised as ${advertised}` : literal('no advertised address seen')),
    reached.length > 0 && message`connections went to ${used}${isAsAdvertised ? ', as advertised' : ''}`,
  );
  const shared = own.map((each) => {
    const others = sharing(each).map(({ nodeId, server }) => brokerWithId(model, nodeId, server));
    return others.length > 0 && message`the address ${addressOf(each)} is also advertised for ${say.brokers(others)}`;
  });
  return table(facts, 'Listeners', [], [], { note, facts: [...shared, ...reached.flatMap((server) => offerSentences(facts, server))] });
}
