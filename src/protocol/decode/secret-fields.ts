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

/** The fields of a message that hold secrets, in wire order. */
export function secretFields(decoded: Decoded): SecretField[] {
  const found: SecretField[] = [];
  forEachSecretField(decoded, (field) => found.push(field));
  return found;
}

/**
 * Visits the fields that hold secrets, in wire order. These are fewer than the output hides: an empty value is no secret, and neither is a
 * config that Kafka defines as plain. Kafka-on-Pulsar, for example, marks `num.partitions` as sensitive.
 */
export function forEachSecretField(decoded: Decoded, onField: (field: SecretField) => void): void {
  const secrets = secretEntries(decoded, false);
  const inline = decoded.inlineSecrets?.starts;
  if (secrets === null && inline === undefined) return;

  const isWanted = (index: number) => Boolean(secrets?.has(index) || inline?.has(index));
  forEachWithPath(decoded, isWanted, (index, path, parent) => {
    if (!secrets?.has(index)) return onField({ path, key: null });
    if (contentBytes(decoded, index) === 0) return;
    // For other secrets, such as a SCRAM credential, the sibling field `name` is a user name and not a config key.
    const isConfig = nodeAt(decoded, index).jsonName === 'value';
    const key = isConfig ? textAt(decoded, memberEntry(decoded, parent, 'name')) : null;
    if (key === null || !(isNonSecretBrokerConfig(key) || isNonSecretOtherConfig(key))) onField({ path, key });
  });
}

/** `index` and `parent` are tape entries. */
type Visitor = (index: number, path: string, parent: number) => void;

/** Walks the body of a message, and calls `onEntry` for the wanted entries. */
function forEachWithPath(decoded: Decoded, isWanted: (index: number) => boolean, onEntry: Visitor): void {
  const visit: Visitor = (index, path, parent) => {
    if (isWanted(index)) return onEntry(index, path, parent);
    const isArray = nodeAt(decoded, index).kind === Kind.array;
    const until = Math.min(nextAt(decoded, index), decoded.tapeLength);
    let ordinal = 0;
    for (let child = index + ENTRY_WORDS; child < until; child = nextAt(decoded, child)) {
      const { kind, jsonName } = nodeAt(decoded, child);
      if (isArray) visit(child, `${path}[${ordinal++}]`, index);
      else if (kind === Kind.tags || kind === Kind.tag) visit(child, path, parent);
      else visit(child, path === '' ? jsonName : `${path}.${jsonName}`, index);
    }
  };
  visit(bodyEntry(decoded), '', bodyEntry(decoded));
}
