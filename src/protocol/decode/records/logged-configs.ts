import { TOPIC } from '../../schema/enums.ts';
import { Kind } from '../../schema/plan.ts';
import { textAt, uuidAt } from '../content.ts';
import { type Decoded, ENTRY_WORDS } from '../decoded.ts';
import type { MessageContext } from '../message-context.ts';
import type { Resource } from '../resources.ts';
import { auxAt, bodyEntry, memberEntry, nodeAt } from '../walk.ts';

/** A config change in the KRaft metadata log, which has a record for every change. */
export interface LoggedConfig extends Resource {
  /** Null if the resource itself was deleted, with all its configs. */
  readonly key: string | null;
  /** Null if the config was deleted. */
  readonly value: string | null;
  readonly offset: bigint;
  /** When the controller wrote it, in milliseconds since 1970. */
  readonly timestamp: bigint;
}

/** The config changes in a message's records of the metadata log, in log order. */
export function* loggedConfigs(message: Decoded, context: MessageContext): Generator<LoggedConfig> {
  if (!message.plan.hasContext) return;
  for (let index = 0; index < message.tapeLength; index += ENTRY_WORDS) {
    if (nodeAt(message, index).kind === Kind.records && context.holdsMetadata(message, index)) yield* configsIn(message, index, context);
  }
}

/** The config changes in the records field at `index`, which must belong to the metadata log. */
function* configsIn(message: Decoded, index: number, context: MessageContext): Generator<LoggedConfig> {
  for (const { record, meaning } of context.internalRecords(message, index)) {
    const data = meaning.value?.data;
    if (!data) continue;
    const member = (name: string) => memberEntry(data, bodyEntry(data), name);
    const where = { offset: BigInt(record.offset), timestamp: BigInt(record.timestamp ?? 0) };
    if (data.plan.name === 'ConfigRecord') {
      const type = auxAt(data, member('resourceType'));
      const [name, key, value] = [textAt(data, member('resourceName')), textAt(data, member('name')), textAt(data, member('value'))];
      yield { type, name: name ?? '', key, value, ...where };
    } else if (data.plan.name === 'RemoveTopicRecord') {
      const name = context.topics.get(uuidAt(data, member('topicId')));
      if (name !== null) yield { type: TOPIC, name, key: null, value: null, ...where };
    }
  }
}
