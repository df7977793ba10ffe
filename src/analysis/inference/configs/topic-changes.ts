import type { ConfigChange } from '../../../configs/levels/change.ts';
import { MAX_SEARCHED_ITEMS } from '../../../configs/messages/facts.ts';
import { isAccepted, isCreation } from '../../../configs/messages/writes.ts';
import { topicKeyOf } from '../../../protocol/schema/config-keys.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';
import { countUntil, elapsed, isBefore } from '../../../request/instants.ts';
import { topicOfConfig } from '../../entities/resources.ts';
import type { Model } from '../../model/model.ts';

/** A script that creates a topic and then sets its configs with Kafka's tools takes a few seconds for each step. */
const SETUP_MILLIS = 60_000;

/**
 * Whether the client is still setting up a topic that it has just created, and that has no records yet. A key that an AlterConfigs request
 * resets by leaving it out never counts as setup.
 */
export function isTopicSetup({ resource, op, madeBy, at, server }: ConfigChange, model: Model): boolean {
  if (op === 'RESET') return false;

  const writes = model.configs.get(resource.type, resource.name, server)?.writes ?? [];
  const earlierCount = countUntil(writes, at, ({ sentAt }) => sentAt);
  const recentWrites = writes.slice(Math.max(0, earlierCount - MAX_SEARCHED_ITEMS), earlierCount);
  const creation = recentWrites.findLast((write) => isCreation(write) && isAccepted(write));
  if (creation === undefined || creation.client !== madeBy?.client) return false;

  const isJustCreated = elapsed(creation.answeredAt, at) < SETUP_MILLIS;
  if (!isJustCreated) return false;

  const { traffic } = topicOfConfig(model, { resource, server });
  const hadRecords = traffic.some(({ records, first }) => records > 0 && isBefore(first, at));
  return !hadRecords;
}

/** The name that topics have for the changed config, such as `retention.ms` for a broker's `log.retention.ms`. */
export function topicLevelKey({ resource, key }: ConfigChange): string | null {
  return resource.type === TOPIC ? key : topicKeyOf(key);
}
