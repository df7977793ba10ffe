import type { Side } from '../diagnostics.ts';
import type { ForeignProtocol } from '../pipeline/kafka/foreign-protocol.ts';
import type { CertificateFacts, TlsReason } from '../pipeline/tls/tls-facts.ts';
import type { FindingCode, FindingSeverity } from './findings.ts';
import type { PathRow } from './path-row.ts';
import type { ProfileRow, Software } from './profile-row.ts';
import type { RebalanceRow } from './rebalance-row.ts';
import type { Losses } from './records.ts';
import type { Count, Integer, Principal, Time } from './scalars.ts';
import type { GroupRow, TopicRow } from './traffic-rows.ts';

// The rows that summary, timeline and diff print, one a line of NDJSON, with the members in this order. Packet numbers count from 1 as
// Wireshark does; beside each stands the name of its capture where several are read. Times are UTC, null where the capture has none.

/** A packet, and the capture that it is numbered in where several are read. */
export interface PacketRef {
  /** Number from 1, as Wireshark counts. */
  readonly packet: Count;
  /** Only if several captures are read. */
  readonly capture?: string;
}

/** A secret is replaced by its length, and says so beside it. */
export interface Redactable {
  /** Null for null; `<redacted, 24 bytes>` for a secret. */
  readonly value: string | null;
  readonly valueRedacted?: true;
}

/** The resource that a row is about. */
export interface ResourceMembers {
  /** A code of Kafka's `ConfigResource.Type`. */
  readonly resourceType: Integer;
  readonly resourceTypeName: string;
  /** Empty for the cluster-wide broker defaults. */
  readonly resourceName: string;
}

/** Milliseconds, to the microsecond, at most 0.1 % too high (the maximum is exact). Null where nothing could be measured. */
export interface Percentiles {
  readonly p50: number;
  readonly p95: number;
  readonly p99: number;
  readonly max: number;
}

/** What was read: one row. */
export interface CaptureRow {
  readonly type: 'capture';
  readonly packets: Count;
  readonly bytes: Count;
  readonly firstTime: Time | null;
  readonly lastTime: Time | null;
  /** From the first to the last packet. */
  readonly seconds: number | null;
  readonly connections: { readonly kafka: Count; readonly tls: Count; readonly other: Count };
  /** Of DescribeConfigs. */
  readonly exchanges: { readonly complete: Count; readonly partial: Count; readonly unanswered: Count };
  /** Everything skipped, cut or missing, by diagnostic code. */
  readonly lost: Losses;
  /** Cluster ids seen in Metadata responses. */
  readonly clusters: readonly string[];
  /** Kafka connections whose beginning isn't in the capture, so that their principals may not be known. */
  readonly withoutBeginning: Count;
}

/** The requests of one API. */
export interface ApiRow {
  readonly type: 'api';
  readonly apiKey: Integer;
  readonly apiName: string;
  readonly requests: Count;
  readonly answered: Count;
  /** Responses that hold an error code other than 0; null for an API whose bodies aren't decoded. */
  readonly errors: Count | null;
  /** Without size prefixes. */
  readonly requestBytes: Count;
  readonly responseBytes: Count;
  /** From the request's last byte to the response's last byte, as packets were captured: at the broker's host most of the network is left out. */
  readonly latencyMs: Percentiles | null;
  /** From the request's last byte, or its turn on the connection, to the response's first byte; includes the network to the broker. */
  readonly brokerMs: Percentiles | null;
  /** From the response's first byte to its last. */
  readonly transferMs: Percentiles | null;
  /** `brokerMs` without the least round trip from the capture point to the broker, once TCP has shown that. @added */
  readonly atBrokerMs: Percentiles | null;
  /** Responses that say the client was throttled, and the longest time; null for an API whose bodies aren't decoded. */
  readonly throttled: { readonly responses: Count; readonly maxMs: number } | null;
  /** Those of `errors` that hold only codes of normal protocol steps, such as MEMBER_ID_REQUIRED. @added */
  readonly routineErrors: Count | null;
}

