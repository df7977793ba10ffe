import type { BrokerRow, ReplicaRow } from './broker-rows.ts';
import type { Message } from './message.ts';
import type { ProfileRow } from './profile-row.ts';
import type { FindingRow, HistoryRow, KnownValue, ResourceMembers } from './rows.ts';
import type { Time } from './scalars.ts';
import type { TrafficRow } from './traffic-rows.ts';

/** The last known value of one config of one resource. */
export interface LastValueRow extends ResourceMembers, KnownValue {
  readonly type: 'lastValue';
  readonly key: string;
  /** Present if the capture has several clusters. */
  readonly clusterId?: string;
  readonly isSensitive: boolean;
  /** The time of the last response that had the value, or of the accepted change that set it. */
  readonly lastSeen: Time | null;
  /** A later change may have replaced the value, and the new one is not known. Also true if its topic was deleted. */
  readonly isOutdated: boolean;
}

export type DescribeRow = FindingRow | LastValueRow | HistoryRow | ProfileRow | TrafficRow | BrokerRow | ReplicaRow;

/** A page of `describe`. It is for people, and not part of the output contract. */
export interface Description {
  readonly title: Message;
  /** The lines below the title. */
  readonly introduction: readonly Message[];
  /** What the capture lacks. */
  readonly caveats?: readonly Message[];
  readonly sections: readonly Section[];
  /** The options of `describe` that lead to related pages. */
  readonly related: readonly (readonly string[])[];
}

/** A table, and the facts that don't fit its columns. */
export interface Section {
  readonly title: string;
  /** Shown beside the title. A section with nothing else is just that line. */
  readonly note?: Message | undefined;
  readonly columns?: readonly SectionColumn[];
  readonly rows?: readonly SectionRow[];
  /** How many further rows and facts there are. */
  readonly omittedLines?: number;
  readonly facts?: readonly Message[];
  /** The last column holds sentences, which go beside the other cells or below them. */
  readonly prose?: boolean | 'below';
  /**
   * Set on a section that has nothing to show: what it would list, in the plural. A page names all of these in one sentence, which their
   * notes follow.
   */
  readonly absent?: string;
}

export interface SectionColumn {
  readonly heading: string;
  readonly isNumber?: boolean;
  /** If the terminal is too narrow, it is among the first to continue on an indented line. */
  readonly isExtra?: boolean;
}

export interface SectionRow {
  readonly cells: readonly Message[];
  readonly tone?: 'bad' | 'notable' | 'muted' | undefined;
  /** The row shows something wrong, so the pages of the subjects that it names are worth reading next. */
  readonly isAbnormal?: boolean;
}
