import { copyPosition, type PacketPosition } from '../capture/packet.ts';

/** The packets that carried a record, in order: which of its bytes came with which. */
export interface Carriers {
  readonly count: number;
  /** Where in its direction the record begins. */
  readonly streamOffset: number;
  /** Offset in the record behind the last byte that packet `index` brought. */
  end(index: number): number;
  position(index: number): PacketPosition;
}

/** All of a record came with one packet, as of most records. Borrowed, like the packet's position. */
export class OneCarrier implements Carriers {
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

/** A list that owns what it holds. */
export class CarrierList implements Carriers {
  readonly #ends: number[] = [];
  readonly #positions: PacketPosition[] = [];

  readonly streamOffset: number;

  constructor(streamOffset: number) {
    this.streamOffset = streamOffset;
  }

  static copyOf(carriers: Carriers): CarrierList {
    const list = new CarrierList(carriers.streamOffset);
    for (let i = 0; i < carriers.count; i++) list.add(carriers.end(i), carriers.position(i));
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

  /** `end`: offset in the record behind what the packet brings. */
  add(end: number, position: PacketPosition): void {
    this.#ends.push(end);
    this.#positions.push(copyPosition(position));
  }
}
