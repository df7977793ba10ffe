import type { DiagnosticSink } from '../../diagnostics.ts';
import type { ScanStep } from '../../protocol/schema/scan-steps.ts';
import type { MessageSide } from '../../protocol/schema/schemas.ts';
import type { PacketPosition } from '../capture/packet.ts';
import type { StreamSinkFactory } from '../tcp/stream-sink.ts';
import type { ClusterIdSink, ExchangeSink, KafkaConnection, LoginSink, TrafficSink } from './exchange.ts';
import type { FrameValidator } from './frame-finder.ts';
import type { LegSinkFactory } from './leg-sink.ts';
import type { PendingRequest } from './pending.ts';

/** The settings and sinks of the Kafka stage, shared by all connections of a run. */
export interface KafkaOptions {
  /** Whether the exchanges of an API are wanted. Only their frames are collected and passed to `exchanges`. */
  wantsApi(apiKey: number, apiVersion: number, first: PacketPosition): boolean;
  /** Further APIs that are wanted on some connections only. */
  readonly wantsApiOn?: (connection: KafkaConnection, apiKey: number) => boolean;
  /** How to scan a frame whose records aren't needed; null, or absent, for a frame that is needed whole. */
  readonly scanSteps?: (request: PendingRequest, side: MessageSide, connection: KafkaConnection) => readonly ScanStep[] | null;
  /**
   * Whether to collect a frame whole although it could be scanned. It is still scanned if it is too large, or if bytes of it are missing.
   */
  readonly keepsRecords?: ((apiKey: number, connection: KafkaConnection) => boolean) | undefined;
  /** Whether frames may be absent without a gap in TCP. That is so in an extract, the capture that `-w` writes, which omits SASL tokens. */
  readonly hasOmissions?: () => boolean;
  /** Whether an extract omitted requests before the one that begins in the packet `first`. */
  readonly followsOmittedRequests?: (connection: KafkaConnection, first: PacketPosition) => boolean;
  /** What the open connections add to the memory budget at the moment. */
  readonly extraBudgetBytes?: () => number;
  readonly maxFrameBytes: number;
  readonly validator: FrameValidator;
  readonly exchanges: ExchangeSink;
  /** Receives header-level facts of all requests, wanted or not; null if nothing observes the traffic. */
  readonly traffic: TrafficSink | null;
  /** Joins the exchanges that a proxy or NAT has doubled. Without it, all go straight to the two sinks above. */
  readonly legs?: LegSinkFactory;
  readonly logins?: LoginSink;
  readonly clusterIds?: ClusterIdSink | null;
  readonly diagnostics: DiagnosticSink;
  /** Takes over the connections that turn out to be TLS. Without it, they are only reported as not Kafka. */
  readonly encrypted?: StreamSinkFactory;
}

/** Frames seen over all connections. */
export interface FrameCounts {
  requests: number;
  responses: number;
}
