import type { Instant } from '../../../../contract/time.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { elapsed, isKnownBefore } from '../../../../request/instants.ts';
import type { Server } from '../../../../request/server.ts';
import { EARLY_MILLIS } from '../../../../request/timings.ts';
import { type Broker, brokerAt, brokerWithId, mayBeOneCluster } from '../../../entities/brokers/brokers.ts';
import type { AnnouncementKind } from '../../../model/brokers/servers.ts';
import type { Model } from '../../../model/model.ts';
import { IntervalIndex, interval } from '../../statistics/intervals.ts';
import type { Stop } from './stops.ts';

/** A period in which a broker did not work, across all its listeners. */
export interface Outage {
  /**
   * `shutdown`: a controlled shutdown. `stopped`: the process ended in another or an unknown way. `unresponsive`: it was silent, but kept
   * its connections open.
   */
  kind: 'shutdown' | 'stopped' | 'unresponsive';
  nodeId: number | null;
  /** The affected listeners. Empty if the capture shows the broker only as a client of other brokers. */
  readonly servers: Server[];
  /** Where the outage was noticed, which identifies the cluster: a listener of the broker, a leader that it followed, or the controller. */
  readonly observedServer: Server;
  /** The first sign of the outage. In a controlled shutdown, that is the start of the handover of partitions. */
  first: PacketPosition;
  /** When the broker was running again; null if the capture doesn't show that. */
  recoveredAt: PacketPosition | null;
  /** How each listener closed its connections, if the capture shows that. */
  readonly stops: Stop[];
  /** What the broker and the controller said about a controlled shutdown. Without this, such a shutdown is only inferred. */
  announced?: Exclude<AnnouncementKind, 'start'>;
}

export function brokerOf(model: Model, { nodeId, observedServer }: Outage): Broker {
  return nodeId === null ? brokerAt(model, observedServer) : brokerWithId(model, nodeId, observedServer);
}

/** When the broker closed its connections or, if that was not seen, when the outage began. */
export function stoppedAt({ stops, first }: Outage): PacketPosition {
  return stops[0]?.at ?? first;
}

/** Whether an event at a server of the outage's cluster happened during the outage, or at most `graceMillis` after it. */
export function isDuring(model: Model, outage: Outage, server: Server, at: Instant, graceMillis = 0): boolean {
  // An effect of the outage may appear up to EARLY_MILLIS before `first`, for example on a request that was already in flight.
  const hadBegun = isKnownBefore(outage.first, at) || elapsed(at, outage.first) < EARLY_MILLIS;
  const hadEnded = outage.recoveredAt !== null && elapsed(outage.recoveredAt, at) > graceMillis;
  return hadBegun && !hadEnded && mayBeOneCluster(model, outage.observedServer, server);
}

/** In the index each outage begins a little early, because a symptom may precede its first sign. */
export function indexByTime(outages: readonly Outage[]): IntervalIndex<Outage> {
  return new IntervalIndex(outages, ({ first, recoveredAt }) => interval(first, recoveredAt, { millisBefore: EARLY_MILLIS }));
}
