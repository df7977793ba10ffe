import { isNonSecretBrokerConfig, isNonSecretOtherConfig } from '../schema/broker-configs.ts';
import { Kind } from '../schema/plan.ts';
import { contentBytes, textAt } from './content.ts';
import { type Decoded, ENTRY_WORDS } from './decoded.ts';
import { secretEntries } from './secrets.ts';
import { bodyEntry, memberEntry, nextAt, nodeAt } from './walk.ts';

/** A field that holds a secret. */
export interface SecretField {
  /** `resources[0].configs[2].value` */
  readonly path: string;
  /** The config key, if that makes the field a secret; otherwise null. */
  readonly key: string | null;
}

/**
 * The fields of a message that hold secrets, in wire order. These are fewer than the output hides: an empty value is no secret, and neither
 * is a config that Kafka defines as plain. Kafka-on-Pulsar, for example, marks `num.partitions` as sensitive.
 */
export function secretFields(decoded: Decoded): Iterable<SecretField> {
  const secrets = secretEntries(decoded, false);
  return secrets === null && decoded.inlineSecrets === undefined ? [] : fieldsOf(decoded, secrets);
}

/** Yields one field at a time, since a crafted frame may have millions. */
function* fieldsOf(decoded: Decoded, secrets: ReadonlySet<number> | null): Generator<SecretField> {
  const isWanted = (index: number) => Boolean(secrets?.has(index) || decoded.inlineSecrets?.starts.has(index));

  for (const { index, path, parent } of entriesWithPaths(decoded, isWanted)) {
    if (contentBytes(decoded, index) === 0) continue;

    // For other secrets, such as a SCRAM credential, the sibling field `name` is a user name and not a config key.
    const isSecretConfig = secrets?.has(index) && nodeAt(decoded, index).jsonName === 'value';
    const key = isSecretConfig ? textAt(decoded, memberEntry(decoded, parent, 'name')) : null;
    if (key === null || !(isNonSecretBrokerConfig(key) || isNonSecretOtherConfig(key))) yield { path, key };
  }
}

/** `index` and `parent` are tape entries. */
interface PlacedEntry {
  readonly index: number;
  readonly path: string;
  readonly parent: number;
}

/** The wanted entries in the body of a message. They must have no children. */
function entriesWithPaths(decoded: Decoded, isWanted: (index: number) => boolean): Generator<PlacedEntry> {
  function* inside(index: number, path: string, parent: number): Generator<PlacedEntry> {
    const isArray = nodeAt(decoded, index).kind === Kind.array;
    const until = Math.min(nextAt(decoded, index), decoded.tapeLength);
    for (let child = index + ENTRY_WORDS, ordinal = 0; child < until; child = nextAt(decoded, child), ordinal++) {
      const hasChildren = nextAt(decoded, child) > child + ENTRY_WORDS;
      if (!hasChildren && !isWanted(child)) continue;

      const { kind, jsonName } = nodeAt(decoded, child);
      if (kind === Kind.tags || kind === Kind.tag) {
        yield* inside(child, path, parent);
        continue;
      }

      const memberPath = path === '' ? jsonName : `${path}.${jsonName}`;
      const childPath = isArray ? `${path}[${ordinal}]` : memberPath;
      if (hasChildren) yield* inside(child, childPath, index);
      else yield { index: child, path: childPath, parent: index };
    }
  }
  return inside(bodyEntry(decoded), '', bodyEntry(decoded));
}
