import { textAt, uuidAt } from '../decode/content.ts';
import { type Decoded, ENTRY_WORDS } from '../decode/decoded.ts';
import type { MessageContext } from '../decode/message-context.ts';
import { configsIn } from '../decode/records/logged-configs.ts';
import { resourceTypeOf } from '../decode/resource-fields.ts';
import { type ResourceEntry, resourceEntries } from '../decode/resources.ts';
import { NO_TOPIC_ID } from '../decode/topic-names.ts';
import { auxAt, bodyEntry, NO_ENTRY, nextAt, nodeAt } from '../decode/walk.ts';
import { ALTER_CONFIGS, CREATE_TOPICS, DESCRIBE_CONFIGS, INCREMENTAL_ALTER_CONFIGS } from '../schema/api-keys.ts';
import { Kind } from '../schema/plan.ts';

/** APIs that name the resources of configs themselves. */
const configApis: ReadonlySet<number> = new Set([CREATE_TOPICS, DESCRIBE_CONFIGS, ALTER_CONFIGS, INCREMENTAL_ALTER_CONFIGS]);

/** A topic that a message refers to by its id has that too, and as its name where none is known. */
export interface NamedResource extends ResourceEntry {
  readonly id?: string;
}

/**
 * The resources that a message names, at any depth: of configs, and in other APIs topics, by their ids too, and groups. The entry of each is the
 * struct that says something of it.
 */
export function* namedResources(message: Decoded, context: MessageContext | null): Generator<NamedResource> {
  if (configApis.has(message.plan.apiKey)) {
    yield* resourceEntries(message);
    return;
  }
  const structs: number[] = [];
  for (let index = bodyEntry(message); index !== NO_ENTRY && index < message.tapeLength; index += ENTRY_WORDS) {
    while (structs.length > 0 && nextAt(message, structs.at(-1) as number) <= index) structs.pop();
    const node = nodeAt(message, index);
    const holder = structs.at(-1);
    if (node.kind === Kind.struct || (node.kind === Kind.array && node.element?.kind === Kind.string)) structs.push(index);
    if (holder === undefined || auxAt(message, index) < 0) continue;
    const type = resourceTypeOf(node, nodeAt(message, holder));
    if (type !== null && node.kind === Kind.uuid) {
      const id = uuidAt(message, index);
      if (id !== NO_TOPIC_ID) yield { index: holder, type, name: context?.topics.get(id) ?? id, id };
    } else if (type !== null) yield { index: holder, type, name: textAt(message, index) ?? '' };
    if (node.kind === Kind.records && context?.holdsMetadata(message, index)) {
      for (const config of configsIn(message, index, context)) yield { index: holder, type: config.type, name: config.name };
    }
  }
}
