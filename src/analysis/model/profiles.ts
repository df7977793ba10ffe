import type { Software } from '../../contract/profile-row.ts';
import { MAX_PROFILE_ENTRIES, MAX_PROFILES } from '../../limits.ts';
import type { KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import type { Client, RequestInfo } from '../../request/request-info.ts';
import type { Server } from '../../request/server.ts';
import type { SettingKey } from '../../wording/profile-settings.ts';
import { Store, textLength } from './bounded.ts';
import { endedQuarter } from './clients.ts';
import { LifeCycle } from './life-cycle.ts';
import { SmallMap } from './small-map.ts';
import { ConnectionTimer, type RequestTimeBreakdown } from './time-breakdown.ts';

/**
 * The most values that a profile lists for one setting, for principals, or for software. There may be several, because processes may share
 * a client id.
 */
export const LISTED_VALUES = 4;
/** This many characters count as one entry, so that all profiles together hold no more text than `MAX_STORE_TEXT`. */
const ENTRY_TEXT = 16;
const DETAIL_BYTES = 80;
const PROFILE_BYTES = 2500;

const NO_TOPICS: readonly string[] = [];

/** The commits that a client sent for one topic. */
export interface Commits {
  /** Null if processes with this client id committed the topic in several groups. */
  group: string | null;
  /** Requests, and those of them in which the coordinator refused a partition of the topic. */
  sent: number;
  refused: number;
}

/** What the requests of one client show about it. Its records are counted in traffic.ts, and its group memberships are in groups.ts. */
export class Profile {
  readonly client: Client;
  software: readonly Software[] = [];
  principals: readonly string[] = [];
  /** The values that its requests had, by the Java client's config key. */
  readonly settings = new SmallMap<SettingKey, readonly (string | number)[]>();
  /** Counts by API key, in the order of first use. */
  readonly requests = new SmallMap<number, number>();
  /** By server and API key, the version of the latest request that got a response without an error. */
  served: Map<Server, SmallMap<number, number>> | null = null;
  readonly lifeCycle: LifeCycle;
  /** Where the time of its Produce, Fetch and ShareFetch requests went, by API key. */
  readonly timeBreakdowns = new SmallMap<number, RequestTimeBreakdown>();
  /** By name or id of the topic. */
  commits: Map<string, Commits> | null = null;
  /** The oldest record format that it wrote. */
  magic: number | null = null;
  /** The first and the latest Fetch that returned records. */
  firstDelivery: RequestInfo | null = null;
  latestDelivery: RequestInfo | null = null;
  hasLoggedIn = false;
  /** It sent a Metadata request that wasn't only for the brokers. */
  hasAskedForTopics = false;
  /** The first topics that its Metadata requests named before it did any work. */
  askedTopics: readonly string[] = NO_TOPICS;
  /** Another client id later used one of its connections. Some libraries send their handshakes without a client id. */
  sharesConnections = false;
  /** A limit was reached and details were dropped, so nothing can be concluded from what the profile lacks. */
  isPartial = false;
  /** What its details take of their budget. */
  cost = 0;

  constructor(request: RequestInfo) {
    this.client = request.client;
    this.lifeCycle = new LifeCycle(request);
  }
}

/** One client's use of one connection. It is discarded with the connection. */
export class ProfiledConnection {
  readonly profile: Profile;
  /** The entry of `profile.served` for its server, once it has one. */
  served: SmallMap<number, number> | null = null;
  readonly produces = new ConnectionTimer();
  readonly fetches = new ConnectionTimer();
  /** The values last seen on this connection, so that settings are read again only when they change. */
  acks: number | null = null;
  fetchMinBytes: number | null = null;
  fetchMaxWaitMs: number | null = null;
  hasShownBatch = false;
  hasShownPartition = false;
  principal: string | null = null;
  software: Software | null = null;

  constructor(profile: Profile) {
    this.profile = profile;
  }
}

/**
 * The profiles of clients. At a limit those of ended clients are dropped, or else new ones are refused. Such a client gets none later, so
 * that a profile never lacks its beginning.
 */
export class Profiles extends Store {
  readonly #profiles = new Map<Client, Profile>();
  readonly #refused = new WeakSet<Client>();
  readonly #count = this.budget('profiles of further clients', MAX_PROFILES, PROFILE_BYTES, () => this.#dropEnded());
  readonly #entries = this.budget('details of client profiles', MAX_PROFILE_ENTRIES, DETAIL_BYTES, () => this.#dropEnded());

  all(): Iterable<Profile> {
    return this.#profiles.values();
  }

  of(client: Client): Profile | undefined {
    return this.#profiles.get(client);
  }

  /** Records the first exchange of a client on a connection. Returns null if the limit on profiles has been reached. */
  connected(request: RequestInfo, connection: KafkaConnection): ProfiledConnection | null {
    const profile = this.#profiles.get(request.client) ?? this.#add(request);
    if (profile === null) return null;
    profile.lifeCycle.connected(connection);
    return new ProfiledConnection(profile);
  }

  /** A request got a response without an error. */
  served(connection: ProfiledConnection, { server, apiKey }: RequestInfo, apiVersion: number): void {
    if (connection.served === null) {
      const { profile } = connection;
      profile.served ??= new Map();
      connection.served = profile.served.get(server) ?? new SmallMap();
      if (!profile.served.has(server) && this.#reserve(profile, 0)) profile.served.set(server, connection.served);
    }
    connection.served.set(apiKey, apiVersion);
  }

  identified(profile: Profile, principal: string | null, software: Software | null): void {
    if (principal !== null) profile.principals = this.#with(profile, profile.principals, principal, principal.length);
    if (software !== null && !profile.software.some(({ name, version }) => name === software.name && version === software.version))
      profile.software = this.#with(profile, profile.software, software, textLength(software.name, software.version));
  }

  askedFor(profile: Profile, topic: string): void {
    profile.askedTopics = this.#with(profile, profile.askedTopics, topic, topic.length);
  }

  /**
   * Records a value of a setting. If a numeric setting has too many values, the least and the greatest are always kept: some libraries
   * derive their timeouts from a deadline, so each request has another one.
   */
  setting(profile: Profile, key: SettingKey, value: string | number): void {
    const values = profile.settings.get(key) ?? [];
    if (values.includes(value)) return;
    const isOneTooMany = values.length === LISTED_VALUES && typeof value === 'number';
    const kept = isOneTooMany
      ? [...values, value].sort((one, other) => Number(one) - Number(other)).toSpliced(1, 1)
      : this.#with(profile, values, value, String(value).length);
    if (kept.length > 0) profile.settings.set(key, kept);
  }

  committed(profile: Profile, group: string, topic: string, isRefused: boolean): void {
    profile.commits ??= new Map();
    const commits = profile.commits.get(topic) ?? { group, sent: 0, refused: 0 };
    if (commits.sent === 0 && !this.#reserve(profile, textLength(group, topic))) return;
    profile.commits.set(topic, commits);
    if (commits.group !== group) commits.group = null;
    commits.sent++;
    if (isRefused) commits.refused++;
  }

  #add(request: RequestInfo): Profile | null {
    const { client } = request;
    if (!this.#refused.has(client) && this.#count.take()) {
      const profile = new Profile(request);
      if (this.#reserve(profile, textLength(client.id))) {
        this.#profiles.set(client, profile);
        return profile;
      }
      this.#count.dropped(1);
    }
    this.#refused.add(client);
    return null;
  }

  #dropEnded(): void {
    const closed = [...this.all()].filter(({ lifeCycle }) => lifeCycle.end !== null);
    for (const { client, cost } of endedQuarter(this.limits, closed, ({ lifeCycle }) => ({ request: lifeCycle.lastRequest }))) {
      this.#profiles.delete(client);
      this.#refused.add(client);
      this.#count.dropped(1);
      this.#entries.release(cost);
    }
  }

  /** A copy with one more value, if there is room. `push` would reserve 16 more slots in each of these many short arrays. */
  #with<Value>(profile: Profile, values: readonly Value[], value: Value, text: number): readonly Value[] {
    const isAdded = values.length < LISTED_VALUES && !values.includes(value) && this.#reserve(profile, text);
    return isAdded ? values.toSpliced(values.length, 0, value) : values;
  }

  #reserve(profile: Profile, text: number): boolean {
    const cost = 1 + Math.floor(text / ENTRY_TEXT);
    profile.isPartial ||= !this.#entries.take(cost);
    if (!profile.isPartial) profile.cost += cost;
    return !profile.isPartial;
  }
}