/** A client of DescribeConfigs. */
export interface ClientRow {
  readonly type: 'client';
  readonly clientId: string | null;
  /** From ApiVersions on the same connections; null where none told it. */
  readonly software: readonly Software[] | null;
  /** Without ports. */
  readonly addresses: readonly string[];
  /** As brokers write them; null among them where it isn't known. */
  readonly principals: readonly (string | null)[];
  readonly connections: Count;
  readonly requests: Count;
  readonly answered: Count;
  /** Requests by version. */
  readonly versions: Readonly<Record<string, Count>>;
  /** Over the capture; null where it has no length. */
  readonly requestsPerMinute: number | null;
  /** Most requests within any 60 seconds; null where there are no times. */
  readonly mostIn60Seconds: Count | null;
  /** Null where no request could be decoded. */
  readonly resourcesPerRequest: number | null;
  /** Share of the resources for which all keys were requested, 0 to 1. */
  readonly allKeysShare: number | null;
  /** Without size prefixes. */
  readonly requestBytes: Count;
  readonly responseBytes: Count;
  /** 100 or more requests in some 60 seconds, and an all-keys share of 0.9 or more. */
  readonly storm: boolean;
  /** Packet of its first request. @added */
  readonly packet: Count | null;
  readonly capture?: string;
}

/** One thing that an operator would want to be told, in words. */
export interface FindingRow {
  readonly type: 'finding';
  readonly code: FindingCode;
  readonly severity: FindingSeverity;
  /** A few short sentences that need neither the title nor another row. Names from the capture stand in double quotes, as JSON has them. */
  readonly text: string;
  /** What was observed, in about a dozen words. Absent only in rows that an earlier release wrote. */
  readonly title?: string;
  readonly count: Count;
  readonly firstTime: Time | null;
  readonly lastTime: Time | null;
  /** The first; null where no packet shows it. */
  readonly packet: Count | null;
  readonly capture?: string;
  readonly client?: string;
  readonly server?: string;
  /** The name that clients asked `server` for in their TLS handshakes. Several brokers may share one address. */
  readonly serverName?: string;
  readonly clientId?: string | null;
  readonly principal?: Principal;
  readonly resourceTypeName?: string;
  readonly resourceName?: string;
  /** Arguments of a command that shows the evidence, without the capture. */
  readonly see: readonly string[];
  /** Unique in its run. Absent only in rows that an earlier release wrote, as is `causedBy`. */
  readonly id?: string;
  /** The id of the finding that explains this one. */
  readonly causedBy?: string | null;
}

/** Resources that a client was not told about. */
export interface RefusalRow extends ResourceMembers, PacketRef {
  readonly type: 'refusal';
  /** The first. @added */
  readonly packet: Count;
  readonly clientId: string | null;
  readonly address: string;
  readonly principal: Principal;
  readonly errorCode: Integer;
  readonly errorName: string;
  /** The error message in the first response. @added */
  readonly errorMessage: string | null;
  readonly count: Count;
  readonly firstTime: Time | null;
  readonly lastTime: Time | null;
  /** `DESCRIBE_CONFIGS on TOPIC orders` */
  readonly missingAcl: string | null;
  readonly hint: string | null;
}

/** What is done to a config. */
export type Operation = 'SET' | 'DELETE' | 'APPEND' | 'SUBTRACT' | 'REPLACE_ALL';

/** A config that an alter request changes. */
export interface ChangeMembers extends Redactable {
  readonly key: string;
  /**
   * `REPLACE_ALL` for AlterConfigs, which also takes away all keys that it doesn't name. `UNKNOWN(9)` for a code that isn't known.
   * @asType string
   * @pattern ^(SET|DELETE|APPEND|SUBTRACT|REPLACE_ALL|UNKNOWN\(-?[0-9]+\))$
   */
  readonly op: Operation | `UNKNOWN(${number})`;
}

/** One resource of an AlterConfigs or IncrementalAlterConfigs. */
export interface AlterationRow extends ResourceMembers, PacketRef {
  readonly type: 'alteration';
  /** Present where the capture shows that all configs already were as the request wants them. */
  readonly changedNothing?: true;
  readonly time: Time | null;
  readonly apiKey: Integer;
  readonly apiName: string;
  readonly apiVersion: Integer;
  readonly clientId: string | null;
  /** Without port where only the copy in an Envelope was seen. */
  readonly client: string;
  readonly server: string;
  readonly principal: Principal;
  readonly changes: readonly ChangeMembers[];
  readonly validateOnly: boolean;
  /** Null where the answer wasn't seen. */
  readonly errorCode: Integer | null;
  readonly errorName: string | null;
  /** The error message in the response. @added */
  readonly errorMessage: string | null;
  /** The Envelope in which a broker forwarded it to the controller; null where none was seen. */
  readonly forwardedIn: PacketRef | null;
}

