import { utf8Text } from '../base/wire/text.ts';
import type { PastedFrame } from '../paste/pasted-frame.ts';
import { decodedAsVersion } from '../protocol/decode/newer-version.ts';
import type { StructValue } from '../protocol/decode/values.ts';
import { apiNameOf } from '../protocol/schema/enums.ts';
import { recordTail } from './exchange-members.ts';
import type { ErrorRecord, ForwardedRecord, UnknownTagRecord } from './records.ts';
import type { Count, Integer } from './scalars.ts';

/** One frame given to the `decode` command. Offsets count from its first byte, even if it has no size prefix. */
export interface FrameLine {
  readonly type: 'frame';
  readonly side: 'request' | 'response';
  readonly apiKey: Integer;
  readonly apiName: string;
  /** The message's version. The body was decoded in it, unless `decodedAsVersion` is present. */
  readonly apiVersion: Integer;
  /** Present if `apiVersion` is newer than kafka-dissect knows: the older version whose schema fits, and was used for decoding. */
  readonly decodedAsVersion?: Integer;
  /** For a response without its request or `--api-version`: the versions in which it decodes exactly to its last byte. */
  readonly fittingVersions?: readonly Integer[];
  /** Null for a response body that was given without its header. */
  readonly correlationId: Integer | null;
  /** For a response, the client id of its request. */
  readonly clientId: string | null;
  /** The value of the size prefix; null if the frame has none. */
  readonly size: Integer | null;
  /**
   * The body, in the same form as `request` or `response` of an exchange. Null if none of it was decoded, as in a version that no schema fits.
   */
  readonly body: StructValue | null;
  /** The message inside an Envelope. */
  readonly forwarded?: ForwardedRecord;
  /** Where decoding stopped. */
  readonly error?: ErrorRecord;
  readonly unknownTags?: readonly UnknownTagRecord[];
  /** Bytes after the end of the body. */
  readonly trailingBytes?: Count;
  /** The number of fields of a malformed message whose text is replaced by asterisks, or whose number by -1, since they may hold a secret. */
  readonly maskedFields?: Count;
}

/** All members but the bodies. */
export function frameHead(frame: PastedFrame): Omit<FrameLine, 'body' | 'forwarded'> {
  const { side, apiKey, apiVersion, fittingVersions, correlationId, clientId, size, decoded } = frame;
  const schemaVersion = decodedAsVersion(decoded);
  return {
    type: 'frame',
    side,
    apiKey,
    apiName: apiNameOf(apiKey),
    apiVersion,
    ...(schemaVersion !== undefined && { decodedAsVersion: schemaVersion }),
    ...(fittingVersions && { fittingVersions }),
    correlationId,
    clientId: clientId && utf8Text(clientId),
    size,
    ...recordTail({ request: null, response: null, [side]: decoded, sasl: null, leftOut: null }),
    ...(decoded?.trailingBytes ? { trailingBytes: decoded.trailingBytes } : {}),
    ...(decoded?.masking?.fields.length ? { maskedFields: decoded.masking.fields.length } : {}),
  };
}
