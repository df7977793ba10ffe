import type { FindingCode } from '../../contract/findings.ts';
import type { Message } from '../../contract/message.ts';
import type { FindingRow } from '../../contract/rows.ts';
import type { Instant } from '../../contract/time.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Broker } from '../entities/brokers.ts';
import type { Group } from '../entities/groups.ts';
import type { Topic } from '../entities/topics.ts';
import { spanOf } from '../instants.ts';
import type { Client, Origin } from '../model/clients.ts';
import type { Cluster } from '../model/cluster.ts';
import type { NamedResource } from '../model/errors.ts';
import type { Server } from '../model/server.ts';
import type { Evidence } from './evidence.ts';
import type { Harm } from './harm.ts';

/** Finds one kind of thing. */
export interface Rule {
  readonly code: FindingCode;
  /** For `explain CODE` and the manual: a name in Kafka's words, and whole sentences. */
  readonly docs: { readonly title: string; readonly what: string; readonly routineWhen: string; readonly action: string };
  /** Codes of the findings that can explain this one, the best explanation first. */
  readonly causedBy?: readonly FindingCode[];
  find(cluster: Cluster): Iterable<Finding>;
}

/** What a cause and its symptom have in common: an entity, or another object of the model. */
export type Subject = object;

/** Who and what a finding concerns. Filters, the page and suggested commands go by this, never by its words. */
export interface About {
  readonly brokers?: readonly Broker[];
  readonly servers?: readonly Server[];
  readonly topics?: readonly Topic[];
  readonly groups?: readonly Group[];
  readonly clients?: readonly Pick<Client, 'id' | 'host'>[];
  /** Client ids without a host, as a quota names them. */
  readonly clientIds?: readonly string[];
  /** Client hosts whose client ids aren't known. */
  readonly hosts?: readonly string[];
  /** Other resources: users, ACLs, broker configs. */
  readonly resources?: readonly NamedResource[];
  /** Error codes. */
  readonly errors?: readonly number[];
  readonly configKeys?: readonly string[];
}

/** Each without its full stop; those that are false or null are left out. */
export type Sentences = readonly (Message | false | null | undefined)[];

/** What a rule found, as data: render.ts makes its words. `client`, `server` and the like go into its row, and name only the first of each. */
export interface Finding extends Pick<FindingRow, 'client' | 'clientId' | 'principal' | 'resourceTypeName' | 'resourceName'> {
  readonly server?: Server;
  /** What was observed, in about a dozen words. */
  readonly title: Message;
  /** The facts, and then the cause, with the strength that the evidence has. */
  readonly text: Sentences;
  /** A sentence on why the capture can't tell whether it is a problem. It is said unless the finding has harm or a cause. */
  readonly doubt?: Message | null;
  readonly about: About;
  /** Broker and topic configs that bear on it. Their values are added to the text where the capture has them. */
  readonly showValuesOf?: readonly string[];
  readonly count: number;
  /** The packet with which it began, or a time where there is none. */
  readonly first: PacketPosition | Instant | null;
  readonly last: Instant | null;
  /** A packet of the exchange that proves it, where `first` is none: the last commit of a group that stopped, for example. */
  readonly proof?: PacketPosition | null;
  /** What the suggested command shows; null for none. */
  readonly evidence: Evidence | null;
  /** With harm it is a problem, else a notice. */
  readonly harm?: Harm | null;
  /** What it may share with its causes and symptoms. */
  readonly subjects?: readonly Subject[];
  /**
   * Set by a rule that knows the cause, such as an outage: the finding with one of these among its `subjects` is the cause. Without it, a cause
   * must share a subject with this finding and be going on when it begins.
   */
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

/** The latest of some requests, as the proof of a finding. */
export function latestRequest(origins: readonly Origin[]): PacketPosition | null {
  return origins.length === 0 ? null : spanOf(origins.map(({ first }) => first)).last;
}
