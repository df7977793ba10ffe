import { MAX_BROKER_ADDRESSES, MAX_SUMMARY_ROWS } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { controllerApis, PRODUCE } from '../../../protocol/schema/api-keys.ts';
import { elapsed, isKnownBefore, isOlderThanKnown } from '../../../request/instants.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { senderTextLength } from '../clients/clients.ts';
import { UNREPORTED } from '../memory/bounded.ts';
import { PerClusterStore } from '../memory/per-cluster.ts';
import type { TemporaryChanges } from '../memory/temporary-changes.ts';

/**
 * A "silence" is a period of at least this length in which a server sends no response, or a follower no Fetch. Healthy followers fetch
 * twice a second (`replica.fetch.wait.max.ms`), and a typical pause for garbage collection is shorter than this.
 */
export const SILENCE_MILLIS = 4000;

/** Enough to tell one client host from several, even beside the server's own host and other brokers. */
const KEPT_CLIENT_HOSTS = 8;

export interface HostAndServer {
  readonly host: string;
  readonly server: Server;
}

/** What is known of a server to which Kafka requests were sent. */
export interface ServerState {
  readonly server: Server;
  /** The APIs to which it responded. */
  readonly apis: Set<number>;
  /** It responded to a request that only KRaft controllers handle. */
  isController: boolean;
  /** When it last accepted a broker's heartbeat, which only the active controller does. */
  lastHeartbeat: PacketPosition | null;
  /** It responded on a connection without TLS. */
  isPlaintext: boolean;
  /** Whether the capturing host sent its responses; null if the link layer has no directions. */
  isOnCapturingHost: boolean | null;
  /** It served a connection that had not logged in. */
  servesWithoutLogin: boolean;
  /** It served a connection without TLS, or without asking for the client's certificate. */
  ignoresCertificates: boolean;
  /** It accepted a login with AWS IAM. */
  hasIamLogins: boolean;
  lastResponse: PacketPosition | null;
  /** Its last response to a Produce. */
  lastProduce: PacketPosition | null;
  /** The time of its latest entry in {@link Servers.redirects}. */
  lastRedirect: PacketPosition | null;
  /** How often read/brokers/node-ids.ts has looked up the leader of a partition that this server served, to infer the server's node id. */
  leaderLookups: number;
  /** The limit on `leaderLookups` counts from here, because another broker may have taken over the address during a silence. */
  leaderLookupsAtLastSilence: number;
  /** The API versions in its ApiVersions response, with the size and the packet of that response. */
  offer: {
    readonly versions: ReadonlyMap<number, { readonly min: number; readonly max: number }>;
    readonly bytes: number;
    readonly at: PacketPosition;
  } | null;
}

/** A period in which a server sent no response. `from` or `to` is null if that end lies outside the capture. */
export interface ResponseSilence {
  readonly server: Server;
  readonly from: PacketPosition | null;
  readonly to: PacketPosition | null;
  /** The server's last response to a Produce before the silence. */
  readonly lastProduce: PacketPosition | null;
}

export type AnnouncementKind = 'shutdown' | 'handed-over' | 'start';

interface Announcement {
  readonly kind: AnnouncementKind;
  readonly nodeId: number;
  readonly server: Server;
  readonly at: PacketPosition;
}

/** A period in which a follower fetched from no leader in the capture. `to` is null if it lasts to the end of the capture. */
export interface FollowerSilence {
  readonly nodeId: number;
  lastFetch: RequestInfo;
  readonly to: PacketPosition | null;
}

/** A log directory for which DescribeLogDirs returned KAFKA_STORAGE_ERROR. */
export interface OfflineLogDir {
  /** The first exchange with the error. */
  readonly request: RequestInfo;
  readonly path: string;
  /** The responses with the error, and the latest of them. */
  count: number;
  last: PacketPosition;
  /** The first response without the error after `last`. */
  recoveredAt: PacketPosition | null;
}

