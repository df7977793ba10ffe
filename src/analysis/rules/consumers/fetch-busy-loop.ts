import { groupByFields, maxOf, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { FETCH } from '../../../protocol/schema/api-keys.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { clusterIdOf } from '../../entities/brokers/brokers.ts';
import { aboutServers, type Finding, findingFromRequests, type PartialFinding, type Rule } from '../../findings/rule.ts';
import type { FetchRound } from '../../model/consumers/fetch-round.ts';
import { allowsWait, BUSY_LOOP_MILLIS, type Fetcher } from '../../model/consumers/fetcher.ts';
import type { Model } from '../../model/model.ts';
import type { OccurrenceCount } from '../../model/statistics/occurrences.ts';
import * as say from '../../names/say.ts';
import { clientSetting } from '../../wording/client-settings.ts';

/** A busy loop gets at least this many immediate, empty responses within one time window. */
const MIN_EMPTY_RESPONSES = 100;
/** A correctly configured client may spin for up to this long while it looks for a new leader. */
const LEADER_SEARCH_MILLIS = 5000;

/**
 * Why the responses came at once:
 * - `settings`: the requests don't let the broker wait.
 * - `server`: the broker should have waited, and did not.
 * - `unseen-session`: the fetch session began before the capture, so it may or may not have partitions.
 * - `other`: such as requests without a partition.
 */
type Reason = 'settings' | 'server' | 'unseen-session' | 'other';

/** The empty responses of one connection, and the settings of its latest Fetch. */
type Loop = OccurrenceCount & FetchRound & Pick<Fetcher, 'isLibrdkafka'> & { readonly reason: Reason };

export const fetchBusyLoop: Rule = {
  code: 'fetch-busy-loop',
  docs: {
    title: 'Fetch busy loop',
    what: 'A consumer sends Fetch requests without a pause and gets empty responses at once. This costs broker CPU and network bandwidth.',
    causes: [
      "The consumer's settings do not let the broker wait for records.",
      'The server is another implementation of Kafka, or a proxy, that does not wait as the requests ask.',
      'The requests have no partition, or the consumer ignores the preferred read replica in the responses.',
    ],
    routineWhen: 'Never, though one such consumer does little harm. A long poll returns records just as quickly.',
    action:
      'Set fetch.min.bytes to at least 1. Set fetch.max.wait.ms (fetch.wait.max.ms in librdkafka) to 100 or more. ' +
      'If the server ignores these settings, upgrade it or report the fault to its vendor.',
  },
  *find(model) {
    const loops = model.fetchers.all().flatMap((fetcher) => loopOf(fetcher) ?? []);
    const keyOf = (loop: Loop) => [clusterIdOf(model, loop.request.server), loop.minBytes, loop.maxWaitMs, loop.isLibrdkafka, loop.reason];

    for (const similarLoops of groupByFields(loops, keyOf)) {
      const isLasting = maxOf(similarLoops, ({ first, last }) => elapsed(first, last)) >= LEADER_SEARCH_MILLIS;
      if (isLasting || similarLoops[0].reason === 'settings') yield findingOf(model, similarLoops);
    }
  },
};

function loopOf(fetcher: Fetcher): Loop | null {
  const { busyLoopResponses, emptyResponsesInLoops, rounds: fetchCount, latestRound, isLibrdkafka } = fetcher;
  if (!busyLoopResponses || busyLoopResponses.mostInWindow < MIN_EMPTY_RESPONSES) return null;

  const isMostlyEmpty = busyLoopResponses.count >= fetchCount / 2;
  if (!isMostlyEmpty) return null;

  const reason = reasonOf(fetcher, busyLoopResponses.count);
  return { ...busyLoopResponses, count: emptyResponsesInLoops, ...latestRound, isLibrdkafka, reason };
}

function reasonOf({ latestRound, earlyResponses, hasUnlistedPartitions }: Fetcher, responseCount: number): Reason {
  if (!allowsWait(latestRound)) return 'settings';

  // Each early response is proof. They may be few, since a session's partitions are unknown after the first Fetch that the capture missed.
  if (earlyResponses >= Math.min(MIN_EMPTY_RESPONSES, responseCount / 2)) return 'server';
  return hasUnlistedPartitions ? 'unseen-session' : 'other';
}

function findingOf(model: Model, loops: NonEmpty<Loop>): Finding {
  const [loop] = loops;
  const requests = loops.map(({ request }) => request);
  const clients = requests.map(({ client }) => client);
  const count = sumOf(loops, (each) => each.count);
  const { first, last } = spanOf(loops);

  const title = message`${say.clientOrCount(clients)} sent ${say.pluralize(count, 'Fetch request')} in a busy loop`;
  const seen = message`${say.clients(clients)} fetched in a busy loop and got ${say.pluralize(count, 'empty response')} in ${say.duration(elapsed(first, last))}`;
  const who = say.clientsInBrief(clients);
  const findingWith = (words: Pick<PartialFinding, 'title' | 'text' | 'action' | 'about'>) =>
    findingFromRequests(requests, { ...words, count, first, last, evidence: { view: 'lines', apis: [FETCH], clients } });

  switch (loop.reason) {
    case 'settings':
      return findingWith({
        title,
        text: [seen, message`the broker does not wait for records because ${faultySetting(loop)}`],
        action: message`in ${who}, set ${say.list(settingChanges(model, loop, clients))}`,
      });
    case 'server': {
      const about = aboutServers(
        model,
        unique(requests, ({ server }) => server),
      );
      return findingWith({
        title: message`${say.brokers(about.brokers)} answered Fetch requests without waiting for records`,
        about,
        text: [
          seen,
          message`the responses came early and had no error, although the requests allowed a wait of ${say.duration(loop.maxWaitMs)}`,
        ],
        action: message`upgrade the server or the proxy in front of it, or report this to its vendor. The settings of ${who} are right`,
      });
    }
    case 'unseen-session':
      return findingWith({
        title,
        text: [seen, message`the settings allow a wait, but the fetch session began before the capture, so its partitions are unknown`],
        action: message`capture while ${who} reconnects, to see whether the fault is in the client or in the server`,
      });
    case 'other':
      return findingWith({
        title,
        text: [seen],
        action: message`check which partitions the requests of ${who} name, and whether the responses have a preferred read replica`,
      });
  }
}

/** The setting that keeps the broker from waiting for records. */
function faultySetting({ minBytes, maxWaitMs, isLibrdkafka }: Loop): Message {
  return minBytes <= 0 ? message`fetch.min.bytes is ${minBytes}` : message`${literal(waitKeyOf(isLibrdkafka))} is ${maxWaitMs}`;
}

function settingChanges(model: Model, { minBytes, maxWaitMs }: Loop, clients: readonly Client[]): Message[] {
  const changes: Message[] = [];
  if (minBytes <= 0) changes.push(message`${clientSetting(model, clients, 'fetch.min.bytes')} to at least 1`);
  if (maxWaitMs < BUSY_LOOP_MILLIS) changes.push(message`${clientSetting(model, clients, 'fetch.max.wait.ms')} to 100 ms or more`);
  return changes;
}

function waitKeyOf(isLibrdkafka: boolean | null): string {
  if (isLibrdkafka === null) return 'fetch.max.wait.ms (fetch.wait.max.ms in librdkafka)';
  return isLibrdkafka ? 'fetch.wait.max.ms' : 'fetch.max.wait.ms';
}
