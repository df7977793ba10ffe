import { UNKNOWN_EPOCH } from '../../../protocol/schema/special-values.ts';
import { isAfter } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import type { Brokers } from '../brokers/brokers.ts';
import type { Topics } from '../topics/topics.ts';
import type { Traffic } from '../traffic/traffic.ts';
import type { StoredPartitionLog } from '../traffic/traffic-entries.ts';
import type { PartitionEvent } from '../traffic/traffic-events.ts';
import type { ListedState } from './partition-states.ts';

/** Looks up what other responses, such as Metadata, have listed about the partition of a Produce or Fetch. */
export class PartitionLookup {
  readonly #brokers: Brokers;
  readonly #topics: Topics;
  readonly #traffic: Traffic;

  constructor(brokers: Brokers, topics: Topics, traffic: Traffic) {
    this.#brokers = brokers;
    this.#topics = topics;
    this.#traffic = traffic;
  }

  isIdWithKnownName(nameOrId: string): boolean {
    return this.#topics.name(nameOrId) !== nameOrId;
  }

  topicIdOf({ topic, request }: PartitionEvent): string | null {
    const isId = this.#traffic.isId(topic) || this.isIdWithKnownName(topic);
    return isId ? topic : this.#topics.id(topic, request.server);
  }

  /** The leader epoch that was last listed, whichever broker was the leader. */
  listedEpoch(event: PartitionEvent): number {
    return this.#listedState(event)?.leaderEpoch ?? UNKNOWN_EPOCH;
  }

  /** The epoch in which the event's server is listed as the leader. */
  epochAsLeader(event: PartitionEvent): number {
    const state = this.#listedState(event);
    return state !== undefined && this.#namesAsLeader(state, event.request.server) ? state.leaderEpoch : UNKNOWN_EPOCH;
  }

  isFromListedLeader(event: PartitionEvent): boolean {
    const state = this.#listedState(event);
    return state !== undefined && this.#namesAsLeader(state, event.request.server);
  }

  #namesAsLeader(state: ListedState, server: Server): boolean {
    return state.leader === this.#brokers.nodeAt(server);
  }

  /** The partition's latest state, unless it is newer than the event. That happens if a gap in the TCP stream has delayed the event. */
  #listedState({ topic, partition, request: { server, answeredAt } }: PartitionEvent): ListedState | undefined {
    const state = this.#topics.partition(topic, partition, server);
    return state && isAfter(state.since, answeredAt) ? undefined : state;
  }

  /** The model's entries for a partition at the servers that may be of its cluster, under its topic's name and id. */
  logsOfPartition(event: PartitionEvent): StoredPartitionLog[] {
    const { topic, partition, request } = event;
    const logsByName = this.#traffic.logsOf(this.#topics.name(topic), partition);
    const logsById = this.#traffic.logsOf(this.topicIdOf(event) ?? topic, partition);
    return logsByName
      .concat(logsById)
      .filter(({ server }) => server === request.server || this.#brokers.mayBeOneCluster(server, request.server));
  }
}
