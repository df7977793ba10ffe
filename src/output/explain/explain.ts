import { pluralizeRaw } from '../../base/text/quantities.ts';
import { decodeFrame } from '../../protocol/decode/decode-frame.ts';
import type { MessageContext } from '../../protocol/decode/message-context.ts';
import { smallestInstance } from '../../protocol/encode/smallest-instance.ts';
import type { MessageDefinition } from '../../protocol/schema/definition.ts';
import { apiNameOf } from '../../protocol/schema/enums.ts';
import type { MessagePlan } from '../../protocol/schema/plan.ts';
import type { MessageSide, Schemas } from '../../protocol/schema/schemas.ts';
import { hasVersion, parseVersions } from '../../protocol/schema/versions.ts';
import { ByteBuffer } from '../byte-buffer.ts';
import { paint, type Region, type Theme } from '../theme.ts';
import { byteLayout, legend } from '../tree/hex.ts';
import { MessageTree } from '../tree/message-tree.ts';
import { regionOrder } from '../tree/regions.ts';
import { wrapLine } from '../tree/wrap-line.ts';
import { wrapText } from '../wrap.ts';
import { schemaJson } from './schema-json.ts';

/** Which API version to explain, and how to format the text. */
export interface ExplainOptions {
  readonly apiKey: number;
  readonly version: number;
  /** Explain only the request or only the response; null for both. */
  readonly side: MessageSide | null;
  /** The terminal's width, to which field descriptions are cut; null without a terminal. */
  readonly width: number | null;
  readonly theme: Theme;
  /** Decodes record batches; null if the API has none. */
  readonly context?: MessageContext | null;
}

/** A request or response to explain: its definition, its compiled decoding plan, and its smallest valid frame as an example. */
interface Sample {
  readonly definition: MessageDefinition;
  readonly plan: MessagePlan;
  readonly frame: Uint8Array;
}

const FACT_COLUMNS = 20;
/** The width at which text is wrapped if the output is not a terminal. */
const PROSE_COLUMNS = 100;
/** The regions in the legend of the byte layout. The example frames have no undecoded bytes. */
const pageRegions: ReadonlySet<Region> = new Set(regionOrder.filter((region) => region !== 'undecoded'));

/**
 * The text that `explain API` prints for one version. After general facts, it shows the byte layout, tree and schema of the smallest
 * valid request and response. Null if neither has a schema in this version.
 */
export function explainPage(schemas: Schemas, options: ExplainOptions): string | null {
  const { apiKey, version, side, theme } = options;
  const request = sampleOf(schemas, apiKey, version, 'request');
  const response = sampleOf(schemas, apiKey, version, 'response');
  if (request === null && response === null) return null;
  const lines = [
    paint(theme.heading, apiNameOf(apiKey)),
    ...wrapText(introduction(version, (request ?? response)?.plan.flexible ?? false), options.width ?? PROSE_COLUMNS),
    '',
    ...facts(apiKey, version, request, response),
    '',
    fitted(legend(pageRegions, false, theme), options.width),
    ...(request === null || side === 'response' ? [] : section('Request', request, options)),
    ...(response === null || side === 'request' ? [] : section('Response', response, options)),
  ];
  return `${lines.join('\n')}\n`;
}

/** The newest version of an API that has a schema; null if none has. */
export function newestVersion(schemas: Schemas, apiKey: number): number | null {
  const definition = schemas.definition(apiKey, 'request') ?? schemas.definition(apiKey, 'response');
  return definition && parseVersions(definition.validVersions).last;
}

function sampleOf(schemas: Schemas, apiKey: number, version: number, side: MessageSide): Sample | null {
  const definition = schemas.definition(apiKey, side);
  const plan = schemas.plan(apiKey, version, side);
  return definition && plan && { definition, plan, frame: smallestInstance(plan) };
}

function introduction(version: number, isFlexible: boolean): string {
  const lengths = isFlexible
    ? `Version ${version} is a flexible version, so every struct is terminated by a uvarint tagged-field count and strings and arrays carry compact length-plus-one prefixes.`
    : `Version ${version} is not a flexible version, so there are no tagged fields, strings carry an int16 length prefix, and byte arrays and arrays an int32 one.`;
  return `This page encodes the smallest legal instance of the request and the response: numeric fields are zero, strings and byte arrays are empty, every array carries exactly one sample element, and any records field holds one empty 61-byte RecordBatch v2. ${lengths} Sizes below include the leading int32 size prefix.`;
}

function facts(apiKey: number, version: number, request: Sample | null, response: Sample | null): string[] {
  const definition = (request ?? response)?.definition;
  const headers = [request && `req v${request.plan.headerVersion}`, response && `resp v${response.plan.headerVersion}`];
  const rows: [string, string][] = [
    ['API key', String(apiKey)],
    ['Encoded at', `v${version}`],
    ['Flexible versions', definition?.flexibleVersions ?? 'none'],
    ['Headers', headers.filter((text) => text !== null).join(', ')],
    ['Request versions', versionsText(request)],
    ['Response versions', versionsText(response)],
    ['Request size', sizeText(request)],
    ['Response size', sizeText(response)],
  ];
  return rows.map(([name, value]) => `- ${name.padEnd(FACT_COLUMNS)}- ${value}`);
}

/** The versions that Kafka 4 supports, and the others that captures of older releases may contain. */
function versionsText(sample: Sample | null): string {
  if (sample === null) return 'not in this version';
  const { validVersions, pageVersions = validVersions } = sample.definition;
  if (pageVersions === validVersions) return validVersions;
  const { first, last } = parseVersions(validVersions);
  const older: number[] = [];
  for (let version = first; version <= last; version++) if (!hasVersion(pageVersions, version)) older.push(version);
  return `${pageVersions} (Kafka 4), ${older.join(', ')} (older releases, decoded as well)`;
}

function sizeText(sample: Sample | null): string {
  return sample === null ? 'not in this version' : pluralizeRaw(sample.frame.length, 'byte');
}

function section(title: 'Request' | 'Response', { definition, plan, frame }: Sample, options: ExplainOptions): string[] {
  const { theme, width, version, context = null } = options;
  const { name, headerVersion } = plan;
  const decoded = decodeFrame(plan, frame, 0, frame.length);
  const tree = new ByteBuffer();
  new MessageTree(tree, { width, about: true, depth: null, sample: true, theme }).print(decoded, {
    endOffset: frame.length,
    leftOut: null,
    redacted: null,
    missing: null,
    context,
  });
  const heading = (text: string) => paint(theme.heading, text);
  return [
    '',
    heading(title),
    `${name} v${version}, ${title.toLowerCase()} header v${headerVersion}, ${pluralizeRaw(frame.length, 'byte')} on the wire`,
    '',
    ...byteLayout({ bytes: frame, origin: 0, length: frame.length, decoded, redacted: null }, theme),
    '',
    heading('object tree'),
    Buffer.from(tree.view()).toString().trimEnd(),
    '',
    heading('kafka message schema (.json)'),
    ...schemaJson(definition, version).map((line) => fitted(line, width)),
  ];
}

/** Wraps a line that is too long for the terminal, and indents its continuation. */
function fitted(line: string, width: number | null): string {
  return width === null ? line : wrapLine(line, width, `${/^ */.exec(line)}    `);
}
