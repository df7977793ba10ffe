import type { ProfileRow, Software } from './profile-row.ts';
import { isJavaClient, isLibrdkafka, type SettingKey } from './profile-settings.ts';

type Defaults = { readonly [Key in SettingKey]?: readonly string[] };

/** A client library, with the values that its requests have by default. Of several values, the first is that of its latest release. */
export interface ClientLibrary {
  readonly name: string;
  readonly defaults: Defaults;
  /** Matches the versions that have only the first values. Any of the values may be the default of another version. */
  readonly latest?: RegExp;
}

/** `ProducerConfig` and `ConsumerConfig` of 3.9 to 4.4. The second values are those of 2.8 and earlier. */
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

function withOneValue({ name, defaults }: ClientLibrary, which: 0 | -1): ClientLibrary {
  return { name, defaults: Object.fromEntries(Object.entries(defaults).map(([key, values]) => [key, [values.at(which)]])) };
}

export const JAVA_CLIENT = withOneValue({ name: 'the Java client', defaults: java }, 0);
const OLD_JAVA_CLIENT = withOneValue({ name: JAVA_CLIENT.name, defaults: java }, -1);

/** CONFIGURATION.md and CHANGELOG.md of 2.12.0. */
const LIBRDKAFKA: ClientLibrary = {
  name: 'librdkafka',
  latest: /(^|rdkafka-)v?[2-9]\.[^-]*$/,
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
    latest: /^v1\.(6[2-9]|[7-9]\d)\./,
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
  'kafka-python': {
    name: 'kafka-python',
    latest: /^[3-9]\./,
    defaults: { ...java, 'partition.assignment.strategy': ['range,roundrobin'] },
  },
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
  if (software === null)
    return Object.entries(libraries).find(([name]) => clientId === name || clientId?.startsWith(`${name}-`))?.[1] ?? null;
  const [first = null, ...others] = software.map(libraryNamed);
  return others.every((other) => other?.name === first?.name) ? first : null;
}

function libraryNamed(software: Software): ClientLibrary | null {
  const { name, version } = software;
  if (isJavaClient(software)) return version.startsWith('2.') ? OLD_JAVA_CLIENT : JAVA_CLIENT;
  const library = isLibrdkafka(software) ? LIBRDKAFKA : Object.hasOwn(libraries, name) ? libraries[name] : undefined;
  return library?.latest?.test(version) ? withOneValue(library, 0) : (library ?? null);
}

/** The default values of a setting; none for a setting without a default, such as `group.id`. */
export function defaultsOf({ defaults }: ClientLibrary, key: string): readonly string[] {
  return defaults[key as SettingKey] ?? [];
}
