import { groupBy, maxOf, type NonEmpty } from '../../../base/collections.ts';
import { LATE_MILLIS } from '../../../contract/exchange-timing.ts';
import { elapsed } from '../../../request/instants.ts';
import { EARLY_MILLIS } from '../../../request/timings.ts';
import { mayBeOneCluster } from '../../entities/brokers.ts';
import { type Model, memoized } from '../../model/model.ts';
import { IntervalIndex, interval } from '../intervals.ts';
import { dataPathApis } from '../requests/error-verdicts.ts';
import { SHUTDOWN_MILLIS } from './closures.ts';
import { brokerOf, type Outage, stoppedAt } from './outage.ts';
import { outages, waitsByCause } from './outages.ts';
import { type DelayedResponse, withQueued } from './waits.ts';

/** The next broker is stopped when the previous one has caught up. Stops that are further apart are taken for separate events. */
const MAX_PAUSE_MILLIS = 30 * 60_000;

/**
 * Maps each stop in a rolling restart to all its stops, in order of time. Different brokers of a cluster stopped one at a time, at least one
 * of them in a controlled shutdown, and none with a sign of a crash.
 */
export const rollingRestarts = memoized((model): ReadonlyMap<Outage, NonEmpty<Outage>> => {
  const stops = outages(model).filter((outage) => outage.kind !== 'unresponsive' && brokerOf(model, outage).role === 'broker');
  const restarts = [...groupBy(stops, (outage) => brokerOf(model, outage).clusterId).values()]
    .flatMap((ofCluster) => sequencesOf(model, ofCluster))
    .filter((sequence) => sequence.length > 1 && sequence.some(({ kind }) => kind === 'shutdown'));
  return new Map(restarts.flatMap((restart) => restart.map((outage) => [outage, restart])));
});

function sequencesOf(model: Model, stops: readonly Outage[]): NonEmpty<Outage>[] {
  const sequences: NonEmpty<Outage>[] = [];
  for (const outage of stops) {
    const current = sequences.at(-1);
    if (current !== undefined && continues(model, current, outage)) current.push(outage);
    else sequences.push([outage]);
  }
  return sequences;
}

function continues(model: Model, sequence: NonEmpty<Outage>, next: Outage): boolean {
  const previous = sequence.at(-1) ?? sequence[0];
  if (previous.back === null || !mayBePlanned(model, previous) || !mayBePlanned(model, next)) return false;
  if (sequence.some((outage) => brokerOf(model, outage) === brokerOf(model, next))) return false;

  // The outages may seem to overlap a little: a client may return to a restarted broker only when the next one hands its partitions over.
  const pauseMillis = elapsed(previous.back, stoppedAt(next));
  return pauseMillis > -EARLY_MILLIS && pauseMillis < MAX_PAUSE_MILLIS;
}

/** A capture on one host often lacks the handover. But a broker that crashes stays in the ISR for a while, and so delays writes. */
function mayBePlanned(model: Model, outage: Outage): boolean {
  if (outage.kind === 'shutdown') return true;
  return !outage.stops.some(({ isAbrupt }) => isAbrupt) && !waitsByCause(model).has(outage);
}

/** The requests of producers and consumers that had to wait for a broker, by the time at which they were sent. */
const clientWaits = memoized((model) => {
  const dataPathWaits = [...waitsByCause(model).values()]
    .flat()
    .filter(({ request }) => request.client.nodeId === null && dataPathApis.has(request.apiKey));
  const longWaits = dataPathWaits.filter(({ outcome, millis }) => outcome === 'late' || millis >= LATE_MILLIS);
  return new IntervalIndex(withQueued(model, longWaits), ({ request }) => interval(request.sentAt, request.sentAt));
});

/** The longest wait of a client at any broker during these outages, whether or not they caused it. */
export function longestWaitDuring(model: Model, restart: readonly Outage[]): DelayedResponse | null {
  const waits = restart.flatMap(({ first, back, observedServer: seenAt }) =>
    clientWaits(model)
      .overlapping(interval(first, back ?? first, EARLY_MILLIS, SHUTDOWN_MILLIS))
      .filter(({ request }) => mayBeOneCluster(model, seenAt, request.server)),
  );
  const longestMillis = maxOf(waits, ({ delayMillis }) => delayMillis);
  return waits.find(({ delayMillis }) => delayMillis === longestMillis) ?? null;
}
