// These rows are passed only to the tables of `timeline` and `diff`.

import type { BrokerValue, ResourceMembers } from '../../contract/rows.ts';
import type { Time } from '../../contract/scalars.ts';

/** A config on which servers differ. Resources share a row if their servers reported the same values. */
export interface ServerValuesRow {
  readonly type: 'server-values';
  readonly key: string;
  readonly resources: readonly ResourceMembers[];
  readonly values: readonly ReportedValue[];
}

/** What one server reported, and when it first and last did for any of the resources. */
export interface ReportedValue extends BrokerValue {
  /** Null unless the capture has several clusters, and shows which one the server is in. */
  readonly clusterId: string | null;
  /** All servers that reported this config are known to be in one cluster. */
  readonly isOneCluster: boolean;
  readonly isSensitive: boolean;
  readonly firstSeen: Time | null;
  /** The broker's own config that the value comes from, if the capture shows it. */
  readonly brokerConfig?: { readonly key: string; readonly value: string };
  /** Present in `diff`. */
  readonly kind?: 'left' | 'right';
}

/** A config that is set, but whose value brokers don't send. */
export interface WithheldRow {
  readonly type: 'withheld';
  readonly key: string;
}
