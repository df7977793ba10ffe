import { DESCRIBE_CONFIGS, SASL_AUTHENTICATE, SASL_HANDSHAKE } from '../schema/api-keys.ts';
import { TOPIC, UNKNOWN_TYPE } from '../schema/enums.ts';
import { Kind, type PlanNode } from '../schema/plan.ts';
import { findToken } from '../schema/sasl-tokens.ts';
import { contentBytes, textAt } from './content.ts';
import { type Decoded, ENTRY_WORDS, Word } from './decoded.ts';
import { isSecretConfig, isSecretKey, mayBeSecretKey, mayHoldSecret } from './secret-keys.ts';
import { auxAt, NO_ENTRY, nextAt, nodeAt } from './walk.ts';

/** Fields that hold secrets whatever their value, by API. An envelope holds a whole message, with all that may be in it. */
const secretFields: ReadonlyMap<number, readonly string[]> = new Map([
  [38, ['hmac']],
  [39, ['hmac']],
  [40, ['hmac']],
  [41, ['hmac']],
  [51, ['salt', 'saltedPassword']],
  [58, ['requestData', 'responseData']],
]);
const saslFields: readonly string[] = ['authBytes'];

const NO_NODE = -1;

/** APIs whose messages hold configs: CreateTopics, DescribeConfigs, AlterConfigs, IncrementalAlterConfigs. */
export const configApis: ReadonlySet<number> = new Set([19, DESCRIBE_CONFIGS, 33, 44]);

/**
 * Tape indexes of the fields whose contents must not be shown; null where there are none. Null values are no secrets. A described config is
 * hidden with its synonyms where it is marked as sensitive, has a secret's name, or was cut before the mark; in a request the key
 * decides ({@link isSecretConfig}). With `showSecrets` only SASL tokens are hidden.
 */
export function secretEntries(decoded: Decoded, showSecrets: boolean): ReadonlySet<number> | null {
  const { apiKey } = decoded.plan;
  if (apiKey === SASL_AUTHENTICATE) return entriesOf(decoded, saslFields);
  if (showSecrets) return null;
  const names = secretFields.get(apiKey);
  if (names !== undefined) return entriesOf(decoded, names);
  if (!configApis.has(apiKey)) return null;
  for (const node of decoded.plan.nodes) {
    if (node.kind !== Kind.struct || member(node, 'name') === null || member(node, 'value') === null) continue;
    if (member(node, 'isSensitive') !== null) {
      decoded.sensitive ??= { entries: sensitiveValues(decoded, node) };
      return decoded.sensitive.entries;
    }
    if (decoded.plan.side === 'request') return secretKeyValues(decoded, node);
  }
  return null;
}

/** Whether what can't be decoded of an API's messages must not be shown either: a secret may be in it. */
export function mayHoldSecrets(apiKey: number, showSecrets: boolean): boolean {
  if (apiKey === SASL_AUTHENTICATE || apiKey === SASL_HANDSHAKE) return true;
  return !showSecrets && (secretFields.has(apiKey) || configApis.has(apiKey));
}

/** Whether a frame of any API has undecoded bytes and contains a SASL token, as when too large a size makes it include the next frame. */
export function mayLeaveTokenUndecoded({ bytes, origin, length, error, trailingBytes }: Decoded): boolean {
  return (error !== null || trailingBytes > 0) && findToken(bytes.subarray(origin, origin + length)) >= 0;
}

/**
 * Offset from which the contents of unknown tagged fields must not be shown. A length that is too small leaves the rest of a secret to be
 * read as such fields, and then the frame doesn't fit its schema.
 */
export function secretTagsOffset(decoded: Decoded): number {
  const { unknownTags, error, trailingBytes } = decoded;
  const isSuspect = unknownTags.length > 0 && (error !== null || trailingBytes > 0);
  const [first] = (isSuspect && secretEntries(decoded, false)) || [];
  return first === undefined ? Number.POSITIVE_INFINITY : auxAt(decoded, first);
}

/** Whether a field of this name may hold a secret in an API's messages. */
export function mayBeSecret(apiKey: number, jsonName: string): boolean {
  const names = apiKey === SASL_AUTHENTICATE ? saslFields : secretFields.get(apiKey);
  return names?.includes(jsonName) ?? (configApis.has(apiKey) && jsonName === 'value');
}

