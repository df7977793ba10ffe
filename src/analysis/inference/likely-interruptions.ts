import { countWhile, getOrCreate, unique } from '../../base/collections.ts';
import type { PacketTime } from '../../pipeline/capture/packet.ts';
import { elapsed } from '../../request/instants.ts';
import type { Server } from '../../request/server.ts';
import type { Broker } from '../entities/brokers.ts';
import { connectionOf, tcpConnections } from '../entities/connections.ts';
import { type Model, memoized } from '../model/model.ts';
import { instantAt } from '../model/series.ts';
import { SILENCE_MILLIS } from '../model/servers.ts';
import { type EpochInterval, epochSeconds } from './intervals.ts';
import { wouldShowClosing } from './tcp-coverage.ts';

// A pause is a period without any packet: either there was no traffic, or capturing was interrupted. An interruption is likely if
// connections appear or vanish at the pause.

/** The pauses in which connections were probably opened or closed. An interruption leaves no TCP gap if no connection outlasts it. */
export const likelyInterruptions = memoized((model) => {
  const pauses = model.connections.watched.pauses();
  if (pauses.length === 0 || !wouldShowClosing(model)) return [];

  const suspectPauses = new Set([...pausesHidingHandshakes(model), ...pausesHidingCloses(model)]);
  return pauses.filter((pause) => suspectPauses.has(pause));
});

/**
 * The pauses right after which several connections appear without a handshake. One such connection is not enough, since it may have been
 * open and idle since before the capture.
 */
function pausesHidingHandshakes(model: Model): EpochInterval[] {
  const withoutHandshake = tcpConnections(model).filter(({ synCount }) => synCount === 0);
  const startTimes = withoutHandshake.map(({ first }) => epochSeconds(first)).sort((one, other) => one - other);
  const countBefore = (seconds: number) => countWhile(startTimes, (start) => start < seconds);

  return model.connections.watched.pauses().filter(([, pauseEnd]) => {
    const appearedCount = countBefore(pauseEnd + SILENCE_MILLIS / 1000) - countBefore(pauseEnd);
    return appearedCount > 1;
  });
}

/**
 * The pauses at which connections with requests in flight vanish, at several brokers that respond again afterwards. One broker is not
 * enough, since a fault of that broker would look the same.
 */
function pausesHidingCloses(model: Model): EpochInterval[] {
  const { unanswered, watched } = model.connections;
  const inFlight = unanswered.all().filter(({ request }) => request.responseState === 'in-flight');
  const connections = unique(inFlight, ({ request }) => connectionOf(model, request)).filter((connection) => connection !== undefined);

  const brokersByPause = new Map<EpochInterval, Set<Broker>>();
  for (const { last, server, broker } of connections) {
    const pause = firstEndingAfter(watched.pauses(), last);
    if (pause === null) continue;

    const [pauseStart] = pause;
    const vanishesAtPause = elapsed(last, instantAt(pauseStart)) < SILENCE_MILLIS;
    if (vanishesAtPause && respondsAfter(model, server, pause)) getOrCreate(brokersByPause, pause, () => new Set()).add(broker);
  }
  return [...brokersByPause].filter(([, brokers]) => brokers.size > 1).map(([pause]) => pause);
}

/** Whether a server responds after a pause. If not, a frozen server and its waiting clients explain the pause without an interruption. */
export function respondsAfter({ servers }: Model, server: Server, [, to]: EpochInterval): boolean {
  return epochSeconds(servers.of(server).lastResponse) >= to;
}

export function firstEndingAfter(sortedPeriods: readonly EpochInterval[], time: PacketTime): EpochInterval | null {
  const seconds = epochSeconds(time);
  const endedCount = countWhile(sortedPeriods, ([, to]) => to <= seconds);
  return sortedPeriods[endedCount] ?? null;
}
