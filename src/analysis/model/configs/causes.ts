import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { CREATE_TOPICS, INCREMENTAL_ALTER_CONFIGS } from '../../../protocol/schema/api-keys.ts';
import { BROKER, BROKER_LOGGER, TOPIC } from '../../../protocol/schema/enums.ts';
import { compareTimes, elapsed, inOrder, isAfter } from '../../instants.ts';
import type { Brokers } from '../brokers.ts';
import type { Server } from '../server.ts';
import { listsAllKeys } from './completeness.ts';
import { type Cause, type ConfigResource, type ConfigWrite, type Description, LOOK_BACK, MAX_LAG_MILLIS } from './facts.ts';
import { fallbackKeys } from './synonyms.ts';
import {
  afterEdit,
  agree,
  type ConfigEdit,
  type ConfigValue,
  isClusterDefault,
  isSameValue,
  mayResultFrom,
  reported,
  UNKNOWN,
} from './values.ts';

/** A new value that a server showed at `notAfter`, and not yet at `notBefore`. */
export interface ValueTransition {
  readonly server: Server;
  readonly to: ConfigValue;
  readonly notBefore: PacketPosition;
  readonly notAfter: PacketPosition;
  /** The broker config that the response names as its synonym. */
  readonly brokerKey?: string | undefined;
}

export function isAccepted({ errorCode, validateOnly }: ConfigWrite): boolean {
  return errorCode === 0 && !validateOnly;
}

export function isCreation({ apiKey }: ConfigWrite): boolean {
  return apiKey === CREATE_TOPICS;
}

/** AlterConfigs and CreateTopics leave every key that they don't name at its default (KIP-339). */
export function replacesAll({ apiKey }: ConfigWrite): boolean {
  return apiKey !== INCREMENTAL_ALTER_CONFIGS;
}

/** The DescribeConfigs results of a resource, after the CreateTopics responses, which list all configs too (KIP-525). */
export function allDescriptions(resource: ConfigResource): Description[] {
  const created = resource.writes.flatMap((write) => {
    const { server, created: configs, last, client } = write;
    if (configs === null || !isAccepted(write)) return [];
    const isComplete = listsAllKeys(resource, configs);
    return { server, configs, isComplete, first: last, last, clientId: client.id, count: 1, otherClients: null };
  });
  return [...created, ...resource.descriptions];
}

export function leftOut(key: string): ConfigEdit {
  return { key, op: 'REPLACE_ALL', value: null };
}

/** Whether an edit names a broker key with underscores, as Redpanda does: `log_retention_ms` is described as `log.retention.ms`. */
export function isAliasOf({ key }: ConfigEdit, brokerKey: string): boolean {
  return key !== brokerKey && key.replaceAll('_', '.') === brokerKey;
}

/** How many items of a list in order of time are not after `at`. */
export function countUntil<Item>(items: readonly Item[], at: PacketPosition, timeOf: (item: Item) => PacketPosition): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (isAfter(timeOf(items[middle] as Item), at)) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** Finds the accepted requests that can have given a value. */
export class Causes {
  readonly #brokers: Brokers;
  readonly #ofBrokers: readonly ConfigResource[];

  constructor(resources: readonly ConfigResource[], brokers: Brokers) {
    for (const { writes } of resources) inOrder(writes);
    this.#brokers = brokers;
    this.#ofBrokers = resources.filter(({ type, writes }) => type === BROKER && writes.length > 0);
  }

  /**
   * The requests during the turn, to the resource itself and to those that it inherits from. Where there is none, the last one shortly before: brokers lag
   * behind the controller.
   */
  of(resource: ConfigResource, key: string, turn: ValueTransition): { by: Cause[]; inherited: Cause[] } {
    const keys = [...fallbackKeys(resource.type, key), ...(turn.brokerKey ? [turn.brokerKey] : [])];
    const parents = turn.to.isSet || keys.length === 0 ? [] : this.#parents(resource, turn.server);
    const by = this.#fitting(resource, [key], turn);
    const inherited = parents.flatMap((parent) => this.#fitting(parent, keys, turn));
    if (!turn.to.isSet) inherited.push(...this.#byAlias(keys, turn));
    inherited.sort((one, other) => compareTimes(one.write.first, other.write.first));
    const isDuring = ({ write }: Cause) => !isAfter(turn.notBefore, write.last);
    if (by.some(isDuring) || inherited.some(isDuring)) return { by: by.filter(isDuring), inherited: inherited.filter(isDuring) };
    const isRecent = ({ write }: Cause) => !isCreation(write) && !(elapsed(write.last, turn.notBefore) > MAX_LAG_MILLIS);
    return { by: by.slice(-1).filter(isRecent), inherited: inherited.slice(-1).filter(isRecent) };
  }

  #parents(resource: ConfigResource, server: Server): readonly ConfigResource[] {
    if (resource.type === BROKER_LOGGER) return [resource];
    const { name, nodeId } = this.#brokers.identify(server);
    // Clients send a broker's configs to that broker (`KafkaAdminClient.nodeFor`).
    const isOfServer = (parent: ConfigResource) => (nodeId === null ? parent.writes[0]?.server === server : parent.name === name);
    return this.#ofBrokers.filter(
      (parent) => parent !== resource && (parent.name === '' || (resource.type === TOPIC && isOfServer(parent))),
    );
  }

  /** The accepted writes during a transition, and the last ones before it. */
  #candidates({ writes }: ConfigResource, { server, notBefore, notAfter }: ValueTransition): ConfigWrite[] {
    const [start = 0, end] = [notBefore, notAfter].map((at) => countUntil(writes, at, ({ first }) => first));
    const recent = writes.slice(Math.max(0, start - LOOK_BACK), end);
    return recent.filter((write) => isAccepted(write) && this.#brokers.mayBeOneCluster(server, write.server));
  }

  /** The source that is reported for such a default is the server's own choice, so only the values are compared. */
  #byAlias(keys: readonly string[], turn: ValueTransition): Cause[] {
    const writes = this.#ofBrokers.filter(isClusterDefault).flatMap((resource) => this.#candidates(resource, turn));
    return writes.flatMap((write) => {
      const edit = write.edits.find((each) => keys.some((key) => isAliasOf(each, key)) && isSameValue(each.value, turn.to.value));
      return edit === undefined || edit.op === 'DELETE' ? [] : [{ write, edit }];
    });
  }

  #fitting(resource: ConfigResource, keys: readonly string[], turn: ValueTransition): Cause[] {
    return this.#candidates(resource, turn).flatMap((write) => {
      const edit = write.edits.find(({ key }) => keys.includes(key)) ?? (replacesAll(write) ? leftOut(keys[0] as string) : null);
      return edit !== null && gives(resource, edit, turn.to) ? [{ write, edit }] : [];
    });
  }
}

function gives(resource: Resource, edit: ConfigEdit, { value, source, isSet }: ConfigValue): boolean {
  const after = afterEdit(resource, edit, UNKNOWN);
  const seen = source ? reported(resource, value, source) : { value, source, isSet };
  return agree(after, seen) && mayResultFrom(edit, value);
}