function member(struct: PlanNode, jsonName: string): PlanNode | null {
  return struct.fields.find((field) => field.jsonName === jsonName) ?? null;
}

/** Id of a struct's member; {@link NO_NODE} where it has none of that name. */
function idOf(struct: PlanNode, jsonName: string): number {
  return member(struct, jsonName)?.id ?? NO_NODE;
}

/** Entries of the fields with these names that aren't null. */
function entriesOf(decoded: Decoded, jsonNames: readonly string[]): ReadonlySet<number> | null {
  const found = new Set<number>();
  for (let index = 0; index < decoded.tapeLength; index += ENTRY_WORDS) {
    if (jsonNames.includes(nodeAt(decoded, index).jsonName) && auxAt(decoded, index) >= 0) found.add(index);
  }
  return orNull(found);
}

/** Values, and those of their synonyms, of the structs `config` that are sensitive by mark or name. One pass: `IsSensitive` stands between. */
function sensitiveValues(decoded: Decoded, config: PlanNode): ReadonlySet<number> | null {
  const { tape, tapeLength } = decoded;
  const name = idOf(config, 'name');
  const value = idOf(config, 'value');
  const flag = idOf(config, 'isSensitive');
  const synonym = member(config, 'synonyms')?.element ?? null;
  const synonymValue = synonym === null ? NO_NODE : idOf(synonym, 'value');
  const found = new Set<number>();
  let key = NO_ENTRY;
  let undecided = NO_ENTRY;
  let isSensitive = false;
  for (let index = 0; index < tapeLength; index += ENTRY_WORDS) {
    // Every entry of a response passes here: `npm run bench -- --only dense`.
    const id = tape[index] as number;
    if (id === name) {
      key = index;
    } else if (id === value) {
      undecided = (tape[index + Word.aux] as number) < 0 ? NO_ENTRY : index;
    } else if (id === flag) {
      isSensitive = tape[index + Word.aux] !== 0 || isUnmarkedSecret(decoded, key, undecided);
      if (isSensitive && undecided !== NO_ENTRY) found.add(undecided);
      undecided = NO_ENTRY;
    } else if (id === synonymValue && isSensitive && (tape[index + Word.aux] as number) >= 0) {
      found.add(index);
    }
  }
  if (undecided !== NO_ENTRY) found.add(undecided);
  return orNull(found);
}

/** Whether the entries `key` and `value` of a described config are a secret by name. An empty value is none, nor is a number or a boolean. */
export function isUnmarkedSecret(decoded: Decoded, key: number, value: number): boolean {
  if (value === NO_ENTRY || !mayBeSecretKey(decoded.bytes, decoded.origin + (decoded.tape[key + Word.end] as number))) return false;
  return contentBytes(decoded, value) > 0 && isSecretKey(textAt(decoded, key) ?? '') && mayHoldSecret(typeAfter(decoded, value));
}

/** The type that follows the value of a described config, from DescribeConfigs v3 on. */
function typeAfter(decoded: Decoded, value: number): number {
  if (decoded.plan.apiKey !== DESCRIBE_CONFIGS || decoded.plan.version < 3) return UNKNOWN_TYPE;
  for (let index = value; index < decoded.tapeLength; index = nextAt(decoded, index))
    if (nodeAt(decoded, index).jsonName === 'configType') return auxAt(decoded, index);
  return UNKNOWN_TYPE;
}

/** Values of the structs `config` whose name is that of a secret. What CreateTopics sets is of topics; the others name the type before. */
function secretKeyValues(decoded: Decoded, config: PlanNode): ReadonlySet<number> | null {
  const { tape, tapeLength } = decoded;
  const name = member(config, 'name')?.id;
  const value = member(config, 'value')?.id;
  const type = decoded.plan.nodes.find(({ jsonName }) => jsonName === 'resourceType')?.id;
  const found = new Set<number>();
  let resourceType = TOPIC;
  let key = NO_ENTRY;
  for (let index = 0; index < tapeLength; index += ENTRY_WORDS) {
    const id = tape[index + Word.node];
    if (id === name) key = index;
    else if (id === type) resourceType = auxAt(decoded, index);
    else if (id === value && auxAt(decoded, index) >= 0 && isSecretConfig(resourceType, textAt(decoded, key) ?? '')) found.add(index);
  }
  return orNull(found);
}

function orNull(found: Set<number>): ReadonlySet<number> | null {
  return found.size === 0 ? null : found;
}
