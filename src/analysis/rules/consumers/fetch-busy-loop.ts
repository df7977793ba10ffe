import { groupByFields, maxOf, type NonEmpty, sumOf } from '../../../base/collections.ts';
import { FETCH } from '../../../protocol/schema/api-keys.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { clusterIdOf } from '../../entities/brokers/brokers.ts';
import { type Finding, findingFromRequests, type Rule } from '../../findings/rule.ts';
import type { FetchRound } from '../../model/consumers/fetch-round.ts';
import { BUSY_LOOP_MILLIS, type Fetcher } from '../../model/consumers/fetcher.ts';
import type { Model } from '../../model/model.ts';
import type { OccurrenceCount } from '../../model/statistics/occurrences.ts';
import * as say from '../../names/say.ts';
import { clientSetting } from '../../wording/client-settings.ts';

/** A busy loop gets at least this many immediate, empty responses within one time window. */
const MIN_EMPTY_RESPONSES = 100;
/** A correctly configured client may spin for up to this long while it looks for a new leader. */
const LEADER_SEARCH_MILLIS = 5000;

/** The empty responses of one connection, and the settings of its latest Fetch. */
type Loop = OccurrenceCount & FetchRound & Pick<Fetcher, 'isLibrdkafka'>;

export const fetchBusyLoop: Rule = {
  code: 'fetch-busy-loop',
  docs: {
    title: 'Fetch busy loop',
    what: 'A consumer sends Fetch requests without a pause and gets empty responses at once. This costs broker CPU and network bandwidth.',
    routineWhen: 'Never, though one such consumer does little harm. A long poll returns records just as quickly.',
    action: 'Set fetch.min.bytes to at least 1. Set fetch.max.wait.ms (fetch.wait.max.ms in librdkafka) to 100 or more.',
  },
  *find(model) {
    const loops = model.fetchers.all().flatMap((fetcher) => loopOf(fetcher) ?? []);
    const keyOf = (loop: Loop) => [clusterIdOf(model, loop.request.server), loop.minBytes, loop.maxWaitMs, loop.isLibrdkafka];

    for (const similarLoops of groupByFields(loops, keyOf)) {
      const isLasting = maxOf(similarLoops, ({ first, last }) => elapsed(first, last)) >= LEADER_SEARCH_MILLIS;
      if (isLasting || faultySetting(similarLoops[0]) !== null) yield findingOf(model, similarLoops);
    }
  },
};

function loopOf({ busyLoopResponses, emptyResponsesInLoops, rounds: fetchCount, latestRound, isLibrdkafka }: Fetcher): Loop | null {
  if (!busyLoopResponses || busyLoopResponses.mostInWindow < MIN_EMPTY_RESPONSES) return null;

  const isMostlyEmpty = busyLoopResponses.count >= fetchCount / 2;
  return isMostlyEmpty ? { ...busyLoopResponses, count: emptyResponsesInLoops, ...latestRound, isLibrdkafka } : null;
}

/** The setting that keeps the broker from waiting for records, if there is one. */
function faultySetting({ minBytes, maxWaitMs, isLibrdkafka }: Loop): Message | null {
  if (minBytes <= 0) return message`fetch.min.bytes is ${minBytes}`;
  return maxWaitMs < BUSY_LOOP_MILLIS ? message`${literal(waitKeyOf(isLibrdkafka))} is ${maxWaitMs}` : null;
}

function findingOf(model: Model, loops: NonEmpty<Loop>): Finding {
  const requests = loops.map(({ request }) => request);
  const clients = requests.map(({ client }) => client);
  const count = sumOf(loops, (loop) => loop.count);
  const { first, last } = spanOf(loops);
  const setting = faultySetting(loops[0]);

  return findingFromRequests(requests, {
    title: message`${say.clientOrCount(clients)} sent ${say.pluralize(count, 'Fetch request')} in a busy loop`,
    text: [
      message`${say.clients(clients)} fetched in a busy loop and got ${say.pluralize(count, 'empty response')} in ${say.duration(elapsed(first, last))}`,
      setting && message`the broker does not wait for records because ${setting}`,
    ],
    action: adviceFor(model, loops[0], clients),
    count,
    first,
    last,
    evidence: { view: 'lines', apis: [FETCH], clients },
  });
}

function adviceFor(model: Model, { minBytes, maxWaitMs }: Loop, clients: readonly Client[]): Message {
  const changes: Message[] = [];
  if (minBytes <= 0) changes.push(message`${clientSetting(model, clients, 'fetch.min.bytes')} to at least 1`);
  if (maxWaitMs < BUSY_LOOP_MILLIS) changes.push(message`${clientSetting(model, clients, 'fetch.max.wait.ms')} to 100 ms or more`);

  const who = say.clientsInBrief(clients);
  if (changes.length > 0) return message`in ${who}, set ${say.list(changes)}`;
  return message`check which partitions the requests of ${who} name, since its settings would let the broker wait`;
}

function waitKeyOf(isLibrdkafka: boolean | null): string {
  if (isLibrdkafka === null) return 'fetch.max.wait.ms (fetch.wait.max.ms in librdkafka)';
  return isLibrdkafka ? 'fetch.wait.max.ms' : 'fetch.max.wait.ms';
}
