import { assignPosition, noPosition, type PacketPosition } from '../capture/packet.ts';
import type { GapCause } from '../tcp/stream-sink.ts';
import { ContentPlaces } from './content-places.ts';
import type { RecordKeys } from './record-keys.ts';
import type { Epoch } from './session.ts';

/** Bytes of the smallest record that is encrypted: a head, a tag and a byte. */
const MIN_RECORD_BYTES = 22;
/** Records that are tried beyond those that the missing bytes have room for: a lost ChangeCipherSpec hides a few. */
const SPARE_RECORDS = 8;

/** What one side encrypts: its keys as far as they are known, and what wasn't read since the last record that was. */
export class SealedSide {
  epoch: Epoch = 'handshake';
  keys: RecordKeys | null = null;
  /** Records come encrypted: after ChangeCipherSpec in TLS 1.2. */
  isSealed = false;
  /** Records in a row that no key opened. */
  failures = 0;
  /** Something was read. */
  hasOpened = false;
  /** Bytes of records since the last one that was read. */
  unread = 0;
  unreadCause: GapCause = 'gap';
  /** Where it was seen first that they can't be read. */
  readonly unreadAt = noPosition();
  /** Bytes of content that are missing before what was read last, and that nobody was told of yet. */
  missing = 0;
  /** Where its content was in the encrypted stream. */
  readonly places = new ContentPlaces();

  skip(length: number, cause: GapCause, position: PacketPosition): void {
    if (this.unread === 0) {
      assignPosition(this.unreadAt, position);
      this.unreadCause = cause;
    }
    this.unread += length;
  }

  /** How many numbers the next record may have: as many as records fit into what wasn't read. */
  get possibleNumbers(): number {
    return this.unread === 0 ? 1 : SPARE_RECORDS + Math.ceil(this.unread / MIN_RECORD_BYTES);
  }

  /** A record was read with these keys, which had to pass over so many numbers. What is missing is told but for the padding. */
  opened(keys: RecordKeys, skipped: number): void {
    if (skipped > 0 && this.unread > 0 && this.epoch === 'application') this.missing = Math.max(1, this.unread - skipped * keys.overhead);
    this.keys = keys;
    this.failures = 0;
    this.hasOpened = true;
    this.unread = 0;
  }
}
