import { literal, message } from '../../../../wording/message.ts';
import { brokerAt } from '../../../entities/brokers/brokers.ts';
import { withServerAndHost } from '../../../entities/connections/connections.ts';
import * as say from '../../../names/say.ts';
import { indexedLookup } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { lookupKeysOf, type Subjects } from '../../shared/subjects.ts';
import type { PageEvent } from '../events.ts';

/** The TLS alerts in the time window, by client host or broker. */
const alertsAbout = indexedLookup(
  ({ model, scope }) =>
    [...model.connections.tls.values()].flatMap(({ facts, connections, last }) => {
      const { alert, first, host, server } = withServerAndHost(model, facts);
      return alert && scope.overlapsWindow(first, last) ? { alert, first, last, host, server, connections } : [];
    }),
  ({ host, server }, { model }) => [host, brokerAt(model, server)],
);

export function tlsAlerts(facts: ScopeFacts, subjects: Subjects): PageEvent[] {
  const { model } = facts;
  return alertsAbout(facts, lookupKeysOf(subjects)).map(({ alert, first, last, server, connections }) => {
    const where = message`${say.pluralize(connections, 'TLS connection')} to ${say.listener(model, server)}`;
    return { first, last, weight: connections, text: () => [message`on ${where}, the ${alert.from} ${literal(alert.words)}`] };
  });
}
