import { assignPosition, noPosition, type PacketPosition } from '../capture/packet.ts';
import type { GapCause } from '../tcp/stream-sink.ts';
import { PlaintextOffsets } from './plaintext-offsets.ts';
import { MIN_RECORD_BYTES, type RecordKeys } from './record-keys.ts';
import type { Epoch } from './session.ts';

/** A record with a KeyUpdate message, without padding (RFC 8446, section 4.6.3). */
const KEY_UPDATE_RECORD_BYTES = MIN_RECORD_BYTES + 5;
/** Extra sequence numbers to try beyond the records that fit into the skipped bytes: a lost ChangeCipherSpec hides a few records. */
const SPARE_RECORDS = 8;

/** The decryption state of one direction: its keys, if known, and the bytes that were skipped since its last decrypted record. */
export class DecryptionState {
  epoch: Epoch = 'handshake';
  keys: RecordKeys | null = null;
  /** Its hello was read, at least in part. So the capture has its records from the first on, apart from gaps. */
  hasHello = false;
  /** Its Finished was read. */
  hasFinished = false;
  /** In TLS 1.2, all records are encrypted from here on, whatever their type. */
  isEncrypted = false;
  /** Consecutive records that no key could decrypt. */
  failures = 0;
  /** At least one record was decrypted. */
  hasDecrypted = false;
  /** At least one record of application data was decrypted. */
  hasPlaintext = false;
  /** At least one record that may be application data could not be decrypted. */
  hasUndecryptedData = false;
  /** Bytes of the encrypted stream that were lost or undecryptable since the last decrypted record. */
  skippedBytes = 0;
  skippedCause: GapCause = 'gap';
  /** The packet at which the skipped bytes began. */
  readonly skippedAt = noPosition();
  /** Plaintext bytes lost before the last decrypted record, and not yet reported to the next stage as a gap. */
  missingPlaintextBytes = 0;
  /** Maps plaintext offsets to the encrypted stream. */
  readonly offsets = new PlaintextOffsets();

  skip(length: number, cause: GapCause, position: PacketPosition): void {
    if (this.skippedBytes === 0) {
      assignPosition(this.skippedAt, position);
      this.skippedCause = cause;
    }
    this.skippedBytes += length;
  }

  /** The bytes that the next stage has not yet got as a gap. Skipped ones count with the overhead of their records. */
  get unreportedBytes(): number {
    return this.skippedBytes + this.missingPlaintextBytes;
  }

  /** How many sequence numbers the next record may have: as many as records fit into the skipped bytes. */
  get possibleNumbers(): number {
    return this.skippedBytes === 0 ? 1 : SPARE_RECORDS + Math.ceil(this.skippedBytes / MIN_RECORD_BYTES);
  }

  /**
   * Call when `keys` fit a record after skipping `skipped` sequence numbers. Computes the length of the lost plaintext. It is exact but for
   * padding, and for records before a lost KeyUpdate, which can't be counted.
   */
  onDecrypted(keys: RecordKeys, epoch: Epoch, skipped: number): void {
    const lostKeyUpdate = this.epoch === epoch && this.keys !== null && this.keys !== keys;
    const bytes = this.skippedBytes - (lostKeyUpdate ? KEY_UPDATE_RECORD_BYTES : 0);
    const records = lostKeyUpdate ? Math.max(1, skipped) : skipped;
    if (records > 0 && bytes > 0 && epoch === 'application') this.missingPlaintextBytes += Math.max(1, bytes - records * keys.overhead);
    this.epoch = epoch;
    this.keys = keys;
    this.failures = 0;
    this.hasDecrypted = true;
    this.skippedBytes = 0;
  }
}
