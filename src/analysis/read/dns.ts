import { decodeQuestion } from '../../base/platform/dns.ts';
import { uint16 } from '../../base/wire/bytes.ts';
import { copyPosition } from '../../pipeline/capture/packet.ts';
import type { Reader } from './reader.ts';

// RFC 1035, section 4.1.1.
const HEADER_BYTES = 12;
const [FLAGS_OFFSET, ANSWER_COUNT_OFFSET] = [2, 6];
const [IS_RESPONSE, RCODE] = [0x8000, 0xf];
const errors: Readonly<Record<number, string>> = { 2: 'SERVFAIL', 3: 'NXDOMAIN', 5: 'REFUSED' };

/** Whether the names that brokers advertise resolve. */
export const lookups: Reader = {
  dnsResponse(message, host, at, { bootstraps: { lookups: model } }) {
    const flags = message.length > HEADER_BYTES ? uint16(message, FLAGS_OFFSET) : 0;
    if ((flags & IS_RESPONSE) === 0) return;
    const error = errors[flags & RCODE];
    if (error === undefined && uint16(message, ANSWER_COUNT_OFFSET) === 0) return;
    const question = questionOf(message);
    if (question === null) return;
    if (error === undefined) model.resolved(host, question.name, copyPosition(at));
    // Some servers fail the AAAA query for a name that has an IPv4 address (RFC 4074).
    else if (question.type === 'A') model.failed(host, question.name, error, copyPosition(at));
  },
};

function questionOf(message: Uint8Array) {
  try {
    return decodeQuestion(message, HEADER_BYTES);
  } catch {
    // Truncated by the snapshot length, or not DNS: no evidence either way.
    return null;
  }
}
