import type { PacketPosition } from '../../../../capture/packet.ts';
import { indexed } from '../../../../printed/grouped.ts';
import { type Message, message, plain } from '../../../../printed/message.ts';
import { DESCRIBE_CONFIGS, FIND_COORDINATOR } from '../../../../schema/api-keys.ts';
import { configKey, configKeys, misplacedText } from '../../../../schema/config-keys.ts';
import { NEWEST_RELEASE, OLDEST_RELEASE } from '../../../../schema/configs/key-table.ts';
import { TOPIC } from '../../../../schema/enums.ts';
import { errorCodesOf, INVALID_REQUEST, INVALID_TOPIC, UNKNOWN_TOPIC } from '../../../../schema/error-codes.ts';
import { nearest } from '../../../../text/nearest.ts';
import * as say from '../../../findings/say.ts';
import { elapsed, isAfter } from '../../../instants.ts';
import { type Cluster, derived } from '../../../model/cluster.ts';
import type { Failure } from '../../../model/errors.ts';
import { PROPAGATION_MILLIS } from '../../../timings.ts';
import { adminOperations, neighbours } from './operations.ts';

const [COORDINATOR_NOT_AVAILABLE, INVALID_CONFIG] = errorCodesOf('COORDINATOR_NOT_AVAILABLE', 'INVALID_CONFIG');

/** The CreateTopics operations of each topic; none if the capture shows several clusters. */
export const creations = derived((cluster) =>
  indexed(cluster.brokers.clusterIds.size > 1 ? [] : adminOperations(cluster), (each) =>
    each.kind === 'topic-created' ? each.topic : null,
  ),
);

/** What the rest of the capture says about an error. The words about DescribeConfigs are the `hint` of a `refusal` row, which scripts may match. */
export function hintOf(cluster: Cluster, { code, origin, resource, details }: Failure, last: PacketPosition): Message | null {
  if (code === COORDINATOR_NOT_AVAILABLE && origin.apiKey === FIND_COORDINATOR) {
    const [topic, config] =
      details.transactionalId === null
        ? (['__consumer_offsets', 'offsets.topic'] as const)
        : (['__transaction_state', 'transaction.state.log'] as const);
    return message`${topic} has no leader, or ${config}.replication.factor asks for more brokers than there are, most likely`;
  }
  if (resource === null) return null;
  if (code === UNKNOWN_TOPIC) {
    const created = creations(cluster).get(resource.name)?.at(-1);
    if (created && isAfter(created.origin.first, last)) return message`the topic did not exist yet: it was created later`;
    const isNew =
      created && elapsed(created.origin.last, last) < PROPAGATION_MILLIS && neighbours(cluster).get(created)?.next === undefined;
    return isNew
      ? message`the topic had just been created, and this broker did not know it yet`
      : message`the broker has no topic of this name: misspelt, deleted, or of another cluster`;
  }
  if (code === INVALID_CONFIG && resource.typeName === 'TOPIC') return keyHint(details.message);
  if (origin.apiKey !== DESCRIBE_CONFIGS) return null;
  if (code === INVALID_TOPIC) return message`no topic can have this name`;
  if (code !== INVALID_REQUEST) return null;
  if (!resource.typeName.startsWith('BROKER'))
    return resource.typeName === 'TOPIC' || details.message !== null ? null : message`the broker may be too old for resources of this type`;
  const { nodeId } = cluster.brokers.of(origin.server);
  if (!/^\d+$/.test(resource.name) || resource.name === String(nodeId)) return null;
  return message`asked of broker ${nodeId === null ? say.server(origin.server) : say.node(nodeId)}: a broker tells of its own configs alone, so that ${plain(resource.name)} must be asked itself`;
}

/** `LogConfig.validateNames` */
const UNKNOWN_KEY = /Unknown topic config name: (\S{1,64})$/;

function keyHint(errorMessage: string | null): Message | null {
  const key = UNKNOWN_KEY.exec(errorMessage ?? '')?.[1];
  if (key === undefined) return null;
  const [known, misplaced] = [configKey(TOPIC, key), misplacedText(TOPIC, key)];
  if (known && known.until !== NEWEST_RELEASE) return plain(`the key was removed after Kafka ${known.until}`);
  const since = (known?.earlier.at(-1) ?? known)?.since;
  if (since) return since === OLDEST_RELEASE ? null : plain(`the key needs Kafka ${since}`);
  if (misplaced) return plain(`that is ${misplaced}`);
  const meant = nearest(
    key,
    [...configKeys().keys()].filter((name) => configKey(TOPIC, name)),
  );
  return meant === null ? null : message`the nearest key is ${say.configKey(meant)}`;
}
