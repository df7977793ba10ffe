import type { Bodies } from '../../../protocol/decode/views.ts';
import type { RequestInfo } from '../../../request/request-info.ts';

/** A response to Metadata or DescribeTopicPartitions. */
export interface PartitionListing extends Pick<RequestInfo, 'apiKey' | 'server' | 'answeredAt'> {
  readonly apiVersion: number;
  /** The brokers that are known to have the client's listener. Null if the response lists no brokers. */
  readonly nodesWithListener: ReadonlySet<number> | null;
}

export type ListedPartition = Bodies['MetadataResponse']['topics'][number]['partitions'][number];
