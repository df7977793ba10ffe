import { MAX_TLS_MESSAGE_BYTES } from '../../limits.ts';

/** The types of the handshake messages that are handled (RFC 5246, section 7.4; RFC 8446, section 4). */
export const MessageType = {
  clientHello: 1,
  serverHello: 2,
  certificate: 11,
  certificateRequest: 13,
  serverHelloDone: 14,
  certificateVerify: 15,
  clientKeyExchange: 16,
  finished: 20,
  keyUpdate: 24,
} as const;

export const MESSAGE_HEAD_BYTES = 4;
const NOTHING = new Uint8Array();

/**
 * Splits the content of handshake records into messages. A message may span records, and a record may hold several (RFC 8446, section 5.1).
 */
export class HandshakeMessages {
  #rest: Uint8Array = NOTHING;
  #previousType: number | null = null;
  /** The remaining bytes of a message that is too long to buffer. */
  #bytesToSkip = 0;

  /**
   * Calls `onMessage` for each message that ends in `content`. The body is borrowed. `previousType` is that of the message directly before
   * it, and null at the start or after a gap.
   */
  read(content: Uint8Array, onMessage: (type: number, body: Buffer, previousType: number | null) => void): void {
    const skipped = Math.min(this.#bytesToSkip, content.length);
    this.#bytesToSkip -= skipped;
    let bytes = Buffer.from(content.buffer, content.byteOffset + skipped, content.length - skipped);
    if (this.#rest.length > 0) bytes = Buffer.concat([this.#rest, bytes]);
    this.#rest = NOTHING;
    while (bytes.length >= MESSAGE_HEAD_BYTES) {
      const length = MESSAGE_HEAD_BYTES + bytes.readUIntBE(1, 3);
      const type = bytes[0] as number;
      if (length > MAX_TLS_MESSAGE_BYTES) {
        this.#bytesToSkip = Math.max(0, length - bytes.length);
        bytes = bytes.subarray(Math.min(length, bytes.length));
      } else if (bytes.length < length) break;
      else {
        const body = bytes.subarray(MESSAGE_HEAD_BYTES, length);
        bytes = bytes.subarray(length);
        onMessage(type, body, this.#previousType);
      }
      this.#previousType = type;
    }
    // A small Buffer would keep all of Node's pool alive.
    if (bytes.length > 0) this.#rest = new Uint8Array(bytes);
  }

  /** Call after a gap. The next content is assumed to begin a new message. */
  reset(): void {
    this.#rest = NOTHING;
    this.#previousType = null;
    this.#bytesToSkip = 0;
  }
}
