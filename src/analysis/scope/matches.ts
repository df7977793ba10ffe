import { MAX_CLIENTS, MAX_TOPIC_NAMES } from '../../limits.ts';
import type { PacketTime } from '../../pipeline/capture/packet.ts';
import type { KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import { BoundedMap, type Limits } from '../model/bounded.ts';
import type { Client } from '../model/clients.ts';
import type { Server } from '../model/server.ts';

/** The exchanges that a filter matched, and their clients, servers, topics and groups. */
export class Matches {
  /**
   * The packet positions of those exchanges, compared by identity: each frame has its own position objects. An entry is garbage-collected
   * unless the model refers to it.
   */
  readonly packets = new WeakSet<PacketTime>();
  /** The positions of the matching exchanges that also name a selected resource or config key, except Produce and Fetch. */
  readonly namingPackets = new WeakSet<PacketTime>();
  readonly clients: BoundedMap<Client, true>;
  readonly servers: BoundedMap<Server, true>;
  /** Topic names or topic ids. */
  readonly topics: BoundedMap<string, true>;
  readonly groups: BoundedMap<string, true>;
  /** Connections that matched by their addresses after NAT. The key is the `client server` pair under which the model has them. */
  readonly duplicateConnections: BoundedMap<string, KafkaConnection>;

  constructor(limits: Limits) {
    this.clients = new BoundedMap(limits, 'matching clients', MAX_CLIENTS);
    this.servers = new BoundedMap(limits, 'matching servers', MAX_CLIENTS);
    this.topics = new BoundedMap(limits, 'matching topics', MAX_TOPIC_NAMES);
    this.groups = new BoundedMap(limits, 'matching groups', MAX_TOPIC_NAMES);
    this.duplicateConnections = new BoundedMap(limits, 'matching translated connections', MAX_CLIENTS);
  }
}
