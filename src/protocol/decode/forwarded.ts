import { int16, int32 } from '../../base/wire/bytes.ts';
import { requestHeaderVersion } from '../schema/headers.ts';
import type { MessageSide, Schemas } from '../schema/schemas.ts';
import { clientIdMayBeSecret, MASKED_CLIENT_ID } from '../schema/secret-client-ids.ts';
import { contentBuffer, contentBytes, textAt } from './content.ts';
import { FrameDecoder } from './decode-frame.ts';
import { type Decoded, Word } from './decoded.ts';
import { usableMessage } from './secret-masking.ts';
import { auxAt, bodyEntry, memberEntry, NO_ENTRY } from './walk.ts';

/** Offsets of the fields in a request header. */
const API_VERSION_OFFSET = 2;
const CORRELATION_ID_OFFSET = 4;
const CLIENT_ID_OFFSET = 8;
const FIXED_HEADER_BYTES = 10;
const IPV4_BYTES = 4;
const IPV6_BYTES = 16;

/** A request that a broker forwards to the controller in an Envelope (KIP-590), and its response. */
export interface Forwarded {
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly correlationId: number;
  /** The raw client id, which need not be UTF-8; null if the request has none. */
  readonly clientId: Uint8Array | null;
  /** The original sender, such as `User:alice`; null if the Envelope has no principal, or serializes it in a custom format. */
  readonly principal: string | null;
  /** The client's address, 4 or 16 bytes; null if the field has another length. */
  readonly clientAddress: Uint8Array | null;
  /** Offsets count from the start of the Envelope's frame. Null if no schema fits the version. */
  readonly request: Decoded | null;
  readonly response: Decoded | null;
}

/** Decodes the messages inside Envelopes. Tapes are reused, so a result is valid only until the next call. */
export class ForwardedDecoder {
  readonly #schemas: Schemas;
  readonly #showSecrets: boolean;
  readonly #requests = new FrameDecoder();
  readonly #responses = new FrameDecoder();
  readonly #principals = new FrameDecoder();

  constructor(schemas: Schemas, showSecrets = false) {
    this.#schemas = schemas;
    this.#showSecrets = showSecrets;
  }

  /** Returns null if `requestData` is missing or too short for a request header. */
  decode(request: Decoded, response: Decoded | null): Forwarded | null {
    const data = member(request, 'requestData');
    if (data === NO_ENTRY || contentBytes(request, data) < FIXED_HEADER_BYTES) return null;
    const header = contentBuffer(request, data);
    const apiKey = int16(header, 0);
    const apiVersion = int16(header, API_VERSION_OFFSET);
    return {
      apiKey,
      apiVersion,
      correlationId: int32(header, CORRELATION_ID_OFFSET),
      clientId: requestHeaderVersion(apiKey, apiVersion) === 0 ? null : clientIdOf(header, apiKey),
      principal: this.#principal(request),
      clientAddress: addressOf(request),
      request: this.#message(apiKey, apiVersion, 'request', request, data, this.#requests),
      response: response && this.#message(apiKey, apiVersion, 'response', response, member(response, 'responseData'), this.#responses),
    };
  }

  #message(apiKey: number, version: number, side: MessageSide, outer: Decoded, data: number, decoder: FrameDecoder): Decoded | null {
    const plan = this.#schemas.embeddedPlan(apiKey, version, side);
    if (plan === null || data === NO_ENTRY || auxAt(outer, data) < 0) return null;
    const { bytes, origin, tape } = outer;
    const message = decoder.decodeInside(plan, bytes, origin, origin + auxAt(outer, data), origin + (tape[data + Word.end] as number));
    return usableMessage(message, this.#showSecrets);
  }

  /** Reads the format of `DefaultKafkaPrincipalBuilder`. Brokers with a custom principal builder may write another. */
  #principal(request: Decoded): string | null {
    const data = member(request, 'requestPrincipal');
    if (data === NO_ENTRY || contentBytes(request, data) < 2) return null;
    const bytes = contentBuffer(request, data);
    const plan = this.#schemas.dataPlan('DefaultPrincipalData', int16(bytes, 0));
    if (plan === null) return null;
    const decoded = this.#principals.decodeInside(plan, bytes, 0, 0, bytes.length);
    if (decoded.error !== null || decoded.trailingBytes > 0) return null;
    return `${textAt(decoded, member(decoded, 'type'))}:${textAt(decoded, member(decoded, 'name'))}`;
  }
}

function member(decoded: Decoded, name: string): number {
  return memberEntry(decoded, bodyEntry(decoded), name);
}

function clientIdOf(header: Uint8Array, apiKey: number): Uint8Array | null {
  const length = int16(header, CLIENT_ID_OFFSET);
  if (length < 0) return null;

  const end = FIXED_HEADER_BYTES + length;
  const clientId = header.subarray(FIXED_HEADER_BYTES, end);
  return clientIdMayBeSecret(clientId, apiKey, header.length - end) ? MASKED_CLIENT_ID : clientId;
}

function addressOf(request: Decoded): Uint8Array | null {
  const data = member(request, 'clientHostAddress');
  const bytes = data === NO_ENTRY ? 0 : contentBytes(request, data);
  return bytes === IPV4_BYTES || bytes === IPV6_BYTES ? contentBuffer(request, data) : null;
}
