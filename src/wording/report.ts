import type { CapturePoint } from '../contract/capture-point.ts';
import type { PacketPosition } from '../pipeline/capture/packet.ts';
import type { DescribePage, Section } from './description.ts';
import type { FindingLine, LabelledFindingRow } from './finding-lines.ts';

// The data that the HTML report shows about the cluster. Times are milliseconds since 1970. Texts are ready to display, and already
// redacted if that was requested.

export interface TimeSpan {
  readonly start: number;
  readonly end: number;
}

/** Connects a finding to the lines, lanes and table rows that it is about, and a name to its page. */
export type SubjectKey = `${'topic' | 'group' | 'client' | 'service' | 'host' | 'broker' | 'error' | 'config'} ${string}` | 'others';

/** A sentence or a table cell, in which the names of subjects are kept apart so that they can be links. */
export type LinkedText = readonly (string | readonly [name: string, subject: SubjectKey])[];

export function unlinked(text: LinkedText): string {
  return text.map((part) => (typeof part === 'string' ? part : part[0])).join('');
}

/** A value for each interval of the time axis; null where the capture doesn't show one. */
export type Values = readonly (number | null)[];

export interface ReportAnalysis {
  /** Null unless the capture was taken at one broker of several. */
  readonly capturedAt: CapturePoint | null;
  /** The boundaries of the intervals of the time axis. Empty if the packets have no timestamps. */
  readonly edges: readonly number[];
  readonly findings: readonly ReportFinding[];
  /** The errors and failed connection attempts that no finding reports, the most frequent first. */
  readonly failures: readonly ReportFailure[];
  readonly marks: readonly Mark[];
  readonly configs: readonly Lane[];
  readonly brokers: readonly Lane[];
  readonly groups: readonly Lane[];
  readonly network: readonly Lane[];
  /** Null if the charts may cover the whole cluster. */
  readonly measuredAt: MeasuredAt | null;
  /** The periods in which the capture may lack traffic, each with the reason. */
  readonly unseen: readonly Band[];
  readonly charts: readonly Chart[];
  /** The largest shares of the load. It has no rows if there are only a few clients. */
  readonly load: Section<LinkedText>;
  /** The services with the most open connections. It has no rows if each has only a few. */
  readonly openConnections: Section<LinkedText>;
  /** What TCP headers show of the servers whose traffic can't be read, and the closes that recur. Either may have no rows. */
  readonly connections: readonly Section<LinkedText>[];
  readonly topics: readonly TopicTraffic[];
  /** The clients that match the filter, the unusual ones first. */
  readonly clients: readonly ClientTraits[];
  /** Topic names by topic id. */
  readonly topicNames: Readonly<Record<string, string>>;
  /** The numbers of items that were left out for lack of space, keyed by a singular noun. */
  readonly omitted: Readonly<Record<string, number>>;
}

/** The part of a cluster whose traffic the charts show: one or some of its brokers, or one client host. */
export interface MeasuredAt {
  readonly side: 'broker' | 'client';
  readonly name: string;
}

export interface ClientTraits extends Pick<Series, 'name' | 'subject'> {
  /** Such as `did not commit` and `restarted`; empty if nothing is unusual. */
  readonly traits: readonly string[];
}

/** A topic, group, client, host or broker that `describe` has a page for. */
export interface SubjectPage {
  readonly name: string;
  /** Its own key, and then those of other names that lead to it, such as a broker's addresses. Several pages can share those. */
  readonly subjects: readonly [SubjectKey, ...SubjectKey[]];
  /** For a client id of a service that has several: their pattern, such as `cart-*`. */
  readonly service?: string;
  /** The arguments of the command that prints the page. */
  readonly see: readonly string[];
  /** A {@link PageContent} as JSON, which takes a fraction of the memory. Null if the report has no room for it. */
  readonly content: string | null;
}

