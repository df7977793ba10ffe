import { grouped, maxOf, sumOf } from '../../../printed/grouped.ts';
import { message, plain } from '../../../printed/message.ts';
import { type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { byClient, lines } from '../../findings/see.ts';
import { elapsed, spanOf } from '../../instants.ts';
import { BUSY_LOOP_MILLIS } from '../../model/fetchers.ts';

const MIN_SPINS = 100;
/** A client with sound settings may spin for a moment while it looks for a new leader. */
const MOMENT_MILLIS = 5000;

export const fetchBusyLoop: Rule = {
  code: 'fetch-busy-loop',
  docs: {
    what: 'A consumer sends Fetch requests without a pause and gets empty responses at once. This costs broker CPU and network bandwidth.',
    routineWhen: 'Never, though one such consumer does little harm. A long poll returns records just as quickly.',
    action: 'Set fetch.min.bytes to at least 1. Set fetch.max.wait.ms (fetch.wait.max.ms in librdkafka) to 100 or more.',
  },
  *find({ fetchers }) {
    const loops = fetchers
      .all()
      .flatMap(({ spins, rounds, latest, isLibrdkafka }) =>
        spins && spins.count >= Math.max(MIN_SPINS, rounds / 2) ? { ...spins, ...latest, waitKey: waitKeyOf(isLibrdkafka) } : [],
      );
    for (const same of grouped(loops, ({ minBytes, maxWaitMs, waitKey }) => [minBytes, maxWaitMs, waitKey])) {
      const [{ origin, minBytes, maxWaitMs, waitKey }] = same;
      const count = sumOf(same, (loop) => loop.count);
      const { first, last } = spanOf(same);
      const who = say.listed(same.map((loop) => say.sender(loop.origin)));
      const setting =
        minBytes <= 0
          ? message`fetch.min.bytes is ${minBytes}`
          : maxWaitMs < BUSY_LOOP_MILLIS && message`${plain(waitKey)} is ${maxWaitMs}`;
      if (!setting && maxOf(same, (loop) => elapsed(loop.first, loop.last)) < MOMENT_MILLIS) continue;
      yield {
        message: say.joined(
          ', because ',
          message`${who} fetched in a busy loop: ${say.counted(count, 'empty response')} in ${say.duration(elapsed(first, last))}`,
          setting,
        ),
        count,
        first,
        last,
        ...sentBy(origin),
        see: lines('Fetch', byClient(same.map((loop) => loop.origin.client.id))),
      };
    }
  },
};

function waitKeyOf(isLibrdkafka: boolean | null): string {
  if (isLibrdkafka === null) return 'fetch.max.wait.ms (fetch.wait.max.ms in librdkafka)';
  return isLibrdkafka ? 'fetch.wait.max.ms' : 'fetch.max.wait.ms';
}
