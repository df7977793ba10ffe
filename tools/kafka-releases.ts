import type { FieldDefinition, MessageDefinition } from '../src/protocol/schema/definition.ts';

/**
 * Releases whose definitions make the union, newest first: 3.9 is the last that has every version from 0 on, the newer ones add what came,
 * and went, since; 2.8 tells former names.
 */
export const KAFKA_RELEASES = ['4.4.0', '4.3.0', '4.2.0', '4.1.0', '4.0.0', '3.9.1', '2.8.2'] as const;

/** Maven coordinates of a release's client library. */
export function kafkaClients(release: string): string {
  return kafkaLibrary('kafka-clients', release);
}

/** The same of any of its libraries. */
export function kafkaLibrary(artifact: string, release: string): string {
  return `org.apache.kafka:${artifact}:${release}`;
}

/** Versions that clients send before a release of Kafka has them, made from the newest release's definitions. */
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

/** Whether the generated data has a message: all but the headers, which are kept by hand, with their texts. */
export function isGenerated({ type }: MessageDefinition): boolean {
  return type !== 'header';
}

/** Kafka's own topics, and the libraries of a release that define what their records hold. */
export const OWN_TOPICS = [
  ['__cluster_metadata', 'kafka-metadata'],
  ['__consumer_offsets', 'kafka-group-coordinator'],
  ['__transaction_state', 'kafka-transaction-coordinator'],
  ['__share_group_state', 'kafka-share-coordinator'],
] as const;