/** When each server responded, and when each follower fetched, as evidence of whether brokers were up. */
export class Servers extends PerClusterStore {
  readonly states = this.map<Server, ServerState>('servers', MAX_BROKER_ADDRESSES);
  /**
   * Times at which a server responded that it isn't the leader or the coordinator; at most one every {@link SILENCE_MILLIS} for each
   * server.
   */
  readonly redirects = this.list<{ readonly server: Server; readonly at: PacketPosition }>('redirects', MAX_SUMMARY_ROWS);
  /**
   * A broker requested a controlled shutdown (`shutdown`), was allowed to shut down (`handed-over`), or registered with the controller
   * (`start`).
   */
  readonly announcements = this.list<Announcement>('starts and shutdowns', MAX_SUMMARY_ROWS);
  /** Times at which a controller accepted a heartbeat for the first time, or for the first time after a pause. */
  readonly activations = this.list<{ readonly server: Server; readonly at: PacketPosition }>('changes of the controller', MAX_SUMMARY_ROWS);
  readonly offlineLogDirs = this.map<string, OfflineLogDir>(
    'log directories',
    MAX_BROKER_ADDRESSES,
    ({ request, path }) => senderTextLength(request) + path.length,
  );
  /** The latest response that told each client the leader of a partition. */
  readonly leaderUpdates = new WeakMap<Client, Pick<RequestInfo, 'server' | 'answeredAt'>>();
  readonly #clientHosts = this.map<Server, string[]>(UNREPORTED, MAX_BROKER_ADDRESSES);
  readonly #silences = this.list<ResponseSilence>('pauses of servers', MAX_SUMMARY_ROWS);
  /** By node id, the period since each follower's latest Fetch, however short. */
  readonly #sinceLastFetch = this.perCluster<number, FollowerSilence>('followers', MAX_BROKER_ADDRESSES);
  readonly #followerSilences = this.list<FollowerSilence>('pauses of followers', MAX_SUMMARY_ROWS);

  of(server: Server): Readonly<ServerState> {
    return this.states.get(server) ?? newState(server);
  }

  /** Finds or creates the state of a server. Only for handlers, when a request was sent to that server. */
  ensure(server: Server): ServerState {
    return this.states.ensure(server, newState);
  }

  /** Like {@link ensure}, for the server of a pending request. */
  preview(server: Server, changes: TemporaryChanges): void {
    changes.ensure(this.states, server, newState);
  }

  /** For the first request of a connection. */
  recordClientHost(server: Server, host: string): void {
    const hosts = this.#clientHosts.ensure(server, () => []);
    if (hosts.length < KEPT_CLIENT_HOSTS && !hosts.includes(host)) hosts.push(host);
  }

