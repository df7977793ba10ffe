import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Resource } from '../../protocol/decode/resources.ts';
import type { Span } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { Server } from '../../request/server.ts';
import type { ConfigEdit } from '../semantics/values.ts';
import type { ConfigSet } from './config-set.ts';

/**
 * A change normally reaches all brokers within `PROPAGATION_MILLIS` (10 s), and a later response with the old value raises a doubt. Up to
 * this limit, its broker may still just lag. After it, the response shows that the change was undone or not applied.
 */
export const MAX_LAG_MILLIS = 60_000;
/** How far a record of the metadata log may be from its request: 5 s for the controller's clock, and a second for the delay. */
export const MAX_RECORD_DISTANCE_MILLIS = 6000;
/** How many earlier writes or changes of a resource are searched for a match. */
export const MAX_SEARCHED_ITEMS = 64;

/** All that the capture says about the configs of one resource. */
export interface ConfigResource extends Resource {
  /** See `isUnnamedBroker`. */
  readonly lacksNodeId?: boolean;
  descriptions: ResourceDescription[];
  /** New results are never merged into the descriptions before this index, because something changed after them. */
  firstMergeableIndex: number;
  writes: ConfigWrite[];
  /** The accepted DeleteTopics requests, which have no edits. */
  deletions: ConfigWrite[];
  records: LogRecord[];
  /** The times in which the topic got a new id. Absent for almost all resources. */
  recreations?: readonly Recreation[];
}

/** A topic was deleted and created again, between the last response with its former id and the first one with the new id. */
export interface Recreation extends Span {
  readonly server: Server;
}

/** A fact of one server. If that server later reports another cluster id, the fact gets a server of its own. */
interface AtCluster {
  server: Server;
  /** The cluster id that the server had reported at the time. */
  reportedClusterId?: string | null;
}

/** Identical DescribeConfigs results from one server. `first` and `last` are the last packets of the first and the latest response. */
export interface ResourceDescription extends AtCluster {
  /** `correctHalfApplied` may replace it. */
  configs: ConfigSet;
  /** The server evidently lists all keys, so a key that is missing is not set. Null if only some keys were requested. */
  readonly isComplete: boolean | null;
  /**
   * The keys that the request named, but that the result lacks. For a broker, all of them, since it lists some keys only while they are
   * set. For other resources, only the keys that belong to another type.
   */
  readonly absentKeys: readonly string[];
  /** It is part of a CreateTopics response, which has the controller's defaults and not those of the broker that sends it. */
  readonly isOfController?: boolean;
  first: PacketPosition;
  last: PacketPosition;
  /** The first client, how many results it got, and the counts of the others. */
  readonly clientId: string | null;
  count: number;
  otherClients: Map<string | null, number> | null;
}

/** One resource of a DescribeConfigs request whose response is not in the capture. */
export interface UnansweredRead {
  readonly resource: Resource;
  /** The first selected key that it named; null if it asked for all keys. */
  readonly key: string | null;
  readonly request: RequestInfo;
}

/** One resource of an AlterConfigs, IncrementalAlterConfigs, CreateTopics or DeleteTopics request. */
export interface ConfigWrite extends RequestInfo, AtCluster {
  server: Server;
  readonly apiVersion: number;
  /** The number of its connection in its capture. */
  readonly stream: number;
  readonly correlationId: number;
  readonly validateOnly: boolean;
  readonly resource: Resource;
  readonly edits: readonly ConfigEdit[];
  /** All configs of a new topic, where the response lists them (KIP-525). */
  readonly createdConfigs: ConfigSet | null;
  /** Null unless it is a creation. */
  readonly layout: TopicLayout | null;
  /** Null without a response. */
  errorCode: number | null;
  errorMessage: string | null;
  principal: string | null;
  /** The Envelope that forwarded the request to the controller; the same as `sentAt` if only the Envelope was captured. */
  forwardedIn: PacketPosition | null;
  /** For a request inside an Envelope, the Envelope's client id, which is the node id of the broker that forwards it. Else null. */
  readonly forwarder: string | null;
}

/**
 * The partitions and replicas that a CreateTopics request asked for, and those in its response (`reported…`); null where a message doesn't
 * say.
 */
export interface TopicLayout {
  readonly partitions: number | null;
  readonly replicas: number | null;
  readonly reportedPartitions: number | null;
  readonly reportedReplicas: number | null;
}

/** The metadata log of one cluster. */
export interface MetadataLog {
  readonly clusterId: string | null;
  readonly server: Server;
  /** The least time from a record's timestamp to its packet: about the skew between the controller's clock and the capture's. */
  skewMillis: number;
}

/** A part of the metadata log that the capture has without a gap. */
export interface LogRun {
  readonly firstOffset: number;
  nextOffset: number;
  /** The packet with its last record. */
  last: PacketPosition;
}

/** A ConfigRecord, or with a null key a TopicRecord or a RemoveTopicRecord. */
export interface LogRecord {
  readonly log: MetadataLog;
  readonly key: string | null;
  /** Null removes the override. */
  readonly value: string | null;
  /** Null for a record in a snapshot, which holds values that were set at some earlier time. */
  readonly offset: number | null;
  /** The packet that carried it, with the record's timestamp. */
  readonly at: PacketPosition;
  /** It is a TopicRecord, or a config that the topic was created with. */
  readonly isOfCreation: boolean;
  /** The first exchange that carried it. */
  readonly fetch: RequestInfo;
  /** Null if it isn't known whether the capture has the records that follow. */
  readonly run: LogRun | null;
  /** The request that caused it, and for a ConfigRecord the edit of that request. Both are set by `matchRequests`. */
  request: ConfigWrite | null;
  edit: ConfigEdit | null;
}

/** About when a record was written, by the capture's clock. Its timestamp is rounded down to a millisecond. */
export function writtenAt({ at, log }: LogRecord): PacketPosition {
  const millis = at.nanos / 1e6 + log.skewMillis + 1;
  return { ...at, seconds: at.seconds + Math.floor(millis / 1000), nanos: Math.round((millis - Math.floor(millis / 1000) * 1000) * 1e6) };
}
