import { hostOf } from '../../base/text/endpoint.ts';
import type { RoundTrip } from '../../contract/exchange-detail.ts';
import type { KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import type { WatchedConnections } from '../../pipeline/tcp/connection-facts.ts';
import type { TrafficObserver } from '../interfaces.ts';

const roundToMicros = (millis: number) => Number(millis.toFixed(3));

/** An observer that only measures TCP round trips, and ignores the Kafka traffic. */
export class RoundTrips implements TrafficObserver {
  readonly apis = new Set<number>();
  readonly wantsDuplicates = true;
  #watched: WatchedConnections | null = null;

  /** The shortest round trips measured so far between a connection's client host and its server. */
  of({ client, server }: KafkaConnection): RoundTrip {
    const path = this.#watched?.paths().find((each) => each.server === server && hostOf(each.client) === hostOf(client));
    const there = path?.toServer.ackMillis ?? null;
    const back = path?.toClient.ackMillis ?? null;
    const transit = this.#watched?.transitTime(client, server);
    return {
      rttMs: there === null || back === null ? null : roundToMicros(there + back),
      rttToServerMs: transit?.toServerMillis ? roundToMicros(transit.toServerMillis + transit.betweenTapsMillis) : null,
    };
  }

  watchConnections(watched: WatchedConnections): void {
    this.#watched = watched;
  }

  exchange(): void {}
  request(): void {}
  call(): void {}
  gap(): void {}
  token(): void {}
  notKafka(): void {}
}
