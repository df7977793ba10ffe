import { TOPIC } from '../../schema/enums.ts';
import { Kind } from '../../schema/plan.ts';
import { textAt, uuidAt } from '../content.ts';
import { type Decoded, ENTRY_WORDS } from '../decoded.ts';
import { inlineSecretsIn, maskedTextAt } from '../inline-secrets.ts';
import type { MessageContext } from '../message-context.ts';
import type { Resource } from '../resources.ts';
import { auxAt, bodyEntry, memberEntry, nodeAt } from '../walk.ts';

/** A config change in the KRaft metadata log, which has a record for every change. */
export interface LoggedConfig extends Resource {
  /** Null if the resource itself was created, or deleted with all its configs. */
  readonly key: string | null;
  /** Null if the config was deleted. */
  readonly value: string | null;
  /** It is the creation of a topic, or a config that the topic is created with. */
  readonly isOfCreation: boolean;
  readonly offset: bigint;
  /** When the controller wrote it, in milliseconds since 1970. */
  readonly timestamp: bigint;
}

/** The config changes in a message's records of the metadata log, in log order. Inline secrets are masked. */
export function* loggedConfigs(message: Decoded, context: MessageContext): Generator<LoggedConfig> {
  if (!message.plan.hasContext) return;
  for (let index = 0; index < message.tapeLength; index += ENTRY_WORDS) {
    if (nodeAt(message, index).kind === Kind.records && context.holdsMetadata(message, index)) yield* configsIn(message, index, context);
  }
}

/** The config changes in the records field at `index`, which must belong to the metadata log. */
function* configsIn(message: Decoded, index: number, context: MessageContext): Generator<LoggedConfig> {
  // The configs of a new topic lie between its TopicRecord and its partitions (`ReplicationControlManager.createTopic`).
  let created: string | null = null;
  for (const { record, meaning } of context.internalRecords(message, index)) {
    const data = meaning.value?.data;
    if (!data) continue;
    const member = (name: string) => memberEntry(data, bodyEntry(data), name);
    const where = { offset: BigInt(record.offset), timestamp: BigInt(record.timestamp ?? 0) };
    if (data.plan.name === 'ConfigRecord') {
      const type = auxAt(data, member('resourceType'));
      const name = textAt(data, member('resourceName'));
      const secrets = inlineSecretsIn(data);
      const key = maskedTextAt(data, member('name'), secrets);
      const value = maskedTextAt(data, member('value'), secrets);
      yield { type, name: name ?? '', key, value, isOfCreation: type === TOPIC && name === created, ...where };
      continue;
    }
    created = data.plan.name === 'TopicRecord' ? textAt(data, member('name')) : null;
    const name = data.plan.name === 'RemoveTopicRecord' ? context.topics.get(uuidAt(data, member('topicId'))) : created;
    if (name !== null) yield { type: TOPIC, name, key: null, value: null, isOfCreation: created !== null, ...where };
  }
}
