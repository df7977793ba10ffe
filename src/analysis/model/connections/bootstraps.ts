import { MAX_BROKER_ADDRESSES, MAX_CLIENTS, MAX_LISTED_PER_CLIENT } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { senderTextLength } from '../clients/clients.ts';
import { textLength } from '../memory/bounded.ts';
import { BoundedMap } from '../memory/bounded-map.ts';
import { PerClusterStore } from '../memory/per-cluster.ts';
import type { Limits } from '../memory/store-limits.ts';
import { Lookups } from './lookups.ts';

/** An address in a Metadata response. */
export interface AdvertisedAddress extends Pick<Server, 'address' | 'host' | 'port' | 'isLoopback'> {
  /** The host is a name that clients must resolve. */
  readonly isName: boolean;
}

/** A client that has sent only bootstrap requests so far, such as ApiVersions, SASL and Metadata. */
export interface Bootstrap {
  readonly request: RequestInfo;
  /** The first few broker addresses that were advertised to the client; empty if the server has no Metadata API. */
  readonly advertised: readonly AdvertisedAddress[];
  /** The client runs on another host than the server. */
  readonly isRemote: boolean;
  /** The number of the client's Metadata requests that got no error. */
  metadataRequestCount: number;
  /** Whether any of those requests named a topic. */
  namesTopics: boolean;
  last: PacketPosition;
}

/** An address that one Metadata response advertises for several brokers. */
interface SharedAddress {
  readonly address: string;
  readonly nodeIds: readonly number[];
  readonly request: RequestInfo;
}

/** The broker ids or cluster ids that were seen for one server or client. */
export interface SeenIds {
  readonly ids: readonly { readonly id: string; readonly request: RequestInfo }[];
  latest: string;
  /** An id reappeared after a different one, so both exist at the same time. */
  alternates: boolean;
}

/** Collects the broker ids or cluster ids of each server or client, to find those that have several where one is expected. */
class Identities<Key> extends BoundedMap<Key, SeenIds> {
  constructor(limits: Limits) {
    super(limits, 'ids of brokers and clusters', MAX_CLIENTS, ({ ids }) =>
      ids.reduce((sum, { id, request }) => sum + id.length + senderTextLength(request), 0),
    );
  }

  recordId(key: Key, id: string, request: RequestInfo): void {
    const seenIds = this.get(key) ?? { ids: [], latest: id, alternates: false };
    const wasSeenBefore = seenIds.ids.some((each) => each.id === id);
    if (wasSeenBefore) {
      if (seenIds.latest !== id) seenIds.alternates = true;
      seenIds.latest = id;
    } else if (seenIds.ids.length < MAX_LISTED_PER_CLIENT) {
      // The value is replaced instead of changed, because the map measures the memory of a value only in `set`.
      this.set(key, { ...seenIds, ids: seenIds.ids.concat({ id, request }), latest: id });
    }
  }
}

/** How clients find their brokers. */
export class Bootstraps extends PerClusterStore {
  /** The clients that have not got past their bootstrap. */
  readonly unfinished = this.map<Client, Bootstrap>(
    'bootstraps',
    MAX_CLIENTS,
    ({ request, advertised }) => senderTextLength(request) + textLength(...advertised.map(({ address }) => address)),
  );
  /** Servers to which a client on another host sent more than bootstrap requests. */
  readonly reached = this.map<Server, true>('servers', MAX_BROKER_ADDRESSES);
  /** For the memory limit, each node id counts as one character of text. */
  readonly sharedAddresses = this.perCluster<string, SharedAddress>('listeners', MAX_BROKER_ADDRESSES, ({ nodeIds }) => nodeIds.length);
  readonly lookups = new Lookups(this.limits);
  /** The ids of the brokers whose configs each server returned. A broker describes only itself, so one id is expected. */
  readonly brokersAt = new Identities<Server>(this.limits);
  /** The cluster ids in the Metadata responses of each server. */
  readonly clustersAt = new Identities<Server>(this.limits);
  /** The cluster ids in the Metadata responses to each client. */
  readonly clustersOf = new Identities<Client>(this.limits);
}
