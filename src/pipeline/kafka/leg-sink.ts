// Behind a proxy or NAT, a capture has each exchange on two connections, which are called legs. This is what the Kafka stage tells the
// stage that joins them (`dissection/proxies/join-stage.ts`).

import type { PacketPosition } from '../capture/packet.ts';
import type { NatTwin } from '../tcp/stream-sink.ts';
import type { Call, Closing, Exchange, KafkaConnection, Original, Reason, RequestHead } from './exchange.ts';
import type { FrameDigest } from './frame-digest.ts';

/** The current state of a connection, which its {@link LegSink} may read at any time. */
export interface LegTransport {
  readonly connection: KafkaConnection;
  /** Segments are being held back, because they wait for bytes that the capture may lack. */
  readonly isWaiting: boolean;
  /** Some bytes are known to be missing. */
  readonly lacksBytes: boolean;
  /** Which end is on the capturing host; null if neither or both are, or if the link layer doesn't show it. */
  readonly localSide: 'client' | 'server' | null;
  /** The connection that may be this one before NAT, since it has the same sequence numbers. */
  readonly natTwin: NatTwin | null;
  /** The TCP sequence number of the byte at a stream offset; null if the input has no sequence numbers for it. */
  seqAt(side: 'client' | 'server', streamOffset: number): number | null;
}

/** The sink's state for one request. */
export interface ComparedRequest {
  /** The sink announces the request when it passes it on. Until then, the traffic sink must not hear of it. */
  readonly isPostponed: boolean;
  /** Set if the request seems to be a copy so far. */
  readonly likelyOriginal?: Original | undefined;
}

export interface LegRequest extends Required<Omit<RequestHead, 'duplicateOf'>> {
  readonly apiVersion: number;
  readonly first: PacketPosition;
  /** A Produce with acks=0. */
  readonly expectsNoResponse: boolean;
  /** The sink sets this when the request begins, and may replace or reset it until the request ends. */
  compared: ComparedRequest | null;
}

export interface LegSinkFactory {
  /** Called once for each connection. */
  open(transport: LegTransport): LegSink;
}

/**
 * Compares some requests of one connection with those of others. It takes their calls and exchanges in place of the other sinks, and
 * passes them on. Each {@link ComparedRequest} that it gets is one that it has made.
 */
export interface LegSink {
  /** Call it once for each request. Returns the digest that its bytes must be added to; null if it is not compared. */
  digestFor(ordinal: number, apiKey: number, frameBytes: number): FrameDigest | null;
  /** A compared request begins at a stream offset. The digest is updated as the rest of it arrives. */
  began(request: LegRequest, digest: FrameDigest, offset: number): void;
  /** Whether another connection may have the same exchange. Only then does the response need a digest. */
  mayHaveCounterpart(request: ComparedRequest): boolean;
  /** Call it when a request ends. The sink resets `compared` unless the request may have a counterpart. */
  forgetIfAlone(request: ComparedRequest, hasResponse: boolean): void;
  /** `exchange` is null if it isn't wanted, or if it must wait for the end of the request's frame. */
  ended(request: ComparedRequest, call: Call, exchange: Exchange | null, response: FrameDigest | null): void;
  /** An exchange that had to wait for the end of the request's frame. */
  lateExchange(request: ComparedRequest, exchange: Exchange): void;
  /**
   * A request that isn't compared has ended, and goes straight to the other sinks. `reason` says why its response is missing or incomplete.
   */
  endedUncompared(request: LegRequest, hasResponse: boolean, reason: Reason | null): void;
  loneResponse(exchange: Exchange): void;
  closed(closing: Closing): void;
}
