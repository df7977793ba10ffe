import { assignPosition, noPosition, type PacketPosition } from '../capture/packet.ts';
import type { GapCause } from '../tcp/stream-sink.ts';
import { ContentPlaces } from './content-places.ts';
import type { RecordKeys } from './record-keys.ts';
import type { Epoch } from './session.ts';

/** The smallest encrypted record: a header, a tag and one byte. */
const MIN_RECORD_BYTES = 22;
/** Extra sequence numbers to try beyond the records that fit into the skipped bytes: a lost ChangeCipherSpec hides a few records. */
const SPARE_RECORDS = 8;

/** The decryption state of one direction: its keys, if known, and the bytes that were skipped since its last decrypted record. */
export class SealedSide {
  epoch: Epoch = 'handshake';
  keys: RecordKeys | null = null;
  /** All records are encrypted from here on, whatever their type: set by ChangeCipherSpec in TLS 1.2. */
  isSealed = false;
  /** Consecutive records that no key could decrypt. */
  failures = 0;
  /** At least one record was decrypted. */
  hasOpened = false;
  /** Bytes of the encrypted stream that were lost or undecryptable since the last decrypted record. */
  unread = 0;
  unreadCause: GapCause = 'gap';
  /** The packet at which the skipped bytes began. */
  readonly unreadAt = noPosition();
  /** Plaintext bytes lost before the last decrypted record, and not yet reported to the next stage as a gap. */
  missing = 0;
  /** Maps plaintext offsets to the encrypted stream. */
  readonly places = new ContentPlaces();

  skip(length: number, cause: GapCause, position: PacketPosition): void {
    if (this.unread === 0) {
      assignPosition(this.unreadAt, position);
      this.unreadCause = cause;
    }
    this.unread += length;
  }

  /** How many sequence numbers the next record may have: as many as records fit into the skipped bytes. */
  get possibleNumbers(): number {
    return this.unread === 0 ? 1 : SPARE_RECORDS + Math.ceil(this.unread / MIN_RECORD_BYTES);
  }

  /**
   * Call when `keys` fit a record after skipping `skipped` sequence numbers. Computes the length of the lost plaintext, exact but for
   * padding.
   */
  opened(keys: RecordKeys, skipped: number): void {
    if (skipped > 0 && this.unread > 0 && this.epoch === 'application') this.missing = Math.max(1, this.unread - skipped * keys.overhead);
    this.keys = keys;
    this.failures = 0;
    this.hasOpened = true;
    this.unread = 0;
  }
}
