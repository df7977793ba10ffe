import type { Software } from '../../../contract/profile-row.ts';
import { MAX_WINDOW_REQUESTS } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Server } from '../../../request/server.ts';
import { RequestCounts } from '../requests/request-counts.ts';
import { BusiestWindow } from '../statistics/busiest-window.ts';

/**
 * A client id causes a DescribeConfigs "storm" if it sends at least 100 requests within 60 seconds, and asks for all config keys of at
 * least 90 % of the resources. These thresholds are part of the output contract.
 */
const STORM_SECONDS = 60;
const STORM_REQUESTS = 100;
const STORM_ALL_KEYS_SHARE = 0.9;

/** The DescribeConfigs requests of one client id. */
export class ConfigClient extends RequestCounts {
  first: PacketPosition | null = null;
  last: PacketPosition | null = null;
  connections = 0;
  /** Requests that were decoded to their end, and the resources in them. */
  decoded = 0;
  resources = 0;
  /** How many of these resources were asked for all their keys. */
  allKeys = 0;
  readonly versions: Record<string, number> = {};
  /** A default client id can be in use on thousands of hosts. */
  readonly addresses = new Set<string>();
  principals: readonly (string | null)[] = [];
  /** The first servers that it asked, which show its clusters. */
  servers: readonly Server[] = [];
  software: readonly Software[] = [];
  readonly busiest = new BusiestWindow(STORM_SECONDS, MAX_WINDOW_REQUESTS);

  get isStorm(): boolean {
    return (this.busiest.most ?? 0) >= STORM_REQUESTS && this.allKeys / this.resources >= STORM_ALL_KEYS_SHARE;
  }
}
