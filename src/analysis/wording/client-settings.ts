import { unique } from '../../base/collections.ts';
import type { Client } from '../../request/request-info.ts';
import type { LibraryName } from '../../wording/client-libraries.ts';
import { literal, type Message } from '../../wording/message.ts';
import { libraryOfClient } from '../inference/groups/member-libraries.ts';
import type { Model } from '../model/model.ts';

/** A setting's name in each library. Null where a library has no such setting, or not in all versions. */
interface Names extends Readonly<Partial<Record<LibraryName, string | null>>> {
  readonly KafkaJS: string | null;
  readonly sarama: string | null;
  readonly 'franz-go': string | null;
}

/**
 * The client settings that advice names, keyed by their Java names. Unless an entry says otherwise, librdkafka uses the Java name, and the
 * Python libraries write it with underscores. If a library accepts a setting only together with others, the entry names those too
 * (`Config.Validate` of Sarama, and the constructors of the Python libraries).
 * Sources: CONFIGURATION.md of librdkafka, types/index.d.ts of KafkaJS, and config.go of the Go libraries.
 */
const SETTINGS = {
  'acks=all': { KafkaJS: 'acks: -1', sarama: 'Producer.RequiredAcks=WaitForAll', 'franz-go': 'RequiredAcks(AllISRAcks())' },
  'auto.offset.reset=earliest': {
    KafkaJS: 'fromBeginning: true',
    sarama: 'Consumer.Offsets.Initial=OffsetOldest',
    'franz-go': 'ConsumeResetOffset(NewOffset().AtStart()), and the same in any ConsumeStartOffset',
  },
  'bootstrap.servers': { KafkaJS: 'brokers', sarama: null, 'franz-go': 'SeedBrokers' },
  'connections.max.idle.ms': {
    KafkaJS: null,
    sarama: null,
    'franz-go': 'ConnIdleTimeout',
    'kafka-python': 'connections_max_idle_ms (with a still lower request_timeout_ms)',
  },
  'enable.idempotence=true': {
    KafkaJS: 'idempotent: true',
    sarama: 'Producer.Idempotent=true, Producer.RequiredAcks=WaitForAll and Net.MaxOpenRequests=1',
    'franz-go': null,
    'kafka-python': 'enable_idempotence=True (since kafka-python 2.2)',
  },
  'fetch.max.wait.ms': {
    librdkafka: 'fetch.wait.max.ms',
    KafkaJS: 'maxWaitTimeInMs',
    sarama: 'Consumer.MaxWaitTime',
    'franz-go': 'FetchMaxWait',
  },
  'fetch.min.bytes': { KafkaJS: 'minBytes', sarama: 'Consumer.Fetch.Min', 'franz-go': 'FetchMinBytes' },
  'max.poll.interval.ms': { KafkaJS: 'rebalanceTimeout', sarama: 'Consumer.Group.Rebalance.Timeout', 'franz-go': 'RebalanceTimeout' },
  'max.poll.records': { librdkafka: null, KafkaJS: null, sarama: null, 'franz-go': null },
  'sasl.mechanism': {
    KafkaJS: 'sasl.mechanism',
    sarama: 'Net.SASL.Mechanism (for SCRAM, with a SCRAMClientGeneratorFunc)',
    'franz-go': 'the SASL option',
  },
  'security.protocol=SASL_PLAINTEXT': { KafkaJS: 'the sasl option', sarama: 'Net.SASL.Enable=true', 'franz-go': 'the SASL option' },
  'security.protocol=SASL_SSL': {
    KafkaJS: 'the ssl and sasl options',
    sarama: 'Net.TLS.Enable=true and Net.SASL.Enable=true',
    'franz-go': 'the DialTLSConfig and SASL options',
    aiokafka: 'security_protocol=SASL_SSL and an ssl_context',
  },
  'security.protocol=SSL': {
    KafkaJS: 'ssl: true',
    sarama: 'Net.TLS.Enable=true',
    'franz-go': 'DialTLSConfig',
    aiokafka: 'security_protocol=SSL and an ssl_context',
  },
  'session.timeout.ms': { KafkaJS: 'sessionTimeout', sarama: 'Consumer.Group.Session.Timeout', 'franz-go': 'SessionTimeout' },
  'transaction.timeout.ms': { KafkaJS: 'transactionTimeout', sarama: 'Producer.Transaction.Timeout', 'franz-go': 'TransactionTimeout' },
} as const satisfies Record<string, Names>;

export type ClientSetting = keyof typeof SETTINGS;

/** The library that all these clients use; null if the capture doesn't show it, or if they use several. */
export function commonLibrary(model: Model, clients: readonly Client[]): LibraryName | null {
  const libraries = unique(clients, (client) => libraryOfClient(model, client)?.name);
  return libraries.length === 1 ? (libraries[0] ?? null) : null;
}

/** A setting as the clients' library writes it: `sessionTimeout`. If that is unknown: `session.timeout.ms (or your library's equivalent)`. */
export function clientSetting(model: Model, clients: readonly Client[], setting: ClientSetting): Message {
  const library = commonLibrary(model, clients);
  const name = library === null ? null : nameIn(library, setting);
  return literal(name ?? `${setting} (or your library's equivalent)`);
}

/** Whether the library of any of the clients is known not to have a setting, so that advice must not name it. */
export function lacksSetting(model: Model, clients: readonly Client[], setting: ClientSetting): boolean {
  const libraries = unique(clients, (client) => libraryOfClient(model, client)?.name);
  return libraries.some((library) => library !== undefined && nameIn(library, setting) === null);
}

function nameIn(library: LibraryName, setting: ClientSetting): string | null {
  const names: Names = SETTINGS[setting];
  const listedName = names[library];
  if (listedName !== undefined) return listedName;

  const isPython = library === 'kafka-python' || library === 'aiokafka';
  if (isPython) return setting.replaceAll('.', '_').replace('=true', '=True');
  return setting;
}
