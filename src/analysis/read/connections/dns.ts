import { uint16 } from '../../../base/wire/bytes.ts';
import { utf8Text } from '../../../base/wire/text.ts';
import { copyPosition } from '../../../pipeline/capture/packet.ts';
import type { Handler } from '../handler.ts';

// RFC 1035, sections 2.3.4, 3.2.2 and 4.1.1.
const HEADER_BYTES = 12;
const FLAGS_OFFSET = 2;
const ANSWER_COUNT_OFFSET = 6;
const IS_RESPONSE = 0x8000;
const RCODE = 0xf;
const MAX_LABEL_BYTES = 63;
const MAX_NAME_BYTES = 255;
const TYPE_A = 1;
const errorsByRcode: Readonly<Record<number, string>> = { 2: 'SERVFAIL', 3: 'NXDOMAIN', 5: 'REFUSED' };

/** Records which DNS lookups succeed and fail. The rules compare them with the names that brokers advertise. */
export const lookups: Handler = {
  dnsResponse(message, host, at, { bootstraps: { lookups: store } }) {
    if (message.length <= HEADER_BYTES) return;
    const flags = uint16(message, FLAGS_OFFSET);
    if ((flags & IS_RESPONSE) === 0) return;

    const error = errorsByRcode[flags & RCODE];
    const hasAnswers = uint16(message, ANSWER_COUNT_OFFSET) > 0;
    if (error === undefined && !hasAnswers) return;

    const question = questionOf(message);
    if (question === null) return;

    if (error === undefined) store.recordSuccess(host, question.name, copyPosition(at));
    // Only failed A queries count, because some servers fail the AAAA query for a name that has an IPv4 address (RFC 4074).
    else if (question.type === TYPE_A) store.recordFailure(host, question.name, error, copyPosition(at));
  },
};

/**
 * The first question (RFC 1035, section 4.1.2); null if it is truncated or malformed. Its name is never compressed, because no earlier name
 * exists that a pointer could refer to.
 */
function questionOf(message: Uint8Array): { readonly name: string; readonly type: number } | null {
  const labels: string[] = [];
  let at = HEADER_BYTES;
  // A name is a series of labels, each after a byte with its length.
  while (message[at] !== 0) {
    const length = message[at];
    if (length === undefined || length > MAX_LABEL_BYTES) return null;
    const start = at + 1;
    at = start + length;
    if (at >= message.length || at - HEADER_BYTES >= MAX_NAME_BYTES) return null;
    labels.push(utf8Text(message, start, at));
  }

  // The zero that ends the name is followed by the type and the class, of two bytes each.
  const typeOffset = at + 1;
  if (typeOffset + 4 > message.length) return null;
  return { name: labels.join('.'), type: uint16(message, typeOffset) };
}
