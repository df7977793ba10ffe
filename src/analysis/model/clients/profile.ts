import type { Software } from '../../../contract/profile-row.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import type { SettingKey } from '../../../wording/profile-settings.ts';
import { SmallMap } from '../memory/small-map.ts';
import { LifeCycle } from './life-cycle.ts';
import { ConnectionTimer, type RequestTimeBreakdown } from './time-breakdown.ts';

const NO_TOPICS: readonly string[] = [];

/** The commits that a client sent for one topic. */
export interface Commits {
  /** Null if processes with this client id committed the topic in several groups. */
  group: string | null;
  /** Requests, and those of them in which the coordinator refused a partition of the topic. */
  sent: number;
  refused: number;
}

/** The responses without an error that a client got from one server for one API. */
export interface Served {
  /** The version of the latest. */
  version: number;
  /** The first since the last response with an error; null if that is the latest response. */
  first: PacketPosition | null;
  last: PacketPosition;
}

/** What the requests of one client show about it. Its records are counted in ../traffic/, and its memberships are in ../groups/. */
export class Profile {
  readonly client: Client;
  software: readonly Software[] = [];
  principals: readonly string[] = [];
  /** The values that its requests had, by the Java client's config key. */
  readonly settings = new SmallMap<SettingKey, readonly (string | number)[]>();
  /** Counts by API key, in the order of first use. */
  readonly requests = new SmallMap<number, number>();
  /** By server and API key. */
  served: Map<Server, SmallMap<number, Served>> | null = null;
  readonly lifeCycle: LifeCycle;
  /** Where the time of its Produce, Fetch and ShareFetch requests went, by API key. */
  readonly timeBreakdowns = new SmallMap<number, RequestTimeBreakdown>();
  /** By name or id of the topic. */
  commits: Map<string, Commits> | null = null;
  /** The oldest record format that it wrote. */
  oldestMagic: number | null = null;
  /** The first and the latest Fetch that returned records. */
  firstDelivery: RequestInfo | null = null;
  latestDelivery: RequestInfo | null = null;
  hasLoggedIn = false;
  /** It sent a Metadata request that wasn't only for the brokers. */
  hasAskedForTopics = false;
  /** One of its Metadata requests named topics, and said that the broker may create them. */
  allowsTopicCreation = false;
  /** The first topics that its Metadata requests named before it did any work, or while it was refused a producer id. */
  askedTopics: readonly string[] = NO_TOPICS;
  /** Another client id later used one of its connections. Some libraries send their handshakes without a client id. */
  sharesConnections = false;
  /** A limit was reached and details were dropped, so nothing can be concluded from what the profile lacks. */
  isPartial = false;
  /** How much of the budget for details it has taken, to be released when it is dropped. */
  cost = 0;

  constructor(request: RequestInfo) {
    this.client = request.client;
    this.lifeCycle = new LifeCycle(request);
  }
}

/** One client's use of one connection. It is discarded with the connection. */
export class ProfiledConnection {
  readonly profile: Profile;
  /** The entries of the profile's `served` for its server, once there are any. */
  served: SmallMap<number, Served> | null = null;
  readonly produces = new ConnectionTimer();
  readonly fetches = new ConnectionTimer();
  /** The values last seen on this connection, so that settings are read again only when they change. */
  acks: number | null = null;
  fetchMinBytes: number | null = null;
  fetchMaxWaitMs: number | null = null;
  /** Whether the settings that only a produced batch shows have been read on this connection. */
  hasShownBatch = false;
  /** Likewise for the settings that only a partition in a Fetch shows. */
  hasShownPartition = false;
  principal: string | null = null;
  software: Software | null = null;

  constructor(profile: Profile) {
    this.profile = profile;
  }
}
