import { MAX_TLS_MESSAGE_BYTES } from '../../limits.ts';

const HEAD_BYTES = 4;
const NOTHING = Buffer.alloc(0);

/**
 * Splits the content of handshake records into messages. A message may span records, and a record may hold several (RFC 8446, section 5.1).
 */
export class HandshakeMessages {
  #rest: Buffer = NOTHING;
  /** The remaining bytes of a message that is too long to buffer. */
  #bytesToSkip = 0;

  /** Calls `onMessage` with the type and body of each message that ends in `content`. The body is borrowed. */
  read(content: Uint8Array, onMessage: (type: number, body: Buffer) => void): void {
    const skipped = Math.min(this.#bytesToSkip, content.length);
    this.#bytesToSkip -= skipped;
    let bytes = Buffer.from(content.buffer, content.byteOffset + skipped, content.length - skipped);
    if (this.#rest.length > 0) bytes = Buffer.concat([this.#rest, bytes]);
    this.#rest = NOTHING;
    while (bytes.length >= HEAD_BYTES) {
      const length = HEAD_BYTES + bytes.readUIntBE(1, 3);
      if (length > MAX_TLS_MESSAGE_BYTES) {
        this.#bytesToSkip = Math.max(0, length - bytes.length);
        bytes = bytes.subarray(Math.min(length, bytes.length));
      } else if (bytes.length < length) break;
      else {
        const body = bytes.subarray(HEAD_BYTES, length);
        const type = bytes[0] as number;
        bytes = bytes.subarray(length);
        onMessage(type, body);
      }
    }
    if (bytes.length > 0) this.#rest = Buffer.from(bytes);
  }

  /** Call after a gap. The next content is assumed to begin a new message. */
  reset(): void {
    this.#rest = NOTHING;
    this.#bytesToSkip = 0;
  }
}
