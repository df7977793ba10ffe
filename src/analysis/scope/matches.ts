import { MAX_CLIENTS, MAX_TOPIC_NAMES } from '../../limits.ts';
import type { PacketTime } from '../../pipeline/capture/packet.ts';
import type { KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import { BoundedMap, type Limits } from '../model/bounded.ts';
import type { Client } from '../model/clients.ts';
import type { Server } from '../model/server.ts';

/** The exchanges that a filter matched, and who and what took part in them. */
export class Matches {
  /** By identity: each frame has positions of its own, and they are forgotten unless the model keeps them. */
  readonly packets = new WeakSet<PacketTime>();
  /** Those of them that also name a chosen resource or key, without Produce and Fetch. */
  readonly namingPackets = new WeakSet<PacketTime>();
  readonly clients: BoundedMap<Client, true>;
  readonly servers: BoundedMap<Server, true>;
  /** Names or ids. */
  readonly topics: BoundedMap<string, true>;
  readonly groups: BoundedMap<string, true>;
  /** Connections that matched only after address translation, by the `client server` that the model has for them. */
  readonly twins: BoundedMap<string, KafkaConnection>;

  constructor(limits: Limits) {
    this.clients = new BoundedMap(limits, 'matching clients', MAX_CLIENTS);
    this.servers = new BoundedMap(limits, 'matching servers', MAX_CLIENTS);
    this.topics = new BoundedMap(limits, 'matching topics', MAX_TOPIC_NAMES);
    this.groups = new BoundedMap(limits, 'matching groups', MAX_TOPIC_NAMES);
    this.twins = new BoundedMap(limits, 'matching translated connections', MAX_CLIENTS);
  }
}
