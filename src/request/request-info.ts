// request/ says who sent a request, to which server, and when. Both configs/ and analysis/ attach these to their facts.

import type { PacketPosition } from '../pipeline/capture/packet.ts';
import type { ResponseState } from '../pipeline/kafka/exchange.ts';
import type { Server } from './server.ts';

/**
 * A client id on a host, across all its connections. The host is the source in the PROXY header, if there is one. Several processes may
 * share a client id: librdkafka calls all its clients `rdkafka` by default.
 */
export interface Client {
  /** Unique in a run, for keys of maps. */
  readonly serial: number;
  readonly id: string | null;
  readonly host: string;
  /** Its node id, if its requests show that it is a broker or a controller. */
  nodeId: number | null;
  /** It sent more than ApiVersions, SASL and Metadata. */
  isBootstrapped: boolean;
  /** The open connections whose latest request is its own, and how often it connected while it had none. They decide what a full store drops. */
  openConnections: number;
  connectedPeriods: number;
  /** Clients were dropped or folded at a limit, so a number of clients that includes this one may be too low. */
  hasUncountedPeers?: boolean;
}

/** Who sent a request, to which server, and when. Every event has one, and may keep a reference to it. */
export interface RequestInfo {
  readonly client: Client;
  /** The client's address and port; the address alone for a request in an Envelope. */
  readonly endpoint: string;
  /** Null if the capture doesn't show the principal. */
  readonly principal: string | null;
  readonly server: Server;
  readonly apiKey: number;
  /** The first byte of the request. */
  readonly sentAt: PacketPosition;
  /** The last byte of the response, or its first if it never ended. Without a response, the same object as `sentAt`. */
  readonly answeredAt: PacketPosition;
  readonly responseState: ResponseState;
}
