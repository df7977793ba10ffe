import { KAFKA_COMMANDS } from '../../protocol/schema/kafka-commands.ts';
import { quotaEntitiesOf, quotaKeys } from '../../protocol/schema/quotas.ts';
import type { Theme } from '../theme.ts';
import { sectionsPage } from './code-docs.ts';

/** What each quota key means, according to Kafka's `QuotaConfig` and `KafkaApis`, KIP-599 and KIP-612. */
const meanings = new Map([
  [
    'producer_byte_rate',
    'How many bytes of Produce requests each broker takes from a client. Beyond it, the broker still accepts the request, ' +
      'returns a throttle time, and stops reading from the connection for that long.',
  ],
  [
    'consumer_byte_rate',
    'How many bytes of Fetch responses each broker sends to a consumer. Beyond it, the broker returns a response with a throttle time ' +
      'and no records, and stops reading from the connection for that long.',
  ],
  [
    'request_percentage',
    "How much time each broker's network and request handler threads may spend on a client. 200 means two whole threads. " +
      'Beyond it, the broker throttles requests of nearly all APIs.',
  ],
  [
    'controller_mutation_rate',
    'How many partitions a client may create or delete by CreateTopics, CreatePartitions and DeleteTopics. Beyond it, newer versions ' +
      'of these requests fail with THROTTLING_QUOTA_EXCEEDED, and older ones are throttled.',
  ],
  [
    'connection_creation_rate',
    'How many connections each broker accepts from one IP address. Beyond it, the broker delays a new connection by up to a second, ' +
      'and closes it if the rate is still too high.',
  ],
]);

/** The text that `explain KEY` prints for a quota key; null for other names. */
export function quotaPage(key: string, width: number | null, theme: Theme): string | null {
  const meaning = meanings.get(key);
  const unit = quotaKeys.get(key)?.unit;
  if (meaning === undefined) return null;
  const isOfAddress = key === 'connection_creation_rate';
  const entities = isOfAddress ? ['the IP address', 'the default IP address'] : clientEntities();
  const commands = isOfAddress
    ? [KAFKA_COMMANDS.describeAddressQuotas]
    : [KAFKA_COMMANDS.describeUserClientQuotas, KAFKA_COMMANDS.describeUsers, KAFKA_COMMANDS.describeClientQuotas];
  const sections = {
    'What it limits': [meaning],
    Unit: [`${unit}; unlimited by default`],
    'Precedence (the first that is set applies)': entities.map((text, index) => `${index + 1}. ${text}`),
    'Who shares it': isOfAddress
      ? []
      : [
          'All clients that agree in what the quota names: the user, the client id, or both. A default gives each user or client id ' +
            'a quota of its own.',
        ],
    'How to list it': commands.map((command) => [command]),
  };
  return sectionsPage(`${key}: a quota`, sections, width, theme);
}

function clientEntities(): string[] {
  return quotaEntitiesOf({ user: 'user', clientId: 'client' }).map((entity) =>
    entity.map(({ type, name }) => `the ${name === null ? 'default ' : ''}${type.replace('-', ' ')}`).join(' with '),
  );
}