/** One topic of a CreateTopics. */
export interface CreatedRow extends PacketRef {
  readonly type: 'created';
  readonly time: Time | null;
  readonly topic: string;
  /** A secret's value is `<redacted, 24 bytes>`. */
  readonly configs: Readonly<Record<string, string | null>>;
  /** As requested; null leaves it to the broker. @added */
  readonly partitions: Integer | null;
  /** As requested; null leaves it to the broker. @added */
  readonly replicationFactor: Integer | null;
  readonly deleted?: TopicDeletion;
  readonly validateOnly: boolean;
  readonly errorCode: Integer | null;
  readonly errorName: string | null;
  /** The error message in the response. @added */
  readonly errorMessage: string | null;
  readonly apiVersion: Integer;
  readonly clientId: string | null;
  readonly client: string;
  readonly server: string;
  readonly principal: Principal;
  readonly forwardedIn: PacketRef | null;
}

/** The DeleteTopics request that removed a topic which was created in the capture. */
export interface TopicDeletion extends PacketRef {
  readonly time: Time | null;
  readonly clientId: string | null;
  readonly client: string;
  readonly principal: Principal;
}

/** A request in a version that the broker doesn't know. */
export interface UnsupportedRow extends PacketRef {
  readonly type: 'unsupported';
  readonly clientId: string | null;
  readonly client: string;
  readonly apiKey: Integer;
  readonly apiName: string;
  readonly apiVersion: Integer;
  /** The broker closed the connection, or answered with UNSUPPORTED_VERSION. */
  readonly outcome: 'closed' | 'error-35';
}

/** Requests that a broker of Kafka 4 would refuse. */
export interface BelowKafka4Row {
  readonly type: 'belowKafka4';
  readonly clientId: string | null;
  readonly apiKey: Integer;
  readonly apiName: string;
  readonly apiVersion: Integer;
  /** Lowest version that Kafka 4 accepts; null where it dropped the API. */
  readonly minimum: Integer | null;
  readonly requests: Count;
}

/** A connection that doesn't speak Kafka in plain text. */
export interface NotKafkaRow extends PacketRef {
  readonly type: 'notKafka';
  readonly client: string;
  readonly server: string;
  readonly protocol: ForeignProtocol['name'];
}

/** TLS connections of one listener of which the same is known, and which had the same end. */
export interface TlsRow extends PacketRef {
  readonly type: 'tls';
  readonly server: string;
  /** The server name (SNI) that clients sent; null where they sent none. */
  readonly serverName: string | null;
  /** `TLSv1.3`; null where the server never said. */
  readonly version: string | null;
  /** `TLS_AES_256_GCM_SHA384` */
  readonly cipher: string | null;
  /** The server's certificate; in TLS 1.3 only if decrypted. */
  readonly certificate: CertificateFacts | null;
  readonly connections: Count;
  /** Connections that were decrypted. */
  readonly decrypted: Count;
  /** Why they weren't, or not whole; null where all was read. */
  readonly reason: TlsReason | null;
  /** The TLS alert that ended the connection. */
  readonly alert: { readonly from: Side; readonly name: string; readonly text: string } | null;
}

/** A secret that crossed in plain text; never its value. */
export interface ExposureRow extends PacketRef {
  readonly type: 'exposure';
  readonly apiName: string;
  /** Path in the body: `resources[0].configs[2].value`. */
  readonly field: string;
  readonly clientId: string | null;
  readonly principal: Principal;
  /** The config whose value it is; null for what is no config. */
  readonly key: string | null;
}

/** A row of `kafka-dissect summary`. */
export type SummaryRow =
  | CaptureRow
  | FindingRow
  | ApiRow
  | ClientRow
  | RefusalRow
  | AlterationRow
  | CreatedRow
  | UnsupportedRow
  | BelowKafka4Row
  | RebalanceRow
  | NotKafkaRow
  | TlsRow
  | PathRow
  | ExposureRow
  | TopicRow
  | GroupRow
  | ProfileRow;

export interface ConfigMembers extends ResourceMembers {
  /** Node id as text where Metadata tells it, else the address of the server that answered. */
  readonly broker: string;
  readonly key: string;
  /** Where it is known: two clusters both have a broker 1. */
  readonly clusterId?: string;
}

