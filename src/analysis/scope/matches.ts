import { MAX_CLIENTS, MAX_TOPIC_NAMES } from '../../limits.ts';
import type { PacketTime } from '../../pipeline/capture/packet.ts';
import type { ConnectionName } from '../../pipeline/kafka/exchange.ts';
import type { Client } from '../../request/request-info.ts';
import type { Server } from '../../request/server.ts';
import { isLongLived } from '../model/clients/clients.ts';
import { PerClusterStore } from '../model/memory/per-cluster.ts';

/** The exchanges that a filter matched, and their clients, servers, topics and groups. */
export class Matches extends PerClusterStore {
  /**
   * The packet positions of those exchanges, compared by identity: each frame has its own position objects. An entry is garbage-collected
   * unless the model refers to it.
   */
  readonly packets = new WeakSet<PacketTime>();
  /** The positions of the matching exchanges that also name a selected resource or config key, except Produce and Fetch. */
  readonly namingPackets = new WeakSet<PacketTime>();
  /** This map and those below have a size limit. The string is their label in the note on entries that were dropped at the limit. */
  readonly clients = this.map<Client, true>('matching clients', MAX_CLIENTS).keepWhile((_, client) => isLongLived(client));
  readonly servers = this.map<Server, true>('matching servers', MAX_CLIENTS);
  /** Topic names or topic ids. */
  readonly topics = this.map<string, true>('matching topics', MAX_TOPIC_NAMES);
  /** Group ids, as keys and as values. */
  readonly groups = this.perCluster<string, string>('matching groups', MAX_TOPIC_NAMES);
  /** Connections that matched by their addresses after NAT. The key is the `client server` pair under which the model has them. */
  readonly duplicateConnections = this.map<string, Record<'duplicate' | 'original', ConnectionName>>(
    'matching translated connections',
    MAX_CLIENTS,
  );
}
