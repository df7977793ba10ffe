import { MAX_BROKER_ADDRESSES } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { PerClusterStore } from '../memory/per-cluster.ts';

export interface Advertised {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  readonly rack?: string | null | undefined;
}

export interface AdvertisedListener extends Advertised {
  /** The latest rack that any response gave. */
  rack?: string | null | undefined;
  /** A server that advertised it. */
  readonly server: Server;
  /** The latest response that listed the broker as available, up to the time of `--until`; null if none did. */
  listedAt: PacketPosition | null;
}

/** A log directory, as DescribeLogDirs last had it. */
export interface Disk {
  readonly request: RequestInfo;
  readonly path: string;
  readonly errorCode: number;
  /** The size of the directory's volume; null before version 4 (KIP-827), and if the directory is offline. */
  readonly totalBytes: number | null;
  readonly usableBytes: number | null;
  /** The sum over the replicas that the request asked for. */
  readonly replicaBytes: number;
  readonly hasAllReplicas: boolean;
}

/** What responses say about the brokers of a cluster. */
export class NodeDetails extends PerClusterStore {
  readonly listeners = this.perCluster<string, AdvertisedListener>(
    'listeners',
    MAX_BROKER_ADDRESSES,
    ({ host, rack }) => host.length + (rack?.length ?? 0),
  );
  readonly disks = this.map<string, Disk>('log directories', MAX_BROKER_ADDRESSES, ({ path }) => path.length);

  /** `at` is null if the response must not update `listedAt`, because it came after `--until` or lists the broker as fenced. */
  recordListener({ nodeId, host, port, rack }: Advertised, server: Server, at: PacketPosition | null): void {
    const listener = this.listeners.ensure(server, `${nodeId} ${host} ${port}`, () => ({
      nodeId,
      host,
      port,
      rack,
      server,
      listedAt: null,
    }));
    listener.rack = rack ?? listener.rack;
    listener.listedAt = at ?? listener.listedAt;
  }
}
