import { unique } from '../../../base/collections.ts';
import { elapsed } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { TcpStall } from '../../entities/connections/connections.ts';
import type { PathFault } from '../../inference/network/path-faults.ts';
import { hasDataWithin, type NetworkPath, pathsTo } from '../../inference/network/paths.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';

// Sentences about the circumstances of a network fault. A stall is a long wait of one connection during the fault.

const ROUNDING_MARGIN_MILLIS = 1;

/**
 * A sentence about the slowest Produce that overlapped the fault; null if it took less than `minMillis`. Unlike latency, this time counts
 * from the request's first byte.
 */
export function slowestProduce({ network }: Model, fault: PathFault, minMillis: number): Message | null {
  const [slowest] = fault.paths
    .flatMap(({ host, server }) => network.useOf(host, server)?.slowestProduces ?? [])
    .filter(({ request }) => overlapsFault(request, fault))
    .sort((one, other) => other.millis - one.millis);
  return slowest && slowest.millis >= minMillis
    ? message`Produce took up to ${say.duration(slowest.millis)} including the time to send it`
    : null;
}

function overlapsFault(request: RequestInfo, fault: PathFault): boolean {
  const endedAfterFaultBegan = elapsed(fault.first, request.answeredAt) >= 0;
  const beganBeforeFaultEnded = elapsed(fault.first, request.sentAt) <= fault.millis;
  return endedAfterFaultBegan && beganBeforeFaultEnded;
}

/** The paths to other client hosts on which the fault's servers sent data within `millis` after the fault began. */
export function servedMeanwhile(model: Model, fault: PathFault, millis: number): NetworkPath[] {
  const hosts = new Set(fault.paths.map(({ host }) => host));
  return unique(fault.paths, ({ server }) => server)
    .flatMap((server) => pathsTo(model, server))
    .filter((path) => !hosts.has(path.host) && hasDataWithin(path.toClient, fault.first, millis));
}

/** `1 other client host` */
export function otherHosts(others: readonly NetworkPath[]): Message {
  return say.pluralize(unique(others, ({ host }) => host).length, 'other client host');
}

/**
 * Says that other hosts got responses during the fault. Only the first half of the first stall counts, because retransmission backoff makes
 * a stall last up to twice as long as its cause. With retransmissions after 1, 3 and 7 s, a cut of 3.5 s stalls data for 7 s.
 */
export function othersServed(model: Model, fault: PathFault): Message | null {
  const firstStallMillis = fault.stalls[0]?.maxPossibleMillis ?? 0;
  const certainFaultMillis = firstStallMillis / 2;
  const others = servedMeanwhile(model, fault, certainFaultMillis);
  return others.length === 0 ? null : message`meanwhile ${otherHosts(others)} got responses`;
}

/** `the connection had been idle for 8 s`, with the shortest idle time. */
export function idleBefore(model: Model, stalls: readonly TcpStall[]): Message {
  // An idle period that began before the capture is measured too short, so prefer the others.
  const fullyMeasured = stalls.filter((stall) => becameIdleDuringCapture(model, stall));
  const candidates = fullyMeasured.length > 0 ? fullyMeasured : stalls;
  const shortestMillis = candidates.map(({ idleMillis }) => idleMillis).reduce((one, other) => Math.min(one, other));
  const isExact = stalls.length === 1 && fullyMeasured.length === 1;

  const connections = stalls.length === 1 ? 'connection' : say.pluralize(stalls.length, 'connection');
  return message`the ${connections} had been idle for ${say.duration(shortestMillis)}${isExact ? '' : ' or more'}`;
}

function becameIdleDuringCapture({ capture }: Model, stall: TcpStall): boolean {
  const idleStartMillis = elapsed(capture.start, stall.first) - stall.idleMillis;
  return idleStartMillis > ROUNDING_MARGIN_MILLIS;
}
