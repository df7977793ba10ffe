import type { PacketPosition } from '../pipeline/capture/packet.ts';
import type { Exchange } from '../pipeline/kafka/exchange.ts';
import type { Count, Time } from './scalars.ts';

/** A packet that carries bytes of a frame. */
export interface FramePacketRecord {
  readonly packet: Count;
  /** The name of the packet's capture. Present only if several captures are read. */
  readonly capture?: string;
  readonly time: Time | null;
  /** The number of the frame's bytes in this packet. */
  readonly bytes: Count;
  /** The packet is a retransmission or a duplicate. */
  readonly isRepeat: boolean;
}

/** The durations of an exchange in milliseconds; each is null if it isn't known. */
export interface ExchangeDurations {
  /** Milliseconds from the request's first byte to its last. */
  readonly requestMs: number | null;
  /**
   * Milliseconds from the request's last byte to the response's first, without the time queued behind earlier requests on the connection.
   * Includes the network between the capture point and the broker.
   */
  readonly brokerMs: number | null;
  /** Milliseconds from the response's first byte to its last. */
  readonly responseMs: number | null;
  /** Milliseconds from the request's last byte to the response's last. */
  readonly latencyMs: number | null;
  /** The `throttleTimeMs` of the response. */
  readonly throttleMs: number | null;
}

/** The minimum round-trip times on an exchange's path up to the time of the exchange; null if TCP had given no sample yet. */
export interface RoundTrip {
  /** The minimum round-trip time between client and broker so far; null if unknown. @added */
  readonly rttMs: number | null;
  /** The minimum round-trip time between the capture point and the broker so far; null if unknown. @added */
  readonly rttToServerMs: number | null;
}

/** The details that `show` adds to an exchange: its timing, the packets that carried it, and Wireshark filters to find it. */
export interface ExchangeDetailRecord extends ExchangeDurations, RoundTrip {
  readonly type: 'exchange-detail';
  readonly number: Count;
  /** The UTC times of the packets with the first and last byte of each frame; null for a packet that isn't in the capture. */
  readonly times: {
    readonly requestFirst: Time | null;
    readonly requestLast: Time | null;
    readonly responseFirst: Time | null;
    readonly responseLast: Time | null;
  };
  /**
   * The packets of the request, in capture order. Null if they weren't searched for (standard input can be read only once) or couldn't be
   * identified with certainty.
   */
  readonly requestPackets: readonly FramePacketRecord[] | null;
  readonly responsePackets: readonly FramePacketRecord[] | null;
  /** Wireshark display filters for the exchange, and the "Decode As" rule that makes Wireshark decode the port as Kafka. */
  readonly wireshark: { readonly displayFilter: string; readonly frameFilter: string; readonly decodeAs: string };
}

/** The packets with the first and last byte of each frame, and the durations between them. Unknown values are null. */
export interface ExchangeTiming extends ExchangeDurations {
  readonly requestFirst: PacketPosition | null;
  readonly requestLast: PacketPosition | null;
  readonly responseFirst: PacketPosition | null;
  readonly responseLast: PacketPosition | null;
}

/** A packet that carries bytes of a frame. */
export interface FramePacket {
  readonly at: PacketPosition;
  /** The number of the frame's bytes that this packet had on the wire. */
  readonly bytes: number;
  /** A retransmission or duplicate: sent again, or recorded twice. */
  readonly isRepeat: boolean;
}

/** The input from which an {@link ExchangeDetailRecord} is built. */
export interface ExchangeDetail {
  readonly number: number;
  readonly exchange: Exchange;
  readonly roundTrip: RoundTrip;
  readonly timing: ExchangeTiming;
  readonly requestPackets: readonly FramePacket[] | null;
  readonly responsePackets: readonly FramePacket[] | null;
  /** Names of the captures, by index. */
  readonly captures: readonly string[];
}
