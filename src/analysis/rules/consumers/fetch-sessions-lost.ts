import { indexed, type NonEmpty, sumOf } from '../../../base/collections.ts';
import { type Message, message } from '../../../contract/message.ts';
import { FETCH } from '../../../protocol/schema/api-keys.ts';
import type { Broker } from '../../entities/brokers.ts';
import { fetchersByBroker } from '../../entities/positions.ts';
import { type Finding, type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { spanOf } from '../../instants.ts';
import type { Client, Origin } from '../../model/clients.ts';
import type { Cluster } from '../../model/cluster.ts';
import { FETCH_SESSION_ID_NOT_FOUND, type Fetcher, INVALID_FETCH_SESSION_EPOCH, type OccurrenceCount } from '../../model/fetchers.ts';

/** A connection loses a session or two when a broker restarts or its consumer pauses. */
const MIN_LOSSES = 3;
/** A client that opens this many sessions and never reuses one is leaking them. */
const MIN_LEAKED = 10;

/** How often one connection lost its session. */
interface Losses extends OccurrenceCount {
  readonly origin: Origin;
}

interface Cause {
  readonly errorCode: number;
  readonly sentence: Message;
  /** The clients that the sentence blames. */
  readonly clients: readonly Client[];
  readonly configKeys: readonly string[];
}

const wrongEpochCause: Cause = {
  errorCode: INVALID_FETCH_SESSION_EPOCH,
  sentence: message`this error means that Fetch requests were repeated or arrived out of order`,
  clients: [],
  configKeys: [],
};

export const fetchSessionsLost: Rule = {
  code: 'fetch-sessions-lost',
  docs: {
    title: 'Fetch sessions lost',
    what:
      'Clients keep losing their fetch sessions (KIP-227). Usually the broker evicts them because its session cache is full. ' +
      'Each loss costs a full Fetch, but no records are lost.',
    routineWhen: 'A session is lost once, after a broker restart or a long pause of the consumer.',
    action:
      'If a client opens a new session with each Fetch, upgrade that client. ' +
      'Otherwise raise max.incremental.fetch.session.cache.slots on the broker.',
  },
  *find(cluster) {
    for (const [broker, fetchers] of fetchersByBroker(cluster)) {
      const [evicted, ...moreEvicted] = lossesOf(fetchers, 'sessionsEvicted');
      if (evicted) yield describe(cluster, broker, [evicted, ...moreEvicted], evictionCause(fetchers));
      const [refused, ...moreRefused] = lossesOf(fetchers, 'wrongEpochs');
      if (refused) yield describe(cluster, broker, [refused, ...moreRefused], wrongEpochCause);
    }
  },
};

function lossesOf(fetchers: readonly Fetcher[], kind: 'sessionsEvicted' | 'wrongEpochs'): Losses[] {
  return fetchers.flatMap(({ [kind]: occurrences, latest: { origin } }) =>
    occurrences && occurrences.count >= MIN_LOSSES ? { ...occurrences, origin } : [],
  );
}

/**
 * Explains evictions. A session is evicted only when a new one is created (`FetchSessionCacheShard.tryEvict`), so look for clients that
 * leak them.
 */
function evictionCause(fetchers: readonly Fetcher[]): Cause {
  const opened = (some: readonly Fetcher[]) => sumOf(some, ({ sessionsAdded }) => sessionsAdded);
  const leaking = [...indexed(fetchers, ({ latest }) => latest.origin.client)].filter(
    ([, own]) => opened(own) >= MIN_LEAKED && !own.some(({ reusesSessions }) => reusesSessions),
  );
  const clients = leaking.map(([client]) => client);
  const leaked = sumOf(leaking, ([, own]) => opened(own));
  const sentence =
    clients.length === 0
      ? message`the broker's session cache is probably full`
      : message`the sessions were probably evicted by ${say.clients(clients)}, which opened ${say.counted(leaked, 'session')} and never used one again`;
  return { errorCode: FETCH_SESSION_ID_NOT_FOUND, sentence, clients, configKeys: ['max.incremental.fetch.session.cache.slots'] };
}

function describe(cluster: Cluster, broker: Broker, losses: NonEmpty<Losses>, cause: Cause): Finding {
  const [{ origin }] = losses;
  const clients = losses.map((each) => each.origin.client);
  const count = sumOf(losses, (each) => each.count);
  return {
    title: message`${say.clientOrCount(clients)} lost ${say.counted(count, 'fetch session')} at ${say.broker(broker)}`,
    text: [
      message`${say.clients(clients)} got ${say.error(cause.errorCode)} ${say.times(count)} from ${say.listener(cluster, origin.server)}, and lost a fetch session each time`,
      cause.sentence,
    ],
    about: {
      brokers: [broker],
      servers: losses.map((each) => each.origin.server),
      clients: [...clients, ...cause.clients],
      errors: [cause.errorCode],
    },
    showValuesOf: cause.configKeys,
    count,
    ...spanOf(losses),
    ...sentBy(origin),
    evidence: { view: 'lines', apis: [FETCH], errors: [cause.errorCode] },
  };
}
