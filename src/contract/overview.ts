import type { PacketPosition } from '../pipeline/capture/packet.ts';
import type { ProfileLine } from './profile-row.ts';
import type { FindingRow } from './rows.ts';

// What the page of `report` shows of the cluster. Times are milliseconds since 1970, and texts are final: redacted where that was asked for.

export interface TimeSpan {
  readonly start: number;
  readonly end: number;
}

/** Connects a finding to the lines, lanes and table rows that it is about. */
export type SubjectKey = `${'topic' | 'group' | 'client' | 'host' | 'broker' | 'error' | 'config'} ${string}` | 'others';

/** A value for each interval of the time axis; null where the capture doesn't show one. */
export type Values = readonly (number | null)[];

export interface Overview {
  /** The intervals of the time axis lie between these. Empty where the packets have no times. */
  readonly edges: readonly number[];
  readonly findings: readonly OverviewFinding[];
  readonly marks: readonly Mark[];
  readonly configs: readonly Lane[];
  readonly brokers: readonly Lane[];
  readonly network: readonly Lane[];
  readonly charts: readonly Chart[];
  readonly topics: readonly TopicTraffic[];
  readonly clients: readonly ClientProfile[];
  /** By topic id. */
  readonly topicNames: Readonly<Record<string, string>>;
  /** What there was no room for, by a singular noun. */
  readonly omitted: Readonly<Record<string, number>>;
}

/** A `profile` row in words. */
export interface ClientProfile {
  readonly title: string;
  /** Its software and principal. */
  readonly identity: string;
  readonly lines: readonly ProfileLine[];
  readonly settings: string;
}

export type PacketId = Pick<PacketPosition, 'capture' | 'number'>;

/** Something that a packet proves. */
export interface Claim {
  readonly text: string;
  readonly at: PacketId | null;
}

export interface OverviewFinding extends Claim, Pick<FindingRow, 'code' | 'severity' | 'see'> {
  readonly title: string;
  readonly id: string;
  readonly causedBy: string | null;
  readonly span: TimeSpan | null;
  readonly subjects: readonly SubjectKey[];
  /** What to do about it. */
  readonly action: string;
}

/** A config change, or another admin operation. */
export interface Mark extends Claim {
  readonly time: number | null;
  /** Null where the request isn't in the capture. */
  readonly by: string | null;
  /** For the timeline, which has little room: a config change begins with its key. */
  readonly label: string;
  /** Its label is shown before those of others. */
  readonly isHarmful: boolean;
}

/** The states of one thing, one after the other. */
export interface Lane {
  readonly name: string;
  readonly detail: string;
  readonly subject: SubjectKey;
  readonly bands: readonly Band[];
}

export interface Band extends TimeSpan {
  readonly text: string;
  readonly tone: 'unknown' | 'original' | 'changed' | 'up' | 'notice' | 'down';
}

export interface Chart {
  /** Values of `latency` (milliseconds) and `lag` (records) are levels; the others count what happened in each interval. */
  readonly kind: 'produced' | 'consumed' | 'errors' | 'latency' | 'lag' | 'describes' | 'network';
  readonly series: readonly Series[];
  /** Series that aren't drawn. */
  readonly omitted: number;
}

export interface Series {
  readonly name: string;
  readonly subject: SubjectKey;
  readonly values: Values;
}

/** The values of a topic and of its producers and consumers count records. */
export interface TopicTraffic extends Series {
  /** The capture has only its id. */
  readonly isUnnamed: boolean;
  /** Produced. */
  readonly bytes: Values;
  readonly producers: readonly Series[];
  /** Groups, and consumers whose group isn't known. */
  readonly consumers: readonly (Series & { readonly lag: Values })[];
}
