import type { MemoryLimit } from '../../configs/recent/memory-limit.ts';
import { numberAt, textAt, uuidAt } from '../../protocol/decode/content.ts';
import { type Decoded, ENTRY_WORDS } from '../../protocol/decode/decoded.ts';
import { batchesAt } from '../../protocol/decode/records/batch-headers.ts';
import { auxAt, bodyEntry, byteRangeOf, isUnknownTag, nextAt, nodeAt } from '../../protocol/decode/walk.ts';
import { Kind, type MessagePlan, type PlanNode } from '../../protocol/schema/plan.ts';

/**
 * How a field is compared with its last value.
 *
 * - `key`: it names the group, topic or partition to which the following fields belong.
 * - `nested`: only the fields inside it are compared.
 * - `tags`: the tagged fields inside it are compared, and so is their number.
 * - `rising`: only a lower value is a change.
 * - `equal`: any other value is a change. That is the default, so a field of a future version is not overlooked.
 * - `ignored`: it is not compared.
 */
type Rule = 'key' | 'nested' | 'tags' | 'rising' | 'equal' | 'ignored';

const KEY_FIELDS = new Set(['groupId', 'name', 'topic', 'topicId', 'index', 'partition', 'partitionIndex']);
const PARTITION_LISTS = new Set(['topics', 'topicData', 'responses', 'partitions', 'partitionData', 'partitionResponses']);
const RISING_FIELDS = new Set([
  'baseOffset',
  'fetchOffset',
  'committedOffset',
  'highWatermark',
  'lastStableOffset',
  'logStartOffset',
  'currentMetadataOffset',
  'sessionEpoch',
  'shareSessionEpoch',
]);
/** These vary in steady traffic. The Java consumer, for example, forgets a partition whenever it has records of it buffered. */
const IGNORED_FIELDS = new Set([
  'timeoutMs',
  'maxWaitMs',
  'logAppendTimeMs',
  'commitTimestamp',
  'committedMetadata',
  'forgottenTopicsData',
  'abortedTransactions',
  'acknowledgementBatches',
  'acquiredRecords',
  'taskOffsets',
  'taskEndOffsets',
]);
/** The `preferredReadReplica` of a response that doesn't redirect the consumer (KIP-392). */
const NO_REPLICA = -1;
/** The estimated memory of the numbers that are remembered for a partition, here and in `FetchProgress`. */
const LEVEL_BYTES = 800;

/** The rules of each plan, indexed by node id. */
const rulesByPlan = new WeakMap<MessagePlan, readonly Rule[]>();

/** A compound field is represented by its bytes, and produced records by their producer id and epoch. */
type Value = number | string | null;

export interface FieldChange {
  readonly field: PlanNode;
  readonly before: Value;
  readonly after: Value;
  readonly isBackwards: boolean;
}

/** How an exchange differs from the earlier ones. */
export interface Differences {
  /** It has a group, topic, partition or optional field for the first time. */
  isNew: boolean;
  readonly changes: FieldChange[];
}

/** The last values of the fields at one level of a message: the top, a group, a topic or a partition. */
class Level {
  readonly values = new Map<PlanNode, Value>();
  inner: Map<Value, Level> | null = null;
}

/** Remembers the fields of a series of exchanges with one API and version, separately for each group, topic and partition. */
export class LastValues {
  readonly #top = new Level();
  readonly #limit: MemoryLimit;

  /** Entries count towards `limit`, but are kept even beyond it. */
  constructor(limit: MemoryLimit) {
    this.#limit = limit;
  }

  /** Both messages must be decoded completely. */
  update(request: Decoded, response: Decoded): Differences {
    const differences: Differences = { isNew: false, changes: [] };
    // A response doesn't repeat the group of its request.
    const level = this.#updateFields(request, bodyEntry(request), this.#top, differences);
    this.#updateFields(response, bodyEntry(response), level, differences);
    return differences;
  }

