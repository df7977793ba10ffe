import type { FieldDefinition, MessageDefinition } from '../src/protocol/schema/definition.ts';

/**
 * The releases whose message definitions are merged, newest first. 3.9 is the last release that has every version from 0 on. The newer
 * releases add later versions, including any that were removed again. 2.8 supplies former names.
 */
export const KAFKA_RELEASES = ['4.4.0', '4.3.0', '4.2.0', '4.1.0', '4.0.0', '3.9.1', '2.8.2'] as const;

/** Maven coordinates of a release's client library. */
export function kafkaClients(release: string): string {
  return kafkaLibrary('kafka-clients', release);
}

/** Maven coordinates of any library of a release. */
export function kafkaLibrary(artifact: string, release: string): string {
  return `org.apache.kafka:${artifact}:${release}`;
}

/** Message versions that clients already send although no Kafka release has them yet, derived from the newest release's definitions. */
export function aheadOf(newest: readonly MessageDefinition[]): MessageDefinition[] {
  // KIP-1242: franz-go opens its connections with ApiVersions 5. Its response is laid out as version 4.
  const added: FieldDefinition[] = [
    { name: 'ClusterId', type: 'string', versions: '5+', nullableVersions: '5+', default: 'null' },
    { name: 'NodeId', type: 'int32', versions: '5+', default: '-1' },
  ];
  return newest
    .filter(({ apiKey }) => apiKey === 18)
    .map((definition) => ({
      ...definition,
      validVersions: '5',
      fields: [...definition.fields, ...(definition.type === 'request' ? added : [])],
    }));
}

/** Whether a message is generated. The headers are not: they are maintained by hand, with their descriptions. */
export function isGenerated({ type }: MessageDefinition): boolean {
  return type !== 'header';
}

/** Kafka's internal topics, each with the library that defines the format of its records. */
export const OWN_TOPICS = [
  ['__cluster_metadata', 'kafka-metadata'],
  ['__consumer_offsets', 'kafka-group-coordinator'],
  ['__transaction_state', 'kafka-transaction-coordinator'],
  ['__share_group_state', 'kafka-share-coordinator'],
] as const;
