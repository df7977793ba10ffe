import { groupBy, maxOf, type NonEmpty } from '../../../../base/collections.ts';
import { LATE_MILLIS } from '../../../../contract/exchange-timing.ts';
import { elapsed, isKnownBefore } from '../../../../request/instants.ts';
import { EARLY_MILLIS } from '../../../../request/timings.ts';
import { mayBeOneCluster } from '../../../entities/brokers/brokers.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { dataPathApis } from '../../requests/error-verdicts.ts';
import { IntervalIndex, interval } from '../../statistics/intervals.ts';
import { type DelayedResponse, withQueued } from '../waits.ts';
import { brokerOf, isDuring, type Outage, stoppedAt } from './outage.ts';
import { waitsByCause } from './outage-waits.ts';
import { outages } from './outages.ts';
import { BROKER_SHUTDOWN_MILLIS } from './stop-timings.ts';

/** The next broker is stopped when the previous one has caught up. Stops that are further apart are taken for separate events. */
const MAX_PAUSE_MILLIS = 30 * 60_000;

/**
 * Maps each outage that is part of a rolling restart to all outages of that restart, in order of time. In a rolling restart, different
 * brokers of a cluster stop one at a time, at least one of them in a controlled shutdown, and none with evidence of a crash.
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
  if (previous.recoveredAt === null || !mayBePlanned(model, previous) || !mayBePlanned(model, next)) return false;
  if (sequence.some((outage) => brokerOf(model, outage) === brokerOf(model, next))) return false;

  const nextStopAt = stoppedAt(next);
  if (isKnownBefore(previous.recoveredAt, nextStopAt)) return elapsed(previous.recoveredAt, nextStopAt) < MAX_PAUSE_MILLIS;

  // The outages may seem to overlap slightly. A broker's return is seen only when a client connects, which it may not do until the next
  // broker hands over its partitions.
  const overlapMillis = elapsed(nextStopAt, previous.recoveredAt);
  return overlapMillis < EARLY_MILLIS;
}

/**
 * Whether an outage may have been a controlled shutdown. A capture on one host often misses the handover of partitions, so it is enough
 * that nothing points to a crash. Delayed requests do point to one, since writes wait for a crashed broker until it leaves the ISR.
 */
function mayBePlanned(model: Model, outage: Outage): boolean {
  if (outage.kind === 'shutdown') return true;
  return !outage.stops.some(({ isAbrupt }) => isAbrupt) && !waitsByCause(model).has(outage);
}

/** The requests of producers and consumers that had to wait for a broker, by the time at which they were sent. */
const clientWaits = memoized((model) => {
  const dataPathWaits = [...waitsByCause(model).values()]
    .flat()
    .filter(({ request }) => request.client.nodeId === null && dataPathApis.has(request.apiKey));
  const longWaits = dataPathWaits.filter(({ outcome, overdueMillis }) => outcome === 'late' || overdueMillis >= LATE_MILLIS);
  return new IntervalIndex(withQueued(model, longWaits), ({ request }) => interval(request.sentAt, request.sentAt));
});

/**
 * The longest wait of a client at any broker, from just before one of these outages until BROKER_SHUTDOWN_MILLIS after its end. For an
 * outage without a known end, that margin counts from its start. A wait during another broker's crash or freeze doesn't count.
 */
export function longestWaitDuring(model: Model, restart: readonly Outage[]): DelayedResponse | null {
  const faults = outages(model).filter((outage) => !restart.includes(outage) && !mayBePlanned(model, outage));
  const isDuringFault = ({ request }: DelayedResponse) =>
    faults.some((fault) => isDuring(model, fault, request.server, request.answeredAt));

  const waits = restart.flatMap(({ first, recoveredAt, observedServer }) =>
    clientWaits(model)
      .overlapping(interval(first, recoveredAt ?? first, { millisBefore: EARLY_MILLIS, millisAfter: BROKER_SHUTDOWN_MILLIS }))
      .filter((wait) => mayBeOneCluster(model, observedServer, wait.request.server) && !isDuringFault(wait)),
  );
  const longestMillis = maxOf(waits, ({ delayMillis }) => delayMillis);
  return waits.find(({ delayMillis }) => delayMillis === longestMillis) ?? null;
}