  /** Each server that got requests, with the first few hosts that sent them. */
  paths(): HostAndServer[] {
    return [...this.#clientHosts.keys()].flatMap((server) => this.#clientHosts.get(server)?.map((host) => ({ host, server })) ?? []);
  }

  recordResponse(server: Server, apiKey: number, at: PacketPosition): ServerState {
    const state = this.ensure(server);
    const isFirstResponse = state.lastResponse === null;
    const endsSilence = isFirstResponse || isSilence(state.lastResponse, at);
    if (endsSilence) {
      this.#silences.push(silenceOf(state, at));
      state.leaderLookupsAtLastSilence = state.leaderLookups;
    }

    // Responses may be recorded out of order, and an older one must not move `lastResponse` back.
    if (isFirstResponse || isKnownBefore(state.lastResponse, at)) state.lastResponse = at;
    if (apiKey === PRODUCE && !isOlderThanKnown(at, state.lastProduce)) state.lastProduce = at;
    if (controllerApis.has(apiKey)) state.isController = true;
    state.apis.add(apiKey);
    return state;
  }

  recordRedirect({ server, answeredAt }: RequestInfo): void {
    const state = this.ensure(server);
    const hasRecentRedirect = state.lastRedirect !== null && elapsed(state.lastRedirect, answeredAt) < SILENCE_MILLIS;
    if (hasRecentRedirect) return;

    state.lastRedirect = answeredAt;
    this.redirects.push({ server, at: answeredAt });
  }

  recordAcceptedHeartbeat({ server, answeredAt }: RequestInfo): void {
    const state = this.ensure(server);
    if (isOlderThanKnown(answeredAt, state.lastHeartbeat)) return;

    if (state.lastHeartbeat === null || isSilence(state.lastHeartbeat, answeredAt)) this.activations.push({ server, at: answeredAt });
    state.lastHeartbeat = answeredAt;
  }

  recordLogDir(request: RequestInfo, path: string, isOffline: boolean): void {
    const key = `${request.server} ${path}`;
    const { answeredAt } = request;
    if (isOffline) {
      const dir = this.offlineLogDirs.ensure(key, () => ({ request, path, count: 0, last: answeredAt, recoveredAt: null }));
      dir.count++;
      if (isKnownBefore(dir.last, answeredAt)) dir.last = answeredAt;
      if (!isOlderThanKnown(answeredAt, dir.recoveredAt)) dir.recoveredAt = null;
    } else {
      const recoveredDir = this.offlineLogDirs.get(key);
      if (recoveredDir !== undefined && !isOlderThanKnown(answeredAt, recoveredDir.last)) recoveredDir.recoveredAt ??= answeredAt;
    }
  }

  recordFollowerFetch(nodeId: number, request: RequestInfo): void {
    const follower = this.#sinceLastFetch.ensure(request.server, nodeId, () => ({ nodeId, lastFetch: request, to: null }));
    const { lastFetch } = follower;
    if (isSilence(lastFetch.answeredAt, request.sentAt)) this.#followerSilences.push({ nodeId, lastFetch, to: request.sentAt });
    if (isKnownBefore(lastFetch.answeredAt, request.answeredAt)) follower.lastFetch = request;
  }

  /** Like {@link recordFollowerFetch}, for a pending request. */
  previewFollowerFetch(nodeId: number, request: RequestInfo, changes: TemporaryChanges): void {
    const follower = this.#sinceLastFetch.get(request.server, nodeId);
    if (follower === undefined || !isKnownBefore(follower.lastFetch.answeredAt, request.sentAt)) return;

    if (isSilence(follower.lastFetch.answeredAt, request.sentAt)) changes.push(this.#followerSilences, { ...follower, to: request.sentAt });
    changes.saveFields(follower);
    follower.lastFetch = request;
  }

  /**
   * Periods in which a server sent no response on any connection, whether or not a request was pending. In order of time for each server.
   */
  silences(): ResponseSilence[] {
    const ongoingSilences = Array.from(this.states.values(), (state) => silenceOf(state, null));
    return [...this.#silences.values(), ...ongoingSilences];
  }

  followerSilences(): Readonly<FollowerSilence>[] {
    return [...this.#followerSilences.values(), ...this.#sinceLastFetch.values()];
  }
}

function isSilence(from: PacketPosition | null, to: PacketPosition): boolean {
  return elapsed(from, to) >= SILENCE_MILLIS;
}

function silenceOf({ server, lastResponse, lastProduce }: ServerState, to: PacketPosition | null): ResponseSilence {
  return { server, from: lastResponse, to, lastProduce };
}

function newState(server: Server): ServerState {
  return {
    server,
    apis: new Set(),
    isController: false,
    lastHeartbeat: null,
    isPlaintext: false,
    isOnCapturingHost: null,
    servesWithoutLogin: false,
    ignoresCertificates: false,
    hasIamLogins: false,
    lastResponse: null,
    lastProduce: null,
    lastRedirect: null,
    leaderLookups: 0,
    leaderLookupsAtLastSilence: 0,
    offer: null,
  };
}
