import type { Software } from '../../../contract/profile-row.ts';
import { MAX_PROFILE_ENTRIES, MAX_PROFILES } from '../../../limits.ts';
import type { KafkaConnection } from '../../../pipeline/kafka/exchange.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import type { SettingKey } from '../../../wording/profile-settings.ts';
import { costInEntries, Store, textLength } from '../memory/bounded.ts';
import { SmallMap } from '../memory/small-map.ts';
import { oldestEndedQuarter } from './clients.ts';
import { Profile, ProfiledConnection, type Served } from './profile.ts';

/**
 * The most values that a profile lists for one setting, for principals, or for software. There may be several, because processes may share
 * a client id.
 */
export const MAX_LISTED_VALUES = 4;
/**
 * A "detail" is one value in a list or map of a profile, and the unit of their memory budget. Text costs one more detail for this many
 * characters, so that all profiles together hold no more text than `MAX_STORE_TEXT`.
 */
const CHARACTERS_PER_DETAIL = 16;
/** The estimated heap sizes of a detail and of a profile without details. */
const DETAIL_BYTES = 80;
const PROFILE_BYTES = 2500;
/** What each profile takes of the budget of {@link MAX_PROFILES}. */
const PROFILE_COST = 1;

/** The number of characters in a detail without text. */
const NO_TEXT = 0;

/**
 * The profiles of clients. At a memory limit, the profiles of clients that have ended are dropped, or else new profiles are refused. A
 * client whose profile was dropped or refused never gets another one, which would lack its first requests.
 */
export class Profiles extends Store {
  readonly #profiles = new Map<Client, Profile>();
  readonly #refused = new WeakSet<Client>();
  readonly #profileBudget = this.budget('profiles of further clients', MAX_PROFILES, PROFILE_BYTES, () => this.#dropEnded());
  readonly #detailBudget = this.budget('details of client profiles', MAX_PROFILE_ENTRIES, DETAIL_BYTES, () => this.#dropEnded());

  all(): Iterable<Profile> {
    return this.#profiles.values();
  }

  of(client: Client): Profile | undefined {
    return this.#profiles.get(client);
  }

  /** Records the first exchange of a client on a connection. Returns null if the limit on profiles has been reached. */
  recordConnection(request: RequestInfo, connection: KafkaConnection): ProfiledConnection | null {
    const profile = this.#profiles.get(request.client) ?? this.#add(request);
    if (profile === null) return null;
    profile.lifeCycle.recordConnection(connection);
    return new ProfiledConnection(profile);
  }

  /** Records a request that got a response without an error. */
  recordServed(connection: ProfiledConnection, { server, apiKey, sentAt }: RequestInfo, version: number): void {
    connection.served ??= this.#ensureServed(connection.profile, server);
    const served = connection.served.get(apiKey);
    if (served === undefined) {
      connection.served.set(apiKey, { version, first: sentAt, last: sentAt });
      return;
    }

    served.version = version;
    served.first ??= sentAt;
    served.last = sentAt;
  }

  /** Records a response with an error, which ends a series of successes. */
  recordRefused(profile: Profile, { server, apiKey }: RequestInfo): void {
    const served = profile.served?.get(server)?.get(apiKey);
    if (served) served.first = null;
  }

  /** A profile's entries for one server, by API key. If the profile has no room for them, the returned map isn't stored in it. */
  #ensureServed(profile: Profile, server: Server): SmallMap<number, Served> {
    profile.served ??= new Map();
    const stored = profile.served.get(server);
    if (stored !== undefined) return stored;

    const servedByApi = new SmallMap<number, Served>();
    if (this.#reserveDetail(profile, NO_TEXT)) profile.served.set(server, servedByApi);
    return servedByApi;
  }

  recordIdentity(profile: Profile, principal: string | null, software: Software | null): void {
    if (principal !== null) profile.principals = this.#withValue(profile, profile.principals, principal, principal.length);
    if (software === null) return;

    const isListed = profile.software.some(({ name, version }) => name === software.name && version === software.version);
    if (!isListed) profile.software = this.#withValue(profile, profile.software, software, textLength(software.name, software.version));
  }

  recordAskedTopic(profile: Profile, topic: string): void {
    profile.askedTopics = this.#withValue(profile, profile.askedTopics, topic, topic.length);
  }

  /**
   * Records a value of a setting. If a numeric setting has too many values, the least and the greatest are always kept: some libraries
   * derive their timeouts from a deadline, so each request has another one.
   */
  recordSetting(profile: Profile, key: SettingKey, value: string | number): void {
    const values = profile.settings.get(key) ?? [];
    if (values.includes(value)) return;

    if (values.length === MAX_LISTED_VALUES && typeof value === 'number') {
      // One value must go. Any but the least and the greatest would do.
      const sortedValues = [...values, value].sort((one, other) => Number(one) - Number(other));
      const withoutSecondLeast = sortedValues.toSpliced(1, 1);
      profile.settings.set(key, withoutSecondLeast);
      return;
    }

    const newValues = this.#withValue(profile, values, value, String(value).length);
    if (newValues.length > 0) profile.settings.set(key, newValues);
  }

  recordCommit(profile: Profile, group: string, topic: string, isRefused: boolean): void {
    profile.commits ??= new Map();
    const commits = profile.commits.get(topic) ?? { group, sent: 0, refused: 0 };
    const isNewTopic = commits.sent === 0;
    if (isNewTopic && !this.#reserveDetail(profile, textLength(group, topic))) return;

    profile.commits.set(topic, commits);
    if (commits.group !== group) commits.group = null;
    commits.sent++;
    if (isRefused) commits.refused++;
  }

  #add(request: RequestInfo): Profile | null {
    const { client } = request;
    if (this.#refused.has(client) || !this.#profileBudget.take(PROFILE_COST)) {
      this.#refused.add(client);
      return null;
    }

    const profile = new Profile(request);
    if (!this.#reserveDetail(profile, textLength(client.id))) {
      this.#profileBudget.releaseDropped(PROFILE_COST);
      this.#refused.add(client);
      return null;
    }

    this.#profiles.set(client, profile);
    return profile;
  }

  #dropEnded(): void {
    const endedProfiles = [...this.all()].filter(({ lifeCycle }) => lifeCycle.end !== null);
    const oldestProfiles = oldestEndedQuarter(this.limits, endedProfiles, ({ lifeCycle }) => ({ request: lifeCycle.lastRequest }));
    for (const { client, cost } of oldestProfiles) {
      this.#profiles.delete(client);
      this.#refused.add(client);
      this.#profileBudget.releaseDropped(PROFILE_COST);
      this.#detailBudget.release(cost);
    }
  }

  /** A copy with one more value, if there is room. `push` would reserve 16 more slots in each of these many short arrays. */
  #withValue<Value>(profile: Profile, values: readonly Value[], value: Value, characters: number): readonly Value[] {
    if (values.length >= MAX_LISTED_VALUES || values.includes(value)) return values;
    if (!this.#reserveDetail(profile, characters)) return values;
    return values.toSpliced(values.length, 0, value);
  }

  /** Returns whether a profile may store one more detail. After the first refusal it is partial, and gets no more. */
  #reserveDetail(profile: Profile, characters: number): boolean {
    if (profile.isPartial) return false;

    const cost = costInEntries(characters, CHARACTERS_PER_DETAIL);
    const fits = this.#detailBudget.take(cost);
    if (fits) profile.cost += cost;
    else profile.isPartial = true;
    return fits;
  }
}
