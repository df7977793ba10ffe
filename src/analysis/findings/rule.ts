import type { PacketPosition } from '../../capture/packet.ts';
import type { FindingCode } from '../../printed/findings.ts';
import type { Message } from '../../printed/message.ts';
import type { FindingRow } from '../../printed/rows.ts';
import type { Instant } from '../../printed/time.ts';
import type { Origin } from '../model/clients.ts';
import type { Cluster } from '../model/cluster.ts';
import type { NamedResource } from '../model/errors.ts';

/** Finds one kind of thing. */
export interface Rule {
  readonly code: FindingCode;
  /** Whole sentences, for `explain CODE` and the manual. */
  readonly docs: { readonly what: string; readonly routineWhen: string; readonly action: string };
  /** Codes of the findings that can explain this one, the best explanation first. */
  readonly causedBy?: readonly FindingCode[];
  find(cluster: Cluster): Iterable<Finding>;
}

/** The kinds of harm, worst first. */
export const harmKinds = [
  // Records were deleted or skipped, or a change will delete them.
  'records-lost',
  'records-refused',
  // Producers or consumers could not work; the amount is in milliseconds.
  'blocked',
  // A change after which records may be lost.
  'data-at-risk',
  'secrets-exposed',
  // Requests failed that hold up nobody's records.
  'failed',
  // The capture can't show whether there was harm.
  'unseen',
] as const;

export interface Harm {
  readonly kind: (typeof harmKinds)[number];
  /** Orders the findings of one kind. */
  readonly amount: number;
  /** A clause for the sentence of a cause that has no harm of its own: `group "a" fell 500 records behind`. */
  readonly effect?: Message;
}

/** What a cause and its symptom have in common: an object of the model, or a key from {@link subject}. */
export type Subject = object | string;

export function subject(kind: 'broker' | 'server' | 'topic' | 'partition' | 'group', ...names: readonly (string | number)[]): Subject {
  return [kind, ...names].join(' ');
}

export interface Finding extends Pick<FindingRow, 'client' | 'server' | 'clientId' | 'principal' | 'resourceTypeName' | 'resourceName'> {
  readonly message: Message;
  readonly count: number;
  /** A packet of the exchange that proves it, or a time where no packet does. */
  readonly first: PacketPosition | Instant | null;
  readonly last: Instant | null;
  /** Arguments of a command that shows the evidence: see.ts builds them. */
  readonly see: readonly string[];
  /** With harm it is a problem, else a notice. */
  readonly harm?: Harm | null;
  readonly subjects?: readonly Subject[];
  /** Where the rule knows the mechanism: subjects that only the cause has. Otherwise a cause must share a subject and span the beginning. */
  readonly explainedBy?: readonly Subject[];
  /** The latest time at which it may have begun, if `first` is only the earliest. */
  readonly beganBy?: Instant;
  /** Until when it can cause others, if that is later than `last`. */
  readonly until?: Instant | null;
}

/** The members of a finding that say who sent a request. */
export function sentBy({ client, endpoint, server, principal }: Origin): Pick<Finding, 'client' | 'server' | 'clientId' | 'principal'> {
  return { client: endpoint, server, clientId: client.id, principal };
}

export function aboutResource({ typeName, name }: NamedResource): Pick<Finding, 'resourceTypeName' | 'resourceName'> {
  return { resourceTypeName: typeName, resourceName: name };
}