export interface PageContent extends Omit<DescribePage<LinkedText>, 'related'> {
  readonly related: readonly SubjectKey[];
  /** On the time axis of the report. */
  readonly charts: readonly Chart[];
}

export type PacketId = Pick<PacketPosition, 'capture' | 'number'>;

/** Each capture numbers its packets from 1, so the number alone doesn't identify a packet. */
export function packetKey({ capture, number }: PacketId): string {
  return `${capture} ${number}`;
}

/** A statement, with the packet that is its evidence. */
export interface Claim {
  readonly text: LinkedText;
  readonly at: PacketId | null;
}

export interface FindingSpan extends TimeSpan {
  /** Present if `start` is only when a config change was first seen. */
  readonly notBefore?: number;
  /** Present for config changes: until when their values applied. */
  readonly appliedUntil?: number;
}

export interface ReportFinding
  extends Pick<Claim, 'at'>,
    Pick<LabelledFindingRow, 'code' | 'severity' | 'see' | 'routine' | 'isPossibleProblem' | 'endState'> {
  /** It says that TLS connections were not decrypted, and what to do. */
  readonly isAboutKeys?: true;
  /** It is a notice of config changes that their lanes show, so it needs no bar. */
  readonly isInLane?: true;
  /** It says that records were lost or skipped, or may have been. */
  readonly isAboutLostRecords?: true;
  /** `Evidence` if the command `see` lists the exchanges that the finding counted. */
  readonly seeLabel: 'Evidence' | 'Details';
  readonly title: string;
  readonly id: string;
  readonly causedBy: string | null;
  readonly span: FindingSpan | null;
  readonly subjects: readonly SubjectKey[];
  /** The `clientIdentity` of each client that it is about. A subject has only the client id, which several hosts may use. */
  readonly clients: readonly string[];
  readonly lines: readonly FindingLine<LinkedText>[];
}

export interface ReportFailure extends Claim {
  readonly span: TimeSpan | null;
}

/** A config change, or another admin operation. */
export interface Mark extends Claim {
  readonly time: number | null;
  /** Present if `time` is only when the change was first seen. */
  readonly notBefore?: number | null;
  /** Who sent the request; null if the request isn't in the capture. */
  readonly by: LinkedText | null;
  /** A short text for the timeline. For a config change it begins with the key. */
  readonly label: string;
  /** The labels of harmful changes take priority over other labels. */
  readonly isHarmful: boolean;
  /** The lane of its config shows it, so it needs no flag. */
  readonly isInLane: boolean;
}

/** One row of the timeline: the successive states of a config, a broker, a group or a network path. */
export interface Lane {
  readonly name: string;
  readonly detail: string;
  readonly subject: SubjectKey;
  readonly bands: readonly Band[];
}

export interface Band extends TimeSpan {
  readonly text: string;
  /** For a band that is too narrow for `text`: `7 days`. */
  readonly briefText?: string;
  readonly tone: 'unknown' | 'original' | 'changed' | 'harmful' | 'up' | 'notice' | 'down';
}

export interface Chart {
  /** `latency` is the p95 of each interval in milliseconds, and `lag` its highest value in records. The other kinds count events in it. */
  readonly kind: 'produced' | 'consumed' | 'errors' | 'latency' | 'lag' | 'describes' | 'network';
  readonly series: readonly Series[];
  /** The number of series that aren't drawn. */
  readonly omitted: number;
}

export interface Series {
  readonly name: string;
  readonly subject: SubjectKey;
  readonly values: Values;
}

/** The values of a topic and of its producers and consumers count records. */
export interface TopicTraffic extends Series {
  /** The capture has only the topic's id. */
  readonly isUnnamed: boolean;
  /** Bytes produced. */
  readonly bytes: Values;
  readonly producers: readonly Series[];
  /** Groups, and consumers whose group isn't known. `lag` is that at the end of each interval. */
  readonly consumers: readonly (Series & { readonly lag: Values })[];
}
