import type { PacketPosition } from '../pipeline/capture/packet.ts';
import type { Exchange } from '../pipeline/kafka/exchange.ts';
import type { Count, Time } from './scalars.ts';

/** A packet that carries bytes of a frame. */
export interface FramePacketRecord {
  readonly packet: Count;
  /** Where several captures are read. */
  readonly capture?: string;
  readonly time: Time | null;
  /** Bytes of the frame in it. */
  readonly bytes: Count;
  /** A retransmission or duplicate. */
  readonly isRepeat: boolean;
}

/** Null for what isn't known. */
export interface ExchangeDurations {
  /** From the request's first byte to its last. */
  readonly requestMs: number | null;
  /** From the request's last byte, or its turn on the connection, to the response's first; includes the network to the broker. */
  readonly brokerMs: number | null;
  /** From the response's first byte to its last. */
  readonly responseMs: number | null;
  /** From the request's last byte to the response's last. */
  readonly latencyMs: number | null;
  /** The throttle time in the response. */
  readonly throttleMs: number | null;
}

/** The least round trips on an exchange's path up to its time; null where TCP had not shown them yet. */
export interface RoundTrip {
  /** Between client and broker. @added */
  readonly rttMs: number | null;
  /** Between the capture point and the broker. @added */
  readonly rttToServerMs: number | null;
}

/** What `show` knows of an exchange beside its record: when its bytes passed, in which packets, and how Wireshark finds it. */
export interface ExchangeDetailRecord extends ExchangeDurations, RoundTrip {
  readonly type: 'exchange-detail';
  readonly number: Count;
  /** UTC, of the packets with the first and the last byte of the two frames; null for what isn't in the capture. */
  readonly times: {
    readonly requestFirst: Time | null;
    readonly requestLast: Time | null;
    readonly responseFirst: Time | null;
    readonly responseLast: Time | null;
  };
  /** In the order of the capture; null where they weren't looked for (standard input is read once) or not found for sure. */
  readonly requestPackets: readonly FramePacketRecord[] | null;
  readonly responsePackets: readonly FramePacketRecord[] | null;
  /** Display filters of Wireshark, and what tells it that the port speaks Kafka. */
  readonly wireshark: { readonly displayFilter: string; readonly frameFilter: string; readonly decodeAs: string };
}

/** The four instants of an exchange, as they were captured, and what lies between. Null for what isn't known. */
export interface ExchangeTiming extends ExchangeDurations {
  readonly requestFirst: PacketPosition;
  readonly requestLast: PacketPosition | null;
  readonly responseFirst: PacketPosition | null;
  readonly responseLast: PacketPosition | null;
}

/** A packet that carries bytes of a frame. */
export interface FramePacket {
  readonly at: PacketPosition;
  /** Bytes of the frame in it, on the wire. */
  readonly bytes: number;
  /** A retransmission or duplicate: sent again, or recorded twice. */
  readonly isRepeat: boolean;
}

/** What the record is made of. */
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
