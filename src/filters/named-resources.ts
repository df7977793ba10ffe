import type { DecodedExchange } from '../pipeline/kafka/decoded-exchange.ts';
import type { Decoded } from '../protocol/decode/decoded.ts';
import { mentionsOf } from '../protocol/decode/mentions.ts';
import type { MessageContext } from '../protocol/decode/message-context.ts';
import { loggedConfigs } from '../protocol/decode/records/logged-configs.ts';
import { type ResourceEntry, resourceEntries } from '../protocol/decode/resources.ts';
import { METADATA_TOPIC } from '../protocol/decode/topic-names.ts';
import { NO_ENTRY } from '../protocol/decode/walk.ts';
import { ALTER_CONFIGS, CREATE_TOPICS, DESCRIBE_CONFIGS, INCREMENTAL_ALTER_CONFIGS } from '../protocol/schema/api-keys.ts';
import { GROUP, TOPIC } from '../protocol/schema/enums.ts';

/** APIs whose messages list config resources directly. */
const configApis: ReadonlySet<number> = new Set([CREATE_TOPICS, DESCRIBE_CONFIGS, ALTER_CONFIGS, INCREMENTAL_ALTER_CONFIGS]);

/** `id` is set for a topic that the message refers to by id. If the topic's name is unknown, `name` is the id too. */
export interface MentionedResource extends ResourceEntry {
  readonly id?: string;
}

/**
 * The resources that a message names, at any depth: config resources in the config APIs, and topics (also by id) and groups in all other
 * APIs. The `index` of each result is the position, in the decoded message, of the struct that holds the resource's data.
 */
export function* namedResources(message: Decoded, context: MessageContext | null): Generator<MentionedResource> {
  if (configApis.has(message.plan.apiKey)) {
    yield* resourceEntries(message);
    return;
  }

  let metadataLog = NO_ENTRY;
  for (const { resource, role, struct: index } of mentionsOf(message).names) {
    const { typeName, name, isId } = resource;
    // The resource name of an ACL is skipped, because it may be a prefix or a wildcard instead of a real name.
    if (role === 'resourceName') continue;
    if (typeName === 'GROUP') yield { index, type: GROUP, name };
    if (typeName !== 'TOPIC') continue;

    const topic = isId ? { name: context?.topics.get(name) ?? name, id: name } : { name };
    yield { index, type: TOPIC, ...topic };
    if (topic.name === METADATA_TOPIC) metadataLog = index;
  }
  if (metadataLog === NO_ENTRY || context === null) return;

  // A fetch of KRaft's metadata log also names the resources whose configs its records change, and the topics that they delete.
  for (const { type, name, key, isOfCreation } of loggedConfigs(message, context)) {
    const isTopicCreation = key === null && isOfCreation;
    if (!isTopicCreation) yield { index: metadataLog, type, name };
  }
}

/** The messages of an exchange that are searched for resources and configs. They include those inside an Envelope. */
export function messagesOf({ request, response, forwarded }: DecodedExchange): Decoded[] {
  return [request, response, forwarded?.request ?? null, forwarded?.response ?? null].filter((message) => message !== null);
}
