import type { ProfileRow } from './profile-row.ts';
import { isJavaClient, isLibrdkafka, type SettingKey } from './profile-settings.ts';

type Defaults = { readonly [Key in SettingKey]?: readonly string[] };

/** A client library, with the values that its requests have by default. Of several values, the first is that of its latest release. */
export interface ClientLibrary {
  readonly name: string;
  readonly defaults: Defaults;
}

/** `ProducerConfig` and `ConsumerConfig`. The second values are those of 2.8 and earlier. */
const java = {
  acks: ['all', '1'],
  'enable.idempotence': ['true', 'false'],
  'compression.type': ['none'],
  'transaction.timeout.ms': ['60000'],
  'fetch.min.bytes': ['1'],
  'fetch.max.wait.ms': ['500'],
  'fetch.max.bytes': ['52428800'],
  'max.partition.fetch.bytes': ['1048576'],
  'isolation.level': ['read_uncommitted'],
  'session.timeout.ms': ['45000', '10000'],
  'max.poll.interval.ms': ['300000'],
  'partition.assignment.strategy': ['range,cooperative-sticky', 'range'],
} as const satisfies Defaults;

/** `ProducerConfig` and `ConsumerConfig` of Kafka 3.9 to 4.4. */
export const JAVA_CLIENT: ClientLibrary = {
  name: 'the Java client',
  defaults: Object.fromEntries(Object.entries(java).map(([key, [value]]) => [key, [value]])),
};

const OLD_JAVA_CLIENT: ClientLibrary = {
  name: JAVA_CLIENT.name,
  defaults: Object.fromEntries(Object.entries(java).map(([key, values]) => [key, values.slice(-1)])),
};

/** CONFIGURATION.md and CHANGELOG.md of 2.12.0. */
const LIBRDKAFKA: ClientLibrary = {
  name: 'librdkafka',
  defaults: {
    ...java,
    acks: ['all'],
    'enable.idempotence': ['false'],
    'fetch.max.wait.ms': ['500', '100'],
    'isolation.level': ['read_committed'],
    'partition.assignment.strategy': ['range,roundrobin'],
  },
};

/** The other libraries, by the name in their ApiVersions. Those that send no name begin their default client id with it. */
const libraries: Readonly<Record<string, ClientLibrary>> = {
  rdkafka: LIBRDKAFKA,
  // config.go of 1.30.0 and 1.62.0
  sarama: {
    name: 'sarama',
    defaults: {
      ...java,
      acks: ['1'],
      'enable.idempotence': ['false'],
      'fetch.max.wait.ms': ['500', '250'],
      'fetch.max.bytes': ['52428800', '104857600'],
      'session.timeout.ms': ['10000'],
      'max.poll.interval.ms': ['60000'],
      'partition.assignment.strategy': ['range'],
    },
  },
  // pkg/kgo/config.go of 1.15.0 and 1.22.4
  kgo: {
    name: 'franz-go',
    defaults: {
      ...JAVA_CLIENT.defaults,
      'compression.type': ['snappy'],
      'transaction.timeout.ms': ['40000'],
      'fetch.max.wait.ms': ['5000'],
      'max.poll.interval.ms': ['60000'],
      'partition.assignment.strategy': ['cooperative-sticky'],
    },
  },
  // src/consumer/index.js and src/producer/ of 2.2.4
  kafkajs: {
    name: 'KafkaJS',
    defaults: {
      ...JAVA_CLIENT.defaults,
      'enable.idempotence': ['false'],
      'fetch.max.wait.ms': ['5000'],
      'fetch.max.bytes': ['10485760'],
      'isolation.level': ['read_committed'],
      'session.timeout.ms': ['30000'],
      'max.poll.interval.ms': ['60000'],
      'partition.assignment.strategy': ['RoundRobinAssigner'],
    },
  },
  // producer/kafka.py and consumer/group.py of 2.0.2 to 3.0.13
  'kafka-python': { name: 'kafka-python', defaults: { ...java, 'partition.assignment.strategy': ['range,roundrobin'] } },
  // producer/producer.py and consumer/consumer.py of 0.15.0. Its rebalance timeout defaults to its session timeout.
  aiokafka: {
    name: 'aiokafka',
    defaults: {
      ...java,
      acks: ['1'],
      'enable.idempotence': ['false'],
      'session.timeout.ms': ['10000'],
      'max.poll.interval.ms': ['10000'],
      'partition.assignment.strategy': ['roundrobin'],
    },
  },
};

/** The library of a client; null if it isn't one whose defaults we know. */
export function libraryOf({ software, clientId }: Pick<ProfileRow, 'software' | 'clientId'>): ClientLibrary | null {
  const found = new Set(
    software?.map((each) => {
      if (isJavaClient(each)) return each.version.startsWith('2.') ? OLD_JAVA_CLIENT : JAVA_CLIENT;
      return isLibrdkafka(each) ? LIBRDKAFKA : Object.entries(libraries).find(([name]) => name === each.name)?.[1];
    }) ?? [Object.entries(libraries).find(([name]) => clientId === name || clientId?.startsWith(`${name}-`))?.[1]],
  );
  return found.size === 1 ? ([...found][0] ?? null) : null;
}

/** The default values of a setting; none for a setting without a default, such as `group.id`. */
export function defaultsOf({ defaults }: ClientLibrary, key: string): readonly string[] {
  return defaults[key as SettingKey] ?? [];
}
