import { groupBy, sumOf } from '../../../base/collections.ts';
import { FETCH } from '../../../protocol/schema/api-keys.ts';
import { decidingConfigs } from '../../../protocol/schema/deciding-configs.ts';
import { spanOf } from '../../../request/instants.ts';
import { type Message, message } from '../../../wording/message.ts';
import { fetchersByBroker } from '../../entities/positions.ts';
import { findingFrom, type Rule } from '../../findings/rule.ts';
import { FETCH_SESSION_ID_NOT_FOUND, type Fetcher, INVALID_FETCH_SESSION_EPOCH } from '../../model/fetchers.ts';
import * as say from '../../wording/say.ts';

/** A connection loses a session or two when a broker restarts or its consumer pauses. */
const MIN_LOSSES = 3;
/** A client that opens this many sessions and never reuses one is leaking them. */
const MIN_LEAKED = 10;

/** The members of a fetcher that count its lost sessions, with the error behind each. */
const errorsByKind = [
  ['sessionsEvicted', FETCH_SESSION_ID_NOT_FOUND],
  ['wrongEpochs', INVALID_FETCH_SESSION_EPOCH],
] as const;

export const fetchSessionsLost: Rule = {
  code: 'fetch-sessions-lost',
  docs: {
    title: 'Fetch sessions lost',
    what: 'Clients keep losing their fetch sessions (KIP-227). Each loss costs a full Fetch, but no records are lost.',
    causes: [
      "The broker's session cache is full, because it has too many clients or one that opens a session with each Fetch.",
      'With INVALID_FETCH_SESSION_EPOCH, Fetch requests were repeated or arrived out of order.',
    ],
    routineWhen: 'A session is lost once, after a broker restart or a long pause of the consumer.',
    action:
      'If a client opens a new session with each Fetch, upgrade that client. ' +
      'Otherwise raise max.incremental.fetch.session.cache.slots, and restart the brokers one at a time.',
  },
  *find(model) {
    for (const [broker, fetchers] of fetchersByBroker(model)) {
      for (const [kind, errorCode] of errorsByKind) {
        const losses = fetchers.flatMap(({ [kind]: lost, latest: { request } }) =>
          lost && lost.mostInWindow >= MIN_LOSSES ? { ...lost, request } : [],
        );
        const [first] = losses;
        if (first === undefined) continue;
        const isEviction = kind === 'sessionsEvicted';
        const leaking = isEviction ? leakingAmong(fetchers) : [];
        const requests = losses.map(({ request }) => request);
        const clients = requests.map(({ client }) => client);
        const servers = requests.map(({ server }) => server);
        const count = sumOf(losses, (each) => each.count);
        yield findingFrom(requests, {
          title: message`${say.clientOrCount(clients)} lost ${say.pluralize(count, 'fetch session')} at ${say.broker(broker)}`,
          text: [
            message`${say.clients(clients)} got ${say.error(errorCode)} ${say.times(count)} from ${say.listener(model, first.request.server)}, and lost a fetch session each time`,
            !isEviction && message`the requests did not have the session epoch that the broker expected`,
          ],
          probableCause: isEviction && evictionCause(leaking),
          action: isEviction
            ? evictionAdvice(leaking)
            : message`look for Fetch timeouts in the log of ${say.clientsInBrief(clients)}, and upgrade its library if there are none`,
          about: { brokers: [broker], servers, clients: [...clients, ...leaking.map(clientOf)], errors: [errorCode] },
          showValuesOf: isEviction ? decidingConfigs.fetchSessionEvicted : [],
          count,
          ...spanOf(losses),
          evidence: { view: 'lines', apis: [FETCH], errors: [errorCode] },
        });
      }
    }
  },
};

const clientOf = ({ latest }: Fetcher) => latest.request.client;
const countOpened = (fetchers: readonly Fetcher[]) => sumOf(fetchers, ({ sessionsAdded }) => sessionsAdded);

/** The connections of clients that leak sessions. A session is evicted only when a new one is created (`FetchSessionCacheShard.tryEvict`). */
function leakingAmong(fetchers: readonly Fetcher[]): Fetcher[] {
  const isLeaking = (own: readonly Fetcher[]) => countOpened(own) >= MIN_LEAKED && !own.some(({ reusesSessions }) => reusesSessions);
  return [...groupBy(fetchers, clientOf).values()].filter(isLeaking).flat();
}

function evictionCause(leaking: readonly Fetcher[]): Message {
  return leaking.length === 0
    ? message`the broker's session cache is full`
    : message`the sessions were evicted by ${say.clients(leaking.map(clientOf))}, which opened ${say.pluralize(countOpened(leaking), 'session')} and never used one again`;
}

function evictionAdvice(leaking: readonly Fetcher[]): Message {
  return leaking.length === 0
    ? message`raise max.incremental.fetch.session.cache.slots above the number of consumers and followers, and restart the brokers one at a time`
    : message`upgrade the library of ${say.clientsInBrief(leaking.map(clientOf))}, so that it reuses its fetch session`;
}
