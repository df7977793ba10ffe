import { MAX_BROKER_ADDRESSES, MAX_SUMMARY_ROWS } from '../../limits.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { PRODUCE } from '../../protocol/schema/api-keys.ts';
import { elapsed } from '../instants.ts';
import { BoundedList, BoundedMap, type Limits } from './bounded.ts';
import type { Origin } from './clients.ts';
import type { Server } from './server.ts';

/** Followers fetch twice a second (`replica.fetch.wait.max.ms`), and a common pause for garbage collection is shorter. */
export const SILENCE_MILLIS = 4000;

/** What is known of a server to which Kafka requests were sent. */
export interface ServerState {
  readonly server: Server;
  /** The APIs to which it responded. */
  readonly apis: Set<number>;
  isPlaintext: boolean;
  servesWithoutLogin: boolean;
  lastResponse: PacketPosition | null;
  /** Its last response to a Produce. */
  lastProduce: PacketPosition | null;
  lastRedirect: PacketPosition | null;
  /** Partitions that it served, and whose leaders were looked up. */
  leaderChecks: number;
  /** What its ApiVersions lists. */
  offer: {
    readonly versions: ReadonlyMap<number, { readonly min: number; readonly max: number }>;
    readonly bytes: number;
    readonly at: PacketPosition;
  } | null;
}

/** A time without a sign of life; null at an end that the capture doesn't have. */
export interface Silence extends Readonly<Pick<ServerState, 'lastProduce'>> {
  readonly server: Server;
  readonly from: PacketPosition | null;
  readonly to: PacketPosition | null;
}

export type AnnouncementKind = 'shutdown' | 'handed-over' | 'start';

/** Signs of life of servers, and of brokers as the clients of others. */
export class Servers {
  readonly states: BoundedMap<Server, ServerState>;
  /** Times at which a server said that it no longer leads a partition. */
  readonly redirects: BoundedList<{ readonly server: Server; readonly at: PacketPosition }>;
  /** Brokers that asked the controller for a controlled shutdown, that it told to go ahead, and that registered. */
  readonly announcements: BoundedList<{
    readonly kind: AnnouncementKind;
    readonly nodeId: number;
    readonly server: Server;
    readonly at: PacketPosition;
  }>;
  readonly #silences: BoundedList<Silence>;
  readonly #lastFetches: BoundedMap<number, { origin: Origin }>;
  readonly #followerSilences: BoundedList<{ readonly nodeId: number; readonly lastFetch: Origin; readonly to: PacketPosition | null }>;

  constructor(limits: Limits) {
    this.states = new BoundedMap(limits, 'servers', MAX_BROKER_ADDRESSES);
    this.redirects = new BoundedList(limits, 'redirects', MAX_SUMMARY_ROWS);
    this.announcements = new BoundedList(limits, 'starts and shutdowns', MAX_SUMMARY_ROWS);
    this.#silences = new BoundedList(limits, 'pauses of servers', MAX_SUMMARY_ROWS);
    this.#lastFetches = new BoundedMap(limits, 'followers', MAX_BROKER_ADDRESSES);
    this.#followerSilences = new BoundedList(limits, 'pauses of followers', MAX_SUMMARY_ROWS);
  }

  of(server: Server): Readonly<ServerState> {
    return this.states.get(server) ?? newState(server);
  }

  /** For readers: a request was sent there. */
  ensure(server: Server): ServerState {
    return this.states.ensure(server, newState);
  }

  responded(server: Server, apiKey: number, at: PacketPosition): ServerState {
    const state = this.ensure(server);
    const pause = state.lastResponse === null ? SILENCE_MILLIS : elapsed(state.lastResponse, at);
    if (pause >= SILENCE_MILLIS) this.#silences.push({ server, from: state.lastResponse, to: at, lastProduce: state.lastProduce });
    if (pause > 0) state.lastResponse = at;
    if (apiKey === PRODUCE) state.lastProduce = at;
    state.apis.add(apiKey);
    return state;
  }

  redirected({ server, last }: Origin): void {
    const state = this.ensure(server);
    if (elapsed(state.lastRedirect, last) < SILENCE_MILLIS) return;
    state.lastRedirect = last;
    this.redirects.push({ server, at: last });
  }

  followerFetched(nodeId: number, origin: Origin): void {
    const latest = this.#lastFetches.ensure(nodeId, () => ({ origin }));
    if (elapsed(latest.origin.last, origin.first) >= SILENCE_MILLIS)
      this.#followerSilences.push({ nodeId, lastFetch: latest.origin, to: origin.first });
    if (elapsed(latest.origin.last, origin.last) > 0) latest.origin = origin;
  }

  /** Times in which a server sent no response on any connection, whether or not anybody waited. In order of time for each server. */
  silences(): Silence[] {
    const open = [...this.states.values()].map(({ server, lastResponse, lastProduce }) => ({
      server,
      from: lastResponse,
      to: null,
      lastProduce,
    }));
    return [...this.#silences.values(), ...open];
  }

  /** Times in which a follower fetched from no leader in the capture. */
  followerSilences() {
    const open = [...this.#lastFetches].map(([nodeId, { origin }]) => ({ nodeId, lastFetch: origin, to: null }));
    return [...this.#followerSilences.values(), ...open];
  }
}

function newState(server: Server): ServerState {
  return {
    server,
    apis: new Set(),
    isPlaintext: false,
    servesWithoutLogin: false,
    lastResponse: null,
    lastProduce: null,
    lastRedirect: null,
    leaderChecks: 0,
    offer: null,
  };
}
