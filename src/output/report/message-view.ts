import { pluralizeRaw } from '../../base/text/quantities.ts';
import { uuidAt } from '../../protocol/decode/content.ts';
import { type Decoded, ENTRY_WORDS } from '../../protocol/decode/decoded.ts';
import { ForwardedDecoder } from '../../protocol/decode/forwarded.ts';
import { MessageContext } from '../../protocol/decode/message-context.ts';
import { auxAt, nodeAt } from '../../protocol/decode/walk.ts';
import { DESCRIBE_CONFIGS, ENVELOPE } from '../../protocol/schema/api-keys.ts';
import { apiNameOf } from '../../protocol/schema/enums.ts';
import { SIZE_PREFIX_BYTES } from '../../protocol/schema/headers.ts';
import { Kind } from '../../protocol/schema/plan.ts';
import type { Schemas } from '../../protocol/schema/schemas.ts';
import { newerVersionText } from '../../wording/reasons.ts';
import { schemaJson } from '../explain/schema-json.ts';
import { quoteUtf8Within } from '../text.ts';
import { messageRows } from '../tree/message-rows.ts';
import { decodedRegions, type RegionRun, undecodedRegions } from '../tree/regions.ts';
import type { TreeRow } from '../tree/tree-row.ts';
import { type ConfigTable, configTables } from './config-tables.ts';
import type { ByteRange, Report } from './report.ts';
import { decodeRestored, restoredBytes, type VisibleFrame } from './visible-frame.ts';

/** Selects the request or the response of an exchange in a report. */
export interface MessageChoice extends Pick<Report, 'topicNames' | 'isRedacted'> {
  /** Null if the capture has only the response. */
  readonly request: VisibleFrame | null;
  /** Null to choose the request. */
  readonly response: VisibleFrame | null;
  readonly correlationId: number;
}

export type FieldRow = Omit<TreeRow, 'value'> & { readonly value: string };

/** A message as bytes and as a tree. */
export interface MessageView {
  readonly bytes: Uint8Array;
  readonly hidden: readonly ByteRange[];
  readonly regions: readonly RegionRun[];
  readonly rows: readonly FieldRow[];
  /** Set for a DescribeConfigs response with at least one resource. `missing` says why it was not decoded to its end. */
  readonly configs: { readonly tables: readonly ConfigTable[]; readonly missing: string | null } | null;
  /** Set if the message was decoded with the schema of an older version. */
  readonly versionNote: string | null;
  /** Kafka's definition of the message, as JSON with comments; null where none is known. */
  readonly schema: string | null;
}

/** A longer value is truncated. The byte view beside the tree shows all of it. */
const TEXT_COLUMNS = 4000;

export function messageView(schemas: Schemas, choice: MessageChoice): MessageView {
  const { request, response, correlationId, topicNames, isRedacted } = choice;
  const side = response === null ? 'request' : 'response';
  const frame = response ?? request;
  if (frame === null) throw new Error('an exchange has neither a request nor a response');

  const { facts } = frame;
  const { apiKey, version, hidden, missing } = facts;

  const bytes = restoredBytes(frame, side, correlationId);
  const definition = schemas.definition(apiKey, side);
  const schema = definition && schemaJson(definition, version).join('\n');
  const decoded = decodeRestored(schemas, facts, side, bytes);
  if (decoded === null)
    return { bytes, hidden, regions: [...undecodedRegions(bytes.length)], rows: [], configs: null, versionNote: null, schema };

  const rows: FieldRow[] = [];
  // Redaction overwrites byte fields with zeros, so don't try to interpret them.
  const context = isRedacted ? null : new NamedTopics(topicNames);
  const addRows = (message: Decoded, endOffset: number) =>
    messageRows(
      message,
      { endOffset, redacted: hiddenEntries(message, hidden), leftOut: null, missing, context },
      { depth: null, sample: false, headersOnly: true },
      { row: (row) => rows.push({ ...row, value: valueText(row) }) },
    );

  addRows(decoded, facts.size + SIZE_PREFIX_BYTES);
  if (apiKey === ENVELOPE && hiddenEntries(decoded, hidden).size === 0) {
    const forwarded = forwardedMessage(schemas, choice, decoded);
    if (forwarded !== null) addRows(forwarded, forwarded.length);
  }

  const configs = apiKey === DESCRIBE_CONFIGS && side === 'response' ? describedConfigs(decoded, frame) : null;
  const versionNote = decoded.plan.isForNewerVersion ? `${apiNameOf(apiKey)} ${newerVersionText(version, decoded.plan.version)}.` : null;
  return { bytes, hidden, regions: [...decodedRegions(decoded)], rows, configs, versionNote, schema };
}

/** The message inside an Envelope request or response. Only the request says which API it has, so no part of the request may be hidden. */
function forwardedMessage(schemas: Schemas, { request, response, correlationId }: MessageChoice, envelope: Decoded): Decoded | null {
  if (request === null) return null;

  const envelopeRequest = decodeRestored(schemas, request.facts, 'request', restoredBytes(request, 'request', correlationId));
  if (envelopeRequest === null || hiddenEntries(envelopeRequest, request.facts.hidden).size > 0) return null;

  const decoder = new ForwardedDecoder(schemas);
  if (response === null) return decoder.decode(envelopeRequest, null)?.request ?? null;
  return decoder.decode(envelopeRequest, envelope)?.response ?? null;
}

function describedConfigs(response: Decoded, { facts }: VisibleFrame): MessageView['configs'] {
  const tables = configTables(response, facts.brokerDefaults);
  if (tables.length === 0) return null;
  return { tables, missing: facts.missing ?? response.error?.message ?? null };
}

/** The tape entries of the string and byte fields whose contents are hidden. */
function hiddenEntries(decoded: Decoded, hidden: readonly ByteRange[]): Set<number> {
  const starts = new Set(hidden.map(([start]) => start));
  const entries = new Set<number>();
  for (let index = 0; index < decoded.tapeLength; index += ENTRY_WORDS) {
    const { kind } = nodeAt(decoded, index);
    if ((kind === Kind.string || kind === Kind.bytes) && starts.has(auxAt(decoded, index))) entries.add(index);
  }
  return entries;
}

function valueText({ value }: TreeRow): string {
  if (typeof value !== 'object') return String(value);
  const { form, bytes, start, end } = value;
  // Hexadecimal digits would repeat the bytes beside the tree, and show the hidden ones as zeros.
  if (form === 'hex') return pluralizeRaw(end - start, 'byte');
  const { text, cutBytes } = quoteUtf8Within(bytes, start, end, TEXT_COLUMNS);
  return cutBytes === 0 ? text : `${text}…+${cutBytes}B`;
}

class NamedTopics extends MessageContext {
  readonly #names: Report['topicNames'];

  constructor(names: Report['topicNames']) {
    super();
    this.#names = names;
  }

  override topicName(decoded: Decoded, index: number): string | null {
    return this.#names[uuidAt(decoded, index)] ?? super.topicName(decoded, index);
  }
}
