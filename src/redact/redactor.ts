// This folder implements `--redact`. `pseudonyms.ts` generates the pseudonyms, and `kinds.ts` lists which fields and members get which
// kind.
//
// - `redact-frame.ts` rewrites a decoded message, with `frame-pseudonyms.ts` for its strings (`linked-names.ts` in extracts) and
//   `redact-batches.ts` for its records.
// - `redact-record.ts` rewrites output rows and the texts of diagnostics.

import type { ValueKind } from '../contract/value-kind.ts';
import type { Diagnostic } from '../diagnostics.ts';
import type { DecodedExchange } from '../pipeline/kafka/decoded-exchange.ts';
import type { ConnectionName, Frame, KafkaConnection } from '../pipeline/kafka/exchange.ts';
import { brokerDefaultsIn } from '../protocol/decode/configs.ts';
import type { Decoded } from '../protocol/decode/decoded.ts';
import { encodingHint } from '../protocol/decode/encoding-hint.ts';
import type { Forwarded } from '../protocol/decode/forwarded.ts';
import { maskQuotedNumbers } from '../protocol/decode/secret-masking.ts';
import { DESCRIBE_CONFIGS } from '../protocol/schema/api-keys.ts';
import { SIZE_PREFIX_BYTES } from '../protocol/schema/headers.ts';
import type { Message } from '../wording/message.ts';
import { pseudonymAt } from './frame-pseudonyms.ts';
import { linkedPseudonymAt } from './linked-names.ts';
import type { Pseudonyms } from './pseudonyms.ts';
import { redactDecoded } from './redact-frame.ts';
import { pseudonymOf, redactedText, redactMessage, redactRow } from './redact-record.ts';

/**
 * Replaces client ids, addresses, names and values with pseudonyms, just before anything is printed. The output can then be shared, and
 * still shows which items belong together. Config keys, codes, broker ids, ports, times and positions in captures are kept.
 */
export class Redactor {
  readonly #pseudonyms: Pseudonyms;

  constructor(pseudonyms: Pseudonyms) {
    this.#pseudonyms = pseudonyms;
  }

  /** A redacted copy of the exchange, which owns its bytes and tapes. */
  exchange(decoded: DecodedExchange, { isForExtract = false } = {}): DecodedExchange {
    const nameAt = isForExtract ? linkedPseudonymAt : pseudonymAt;
    const { exchange, sasl, forwarded } = decoded;
    const request = decoded.request && redactDecoded(decoded.request, this.#pseudonyms, decoded.context, nameAt);
    const response = decoded.response && redactDecoded(decoded.response, this.#pseudonyms, decoded.context, nameAt);
    return {
      ...decoded,
      exchange: {
        ...exchange,
        connection: this.connection(exchange.connection),
        duplicateOf: exchange.duplicateOf && this.#endpoints(exchange.duplicateOf),
        parts: undefined,
        clientId: this.#clientId(exchange.clientId),
        request: exchange.request && redactFrame(exchange.request, request),
        response: exchange.response && redactFrame(exchange.response, response),
      },
      request,
      response,
      ...(exchange.apiKey === DESCRIBE_CONFIGS && decoded.response && { brokerDefaults: new Set(brokerDefaultsIn(decoded.response)) }),
      encodingHints: {
        request: decoded.request && encodingHint(decoded.request, exchange.request?.followingBytes),
        response: decoded.response && encodingHint(decoded.response, exchange.response?.followingBytes),
      },
      sasl: sasl && { ...sasl, user: sasl.user && this.#pseudonyms.of('user', sasl.user) },
      forwarded: forwarded && this.#forwarded(forwarded),
      // The records are now zeroed, and the context would reveal the real names of topic ids.
      context: null,
    };
  }

  diagnostic(diagnostic: Diagnostic): Diagnostic {
    const { connection } = diagnostic;
    const text = diagnostic.code === 'body-malformed' ? maskQuotedNumbers(diagnostic.message) : diagnostic.message;
    const message = redactMessage(text, this.#pseudonyms);
    return { ...diagnostic, message, ...(connection === undefined ? {} : { connection: redactMessage(connection, this.#pseudonyms) }) };
  }

  readonly value = (kind: ValueKind, value: string): string => pseudonymOf(kind, value, this.#pseudonyms);

  message(message: Message): string {
    return redactedText(message, this.#pseudonyms);
  }

  row<Row extends object>(row: Row): Row {
    return redactRow(row, this.#pseudonyms);
  }

  connection(connection: KafkaConnection): KafkaConnection {
    const { client, server, redirected, proxiedFor, beforeNat, forwardedTo, serverName, principal = null } = connection;
    return {
      ...connection,
      client: this.#pseudonyms.endpoint(client),
      server: this.#pseudonyms.endpoint(server),
      principal: principal && this.#pseudonyms.principal(principal),
      ...(beforeNat === undefined ? {} : { beforeNat: this.#endpoints(beforeNat) }),
      ...(redirected === undefined
        ? {}
        : { redirected: [this.#pseudonyms.endpoint(redirected[0]), this.#pseudonyms.endpoint(redirected[1])] }),
      ...(forwardedTo === undefined ? {} : { forwardedTo: this.#pseudonyms.endpoint(forwardedTo) }),
      ...(serverName === undefined ? {} : { serverName: this.#pseudonyms.host(serverName) }),
      ...(proxiedFor === undefined ? {} : { proxiedFor: this.#pseudonyms.endpoint(proxiedFor) }),
    };
  }

  #endpoints<Name extends ConnectionName>(name: Name): Name {
    return { ...name, client: this.#pseudonyms.endpoint(name.client), server: this.#pseudonyms.endpoint(name.server) };
  }

  #clientId(clientId: Uint8Array | null): Uint8Array | null {
    return clientId && Buffer.from(this.#pseudonyms.of('client', Buffer.from(clientId).toString('utf8')));
  }

  /** The client's address is dropped: it is stored as raw bytes, and a pseudonym in that form would look like a real address. */
  #forwarded(forwarded: Forwarded): Forwarded {
    const { clientId, principal, request, response } = forwarded;
    return {
      ...forwarded,
      clientId: this.#clientId(clientId),
      principal: principal && this.#pseudonyms.principal(principal),
      clientAddress: null,
      request: request && redactDecoded(request, this.#pseudonyms),
      response: response && redactDecoded(response, this.#pseudonyms),
    };
  }
}

/** The frame of a redacted message. A frame that wasn't decoded is zeroed. */
function redactFrame(frame: Frame, decoded: Decoded | null): Frame {
  if (decoded === null) return { ...frame, bytes: new Uint8Array(frame.bytes.length) };
  const missing = SIZE_PREFIX_BYTES + frame.size - frame.bytes.length;
  return { ...frame, bytes: decoded.bytes, size: decoded.length + missing - SIZE_PREFIX_BYTES, originalSize: frame.size };
}
