import { interned } from '../../../base/collections.ts';
import { type Message, message } from '../../../contract/message.ts';
import { elapsed, type Span, spanOf } from '../../../origin/instants.ts';
import type { Origin } from '../../../origin/origin.ts';
import { brokerAt } from '../../entities/brokers.ts';
import type { Sentences } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Unanswered } from '../../model/connections.ts';
import type { Event } from './events.ts';
import type { PageFacts } from './page-facts.ts';
import type { Subjects } from './subjects.ts';

/** A request that has waited this much longer than it allowed is overdue. */
const OVERDUE_MILLIS = 5000;

const allowedMillis = ({ allowedWait }: Unanswered) => (Number.isFinite(allowedWait.allowedMillis) ? allowedWait.allowedMillis : 0);

/** Cached, because every page of a report needs this list, and a capture can end with very many requests in flight. */
const overdueByFacts = new WeakMap<PageFacts, readonly Unanswered[]>();

function allOverdue(facts: PageFacts): readonly Unanswered[] {
  const { cluster, end } = facts;
  const isOverdue = (each: Unanswered) =>
    each.reason === 'capture-ended' && elapsed(each.origin.first, end) >= allowedMillis(each) + OVERDUE_MILLIS;
  return interned(overdueByFacts, facts, () => cluster.connections.unanswered.all().filter(isOverdue));
}

/** Requests that were still waiting at the end, and those whose response came out of order. */
export function overdueRequests(facts: PageFacts, subjects: Subjects): Event[] {
  const { cluster, end } = facts;
  const own = new Set<unknown>([...subjects.clients, ...subjects.brokers.flatMap(({ servers }) => servers)]);
  const isAbout = ({ origin: { client, server, first } }: { readonly origin: Origin }) =>
    (own.has(client) || own.has(server)) && facts.scope.overlaps(first);
  const overdue = allOverdue(facts).filter(isAbout);
  const [ahead] = overdue.flatMap(({ behind }) => (behind && allowedMillis(behind) > 0 ? behind : []));
  return [
    ...requestEvents(cluster, overdue, (requests, { first }) => [
      message`${requests} still had no response at the end, after up to ${say.duration(elapsed(first, end))}`,
      ahead &&
        message`an earlier ${say.api(ahead.origin.apiKey)} on the same connection allowed the broker to wait ${say.duration(allowedMillis(ahead))}`,
    ]),
    ...requestEvents(cluster, cluster.connections.overtaken.all().filter(isAbout), (requests) => [
      message`${requests} got a response only after a later request on the same connection`,
    ]),
  ];
}

/** One event for all these requests; none if there are none. */
function requestEvents(
  cluster: Cluster,
  all: readonly { readonly origin: Origin }[],
  text: (requests: Message, span: Span) => Sentences,
): Event[] {
  if (all.length === 0) return [];
  const span = spanOf(all.map(({ origin }) => origin.first));
  const brokers = say.brokers(all.map(({ origin }) => brokerAt(cluster, origin.server)));
  const apis = say.listed(all.map(({ origin }) => say.api(origin.apiKey)));
  return [{ ...span, weight: all.length, text: () => text(message`${say.counted(all.length, 'request')} to ${brokers} (${apis})`, span) }];
}
