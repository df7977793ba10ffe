import { grouped, sumOf } from '../../../printed/grouped.ts';
import { type Message, message, plain } from '../../../printed/message.ts';
import { type Finding, type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { lines } from '../../findings/see.ts';
import { spanOf } from '../../instants.ts';
import type { Fetcher } from '../../model/fetchers.ts';

/** A connection loses a session or two when a broker restarts or its consumer pauses. */
const MIN_LOSSES = 3;
const MIN_LEAKED = 10;

export const fetchSessionsLost: Rule = {
  code: 'fetch-sessions-lost',
  docs: {
    what:
      'Clients keep losing their fetch sessions (KIP-227). Usually the broker evicts them because its session cache is full. ' +
      'Each loss costs a full Fetch, but no records are lost.',
    routineWhen: 'A session is lost once, after a broker restart or a long pause of the consumer.',
    action:
      'If a client opens a new session with each Fetch, upgrade that client. ' +
      'Otherwise raise max.incremental.fetch.session.cache.slots on the broker.',
  },
  *find({ fetchers, brokers }) {
    for (const atBroker of grouped(fetchers.all(), ({ latest }) => brokers.of(latest.origin.server).id)) {
      yield* lost(
        atBroker,
        'sessionsEvicted',
        'FETCH_SESSION_ID_NOT_FOUND',
        leak(atBroker) ?? message`most likely the broker's session cache is full`,
      );
      yield* lost(atBroker, 'wrongEpochs', 'INVALID_FETCH_SESSION_EPOCH', message`requests were repeated or out of order`);
    }
  },
};

function* lost(fetchers: readonly Fetcher[], kind: 'sessionsEvicted' | 'wrongEpochs', error: string, why: Message): Generator<Finding> {
  const losses = fetchers.flatMap(({ [kind]: tally, latest: { origin } }) =>
    tally && tally.count >= MIN_LOSSES ? { ...tally, origin } : [],
  );
  if (losses[0] === undefined) return;
  const { origin } = losses[0];
  const count = sumOf(losses, (each) => each.count);
  const who = say.listed(losses.map((each) => say.sender(each.origin)));
  yield {
    message: message`${who} lost ${say.counted(count, 'fetch session')} at ${say.server(origin.server)} (${plain(error)}): ${why}`,
    count,
    ...spanOf(losses),
    ...sentBy(origin),
    see: lines('Fetch', ['--error', error]),
  };
}

/** Only a new session evicts another (`FetchSessionCacheShard.tryEvict`). */
function leak(fetchers: readonly Fetcher[]): Message | null {
  const added = (some: readonly Fetcher[]) => sumOf(some, ({ sessionsAdded }) => sessionsAdded);
  const byClient = grouped(fetchers, ({ latest }) => latest.origin.client.serial);
  const leaking = byClient.filter((own) => added(own) >= MIN_LEAKED && !own.some(({ reusesSessions }) => reusesSessions));
  if (leaking.length === 0) return null;
  const who = say.listed(leaking.map(([{ latest }]) => say.sender(latest.origin)));
  return message`most likely evicted by ${who}, which opened ${added(leaking.flat())} sessions and never used one again`;
}
