import { copyPosition, type PacketPosition } from '../capture/packet.ts';

/** The packets that carried a TLS record, in order, and which bytes of the record each one carried. */
export interface RecordPackets {
  readonly count: number;
  /** Offset of the record in its direction of the TCP stream. */
  readonly streamOffset: number;
  /** Offset in the record after the last byte that packet `index` carried. */
  end(index: number): number;
  position(index: number): PacketPosition;
}

/** A record that arrived in one packet, as most do. Borrowed, like the packet's position. */
export class SingleRecordPacket implements RecordPackets {
  readonly count = 1;
  readonly at: PacketPosition;
  readonly streamOffset: number;

  constructor(at: PacketPosition, streamOffset: number) {
    this.at = at;
    this.streamOffset = streamOffset;
  }

  end(): number {
    return Number.POSITIVE_INFINITY;
  }

  position(): PacketPosition {
    return this.at;
  }
}

/** A list of packets that owns copies of their positions. */
export class RecordPacketList implements RecordPackets {
  readonly #ends: number[] = [];
  readonly #positions: PacketPosition[] = [];

  readonly streamOffset: number;

  constructor(streamOffset: number) {
    this.streamOffset = streamOffset;
  }

  static copyOf(packets: RecordPackets): RecordPacketList {
    const list = new RecordPacketList(packets.streamOffset);
    for (let i = 0; i < packets.count; i++) list.add(packets.end(i), packets.position(i));
    return list;
  }

  get count(): number {
    return this.#ends.length;
  }

  end(index: number): number {
    return this.#ends[index] as number;
  }

  position(index: number): PacketPosition {
    return this.#positions[index] as PacketPosition;
  }

  /** `end` is the offset in the record after the packet's last byte. */
  add(end: number, position: PacketPosition): void {
    this.#ends.push(end);
    this.#positions.push(copyPosition(position));
  }
}
