import { groupBy, isNonEmpty, type NonEmpty, sumOf } from '../../../base/collections.ts';
import { FETCH } from '../../../protocol/schema/api-keys.ts';
import { decidingConfigs } from '../../../protocol/schema/deciding-configs.ts';
import { RESTART_BROKERS } from '../../../protocol/schema/error-table.ts';
import { spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { Broker } from '../../entities/brokers/brokers.ts';
import { fetchersByBroker } from '../../entities/consumers/positions.ts';
import { type Finding, findingFromRequests, type PartialFinding, type Rule } from '../../findings/rule.ts';
import { FETCH_SESSION_ID_NOT_FOUND, type Fetcher, INVALID_FETCH_SESSION_EPOCH } from '../../model/consumers/fetcher.ts';
import type { Model } from '../../model/model.ts';
import type { OccurrenceCount } from '../../model/statistics/occurrences.ts';
import * as say from '../../names/say.ts';
import { ROLLING_RESTART } from '../../wording/connections/connection-advice.ts';

/** A connection loses a session or two when a broker restarts or its consumer pauses. */
const MIN_LOSSES = 3;
/** A client that opens this many sessions and never reuses one is leaking them. */
const MIN_LEAKED = 10;

/** How often one connection lost its session. `request` is its latest Fetch. */
type SessionLosses = OccurrenceCount & { readonly request: RequestInfo };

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
      `Otherwise raise max.incremental.fetch.session.cache.slots, and ${RESTART_BROKERS}.`,
  },
  *find(model) {
    for (const [broker, fetchers] of fetchersByBroker(model)) {
      const evictions = frequentLosses(fetchers, ({ sessionsEvicted }) => sessionsEvicted);
      if (isNonEmpty(evictions)) yield findingOfEvictions(model, broker, evictions, leakingAmong(fetchers));

      const epochErrors = frequentLosses(fetchers, ({ wrongEpochs }) => wrongEpochs);
      if (isNonEmpty(epochErrors)) yield findingOfEpochErrors(model, broker, epochErrors);
    }
  },
};

function frequentLosses(fetchers: readonly Fetcher[], lossesOf: (fetcher: Fetcher) => OccurrenceCount | null): SessionLosses[] {
  return fetchers.flatMap((fetcher) => {
    const losses = lossesOf(fetcher);
    if (losses === null || losses.mostInWindow < MIN_LOSSES) return [];
    return [{ ...losses, request: fetcher.latestRound.request }];
  });
}

function findingOfEvictions(model: Model, broker: Broker, losses: NonEmpty<SessionLosses>, leakingFetchers: readonly Fetcher[]): Finding {
  const fields = commonFields(model, broker, losses, FETCH_SESSION_ID_NOT_FOUND);
  return findingFromRequests(requestsOf(losses), {
    ...fields,
    probableCause: evictionCause(leakingFetchers),
    action: evictionAdvice(leakingFetchers),
    about: { ...fields.about, clients: [...fields.about.clients, ...leakingFetchers.map(clientOf)] },
    showValuesOf: decidingConfigs.fetchSessionEvicted,
  });
}

function findingOfEpochErrors(model: Model, broker: Broker, losses: NonEmpty<SessionLosses>): Finding {
  const fields = commonFields(model, broker, losses, INVALID_FETCH_SESSION_EPOCH);
  return findingFromRequests(requestsOf(losses), {
    ...fields,
    text: [...fields.text, message`the requests did not have the session epoch that the broker expected`],
    action: message`look for Fetch timeouts in the log of ${say.clientsInBrief(fields.about.clients)}, and upgrade its library if there are none`,
    showValuesOf: [],
  });
}

function commonFields(model: Model, broker: Broker, losses: NonEmpty<SessionLosses>, errorCode: number) {
  const clients = losses.map(({ request }) => request.client);
  const servers = losses.map(({ request }) => request.server);
  const count = sumOf(losses, (each) => each.count);
  const errors = message`${say.error(errorCode)} ${say.times(count)} from ${say.listener(model, losses[0].request.server)}`;

  return {
    title: message`${say.clientOrCount(clients)} lost ${say.pluralize(count, 'fetch session')} at ${say.broker(broker)}`,
    text: [message`${say.clients(clients)} got ${errors}, and lost a fetch session each time`],
    about: { brokers: [broker], servers, clients, errors: [errorCode] },
    count,
    ...spanOf(losses),
    evidence: { view: 'lines', apis: [FETCH], errors: [errorCode] },
  } satisfies PartialFinding;
}

const requestsOf = (losses: readonly SessionLosses[]) => losses.map(({ request }) => request);
const clientOf = ({ latestRound }: Fetcher) => latestRound.request.client;
const countOpened = (fetchers: readonly Fetcher[]) => sumOf(fetchers, ({ sessionsAdded }) => sessionsAdded);

/** The connections of clients that leak sessions. Only the creation of a session evicts another (`FetchSessionCacheShard.tryEvict`). */
function leakingAmong(fetchers: readonly Fetcher[]): Fetcher[] {
  const isLeaking = (clientFetchers: readonly Fetcher[]) =>
    countOpened(clientFetchers) >= MIN_LEAKED && !clientFetchers.some(({ reusesSessions }) => reusesSessions);
  return [...groupBy(fetchers, clientOf).values()].filter(isLeaking).flat();
}

function evictionCause(leaking: readonly Fetcher[]): Message {
  return leaking.length === 0
    ? message`the broker's session cache is full`
    : message`the sessions were evicted by ${say.clients(leaking.map(clientOf))}, which opened ${say.pluralize(countOpened(leaking), 'session')} and never used one again`;
}

function evictionAdvice(leaking: readonly Fetcher[]): Message {
  return leaking.length === 0
    ? message`raise max.incremental.fetch.session.cache.slots above the number of consumers and followers, and ${ROLLING_RESTART}`
    : message`upgrade the library of ${say.clientsInBrief(leaking.map(clientOf))}, so that it reuses its fetch session`;
}