/** A value and where the broker has it from. */
export interface SourcedValue extends Redactable {
  /** A code of Kafka's `DescribeConfigsResponse.ConfigSource`. */
  readonly source: Integer;
  readonly sourceName: string;
}

/** A time during which all answers agreed. Instants are those of the responses' last bytes. */
export interface ValueRow extends ConfigMembers, SourcedValue {
  readonly type: 'value';
  readonly isSensitive: boolean;
  readonly firstSeen: Time | null;
  readonly firstPacket: Count;
  readonly lastSeen: Time | null;
  readonly lastPacket: Count;
  readonly observations: Count;
  /** Observations by client id; `(null)` for none. */
  readonly clients: Readonly<Record<string, Count>>;
  /** Captures of the two packets, where several are read. */
  readonly firstCapture?: string;
  readonly lastCapture?: string;
}

/** A request that may have made a change. */
export interface CauseMembers extends PacketRef, Redactable {
  readonly apiName: string;
  readonly clientId: string | null;
  readonly client: string;
  readonly principal: Principal;
  readonly op: ChangeMembers['op'];
}

/** A change between two values: it came about after `notBefore` and before `notAfter`. */
export interface ChangeRow extends ConfigMembers, ChangeCauses {
  readonly type: 'change';
  readonly from: SourcedValue;
  readonly to: SourcedValue;
}

/** When a config changed, and by which requests. */
export interface ChangeCauses {
  readonly notBefore: Time | null;
  readonly notAfter: Time | null;
  /** The successful requests that altered this config in that span. */
  readonly by: readonly CauseMembers[];
  /** Those that altered what this config falls back on. */
  readonly inherited: readonly (CauseMembers & ResourceMembers & { readonly key: string })[];
}

/** The `broker` of the `value` and `change` rows that come from KRaft's metadata log. */
export const METADATA_LOG = '(metadata log)';

/** A value and its source, each null where the capture doesn't show it. */
export interface KnownValue extends Redactable {
  readonly source: Integer | null;
  readonly sourceName: string | null;
}

/** A config before or after a change. */
export interface HistoryValue extends KnownValue {
  /** Whether the resource overrides the default; null where that isn't known. */
  readonly isSet: boolean | null;
}

/** What shows a change: the response to its request, a record of the metadata log, or DescribeConfigs responses. */
export type ConfigEvidence = 'accepted' | 'metadata-log' | 'described';

/** `none`: the config already had that value. `unknown`: the old value isn't in the capture. `not-applied`: brokers kept reporting the old value. */
export type ConfigEffect = 'changed' | 'none' | 'unknown' | 'not-applied';

/** One change of a config in the cluster, however many brokers reported it. With a request in `by` or `inherited`, `notBefore` is the time of that request. */
export interface HistoryRow extends ResourceMembers, Pick<ConfigMembers, 'key' | 'clusterId'>, ChangeCauses {
  readonly type: 'history';
  /** Null unless other brokers keep another value. */
  readonly broker: string | null;
  readonly from: HistoryValue;
  readonly to: HistoryValue;
  /** A secret: brokers never report its value. */
  readonly isSensitive: boolean;
  readonly evidence: readonly ConfigEvidence[];
  readonly effect: ConfigEffect;
  /** Only for a config that the topic was created with. */
  readonly deleted?: TopicDeletion;
}

/** A row of `kafka-dissect timeline`. */
export type TimelineRow = ValueRow | ChangeRow | HistoryRow;

/** Why the output of the commands `timeline` and `diff` may be incomplete. */
export interface UnseenRow {
  readonly type: 'unseen';
  readonly reason: 'no-packets' | 'no-kafka' | 'no-configs' | 'encrypted' | 'lost' | 'limit' | 'outdated' | 'one-sided';
  readonly count: Count;
  /** For people; holds nothing from the capture. */
  readonly explanation: string;
}

/** The last value seen on one side of a comparison. */
export interface SideValue extends Redactable {
  /** Null where only answers of version 0 told the value. */
  readonly source: Integer | null;
  readonly sourceName: string | null;
  /** When it was last seen. */
  readonly time: Time | null;
}

/** A config that differs between the two sides, in value or source. */
export interface DifferenceRow extends ResourceMembers {
  readonly type: 'difference';
  readonly key: string;
  /** Null where that side has no such config. */
  readonly left: SideValue | null;
  readonly right: SideValue | null;
  /** The left and the right one, where two topics are compared. */
  readonly topics?: readonly string[];
}