  /** Compares the children of a tape entry. Returns the level of the last one. */
  #updateFields(message: Decoded, parent: number, outer: Level, differences: Differences): Level {
    const rules = rulesOf(message.plan);
    const end = nextAt(message, parent);
    let level = outer;
    for (let entry = parent + ENTRY_WORDS; entry < end; entry = nextAt(message, entry)) {
      const rule = rules[nodeAt(message, entry).id] as Rule;
      if (rule === 'ignored') continue;

      if (rule === 'key') level = this.#innerLevel(level, valueAt(message, entry), differences);
      else if (rule !== 'nested') this.#updateValue(message, entry, rule, level, differences);
      if (rule === 'nested' || rule === 'tags') this.#updateFields(message, entry, level, differences);
      // Unknown tags share one plan node, so they are told apart by their bytes.
      if (isUnknownTag(message, entry)) this.#innerLevel(level, bytesAt(message, entry), differences);
    }
    return level;
  }

  #innerLevel(outer: Level, key: Value, differences: Differences): Level {
    outer.inner ??= new Map();
    const known = outer.inner.get(key);
    if (known !== undefined) return known;

    const level = new Level();
    outer.inner.set(key, level);
    this.#limit.reserve(String(key), LEVEL_BYTES);
    differences.isNew = true;
    return level;
  }

  #updateValue(message: Decoded, entry: number, rule: Rule, { values }: Level, differences: Differences): void {
    const field = nodeAt(message, entry);
    const after = valueAt(message, entry);
    const last = values.get(field);
    if (after === last) return;

    // The heartbeats of KIP-848 have null for what is unchanged, and a partition with an error has -1 for its offsets.
    const isAbsent = after === null || (rule === 'rising' && after === -1 && message.hasErrorCode);
    if (isAbsent && last !== undefined) return;

    if (typeof after === 'string') this.#limit.reserve(after);
    values.set(field, after);

    if (last === undefined) differences.isNew ||= isUnusualAtFirst(field, after);
    else if (rule !== 'rising') differences.changes.push({ field, before: last, after, isBackwards: false });
    else if (Number(after) < Number(last)) differences.changes.push({ field, before: last, after, isBackwards: true });
  }
}

/** In a fetch session, a partition's first response may come long after its first request. It is shown only for these values. */
function isUnusualAtFirst({ kind, jsonName }: PlanNode, value: Value): boolean {
  if (kind === Kind.tags) return value !== 0;
  return jsonName === 'preferredReadReplica' && value !== NO_REPLICA;
}

function valueAt(message: Decoded, entry: number): Value {
  switch (nodeAt(message, entry).kind) {
    case Kind.int64:
      return numberAt(message, entry);
    case Kind.string:
      return textAt(message, entry);
    case Kind.uuid:
      return uuidAt(message, entry);
    case Kind.records: {
      const { producerId, producerEpoch } = batchesAt(message, entry, false);
      return `${producerId} ${producerEpoch}`;
    }
    case Kind.array:
    case Kind.struct:
    case Kind.bytes:
    case Kind.float64:
      return auxAt(message, entry) < 0 ? null : bytesAt(message, entry);
    default:
      return auxAt(message, entry);
  }
}

function bytesAt(message: Decoded, entry: number): string {
  return Buffer.from(message.bytes.subarray(...byteRangeOf(message, entry))).toString('latin1');
}

function rulesOf(plan: MessagePlan): readonly Rule[] {
  return rulesByPlan.getOrInsertComputed(plan, assignRules);
}

function assignRules({ nodes, side }: MessagePlan): readonly Rule[] {
  const listElements = new Set(nodes.filter(isPartitionList).map(({ element }) => element));
  return nodes.map((node) => (listElements.has(node) ? 'nested' : ruleOf(node, side)));
}

function isPartitionList({ jsonName, element }: PlanNode): boolean {
  return PARTITION_LISTS.has(jsonName) && element?.kind === Kind.struct;
}

function ruleOf(field: PlanNode, side: MessagePlan['side']): Rule {
  const { kind, jsonName } = field;
  if (kind === Kind.tags) return 'tags';
  if (kind === Kind.tag || isPartitionList(field)) return 'nested';
  if (kind === Kind.records && side === 'response') return 'ignored';
  // A request only returns the session id that a response gave it (KIP-227).
  if (IGNORED_FIELDS.has(jsonName) || (jsonName === 'sessionId' && side === 'request')) return 'ignored';
  if (KEY_FIELDS.has(jsonName)) return 'key';
  return RISING_FIELDS.has(jsonName) ? 'rising' : 'equal';
}
