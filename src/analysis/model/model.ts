// model/ stores what the captures show of a cluster and its clients. The handlers in read/ write it; all other folders of analysis/ only
// read it. The class Model below lists its parts.
//
// - Each fact is stored once, with its time.
// - Servers and topic ids are stored as the messages had them, because a server's node id or a topic's name may appear later in the
//   capture. entities/ resolves them for each query.
// - Names and ids are unique only within a cluster. All state that is kept under one is in a PerCluster (memory/per-cluster.ts).
// - Each store has its own limit and reports what it drops (memory/bounded.ts), so that 50,000 described topics can't displace one error.
//   It drops what has ended first. With a small heap, the limits are lower (base/platform/heap-budget.ts).
// - producers/transactions/ tracks the latest transactions of each transactional id. When the user gives a filter, the matching traffic is
//   counted separately, but transactions are still looked up in this unfiltered store. So a filter can't hide an abort.
// - configs/messages/completeness.ts decides whether a key that is missing from a DescribeConfigs result means anything.
//
// A Server is an address, a port and a TLS server name. A Client is a client id on a host; that host is the source in the PROXY header, if
// there is one.

import type { SummaryRecord } from '../../contract/records.ts';
import type { Instant } from '../../contract/time.ts';
import type { OffsetChange, SetBack } from '../../pipeline/tcp/connection-facts.ts';
import { AcceptedLogins } from './access/logins.ts';
import { Brokers } from './brokers/brokers.ts';
import { ServerDirectory } from './brokers/server-directory.ts';
import { Servers } from './brokers/servers.ts';
import { Clients } from './clients/clients.ts';
import { Profiles } from './clients/profiles.ts';
import { Configs } from './configs/configs.ts';
import { Bootstraps } from './connections/bootstraps.ts';
import { Connections } from './connections/connections.ts';
import { takeReplaced } from './connections/replaced.ts';
import { Fetchers } from './consumers/fetchers.ts';
import { GroupStarts } from './consumers/group-starts.ts';
import { Offsets } from './consumers/offsets.ts';
import { SharePartitions } from './consumers/share-groups/share-partitions.ts';
import { Shares } from './consumers/share-groups/shares.ts';
import { ExclusiveIds } from './groups/exclusive-ids.ts';
import { GroupDescriptions } from './groups/group-descriptions.ts';
import { Groups } from './groups/groups.ts';
import { Limits } from './memory/store-limits.ts';
import { Network } from './network.ts';
import { Operations } from './operations.ts';
import { AbortRuns } from './producers/abort-runs.ts';
import { KeySamples } from './producers/key-samples.ts';
import { Producers } from './producers/producers.ts';
import { PendingOffsets } from './producers/transactions/pending-offsets.ts';
import { TransactionDescriptions } from './producers/transactions/transaction-descriptions.ts';
import { Transactions } from './producers/transactions/transactions.ts';
import { Confirmations } from './replication/confirmations.ts';
import { Leaderships } from './replication/losses.ts';
import { Errors } from './requests/errors.ts';
import { Requests } from './requests/requests.ts';
import { FetchedRanges } from './topics/fetched-ranges.ts';
import { Topics } from './topics/topics.ts';
import { Traffic } from './traffic/traffic.ts';

/** How far the captures had been read when a query began. */
export interface CaptureState {
  readonly record: SummaryRecord | null;
  /** The earliest and the latest packet; null where none has a time. */
  readonly start: Instant | null;
  readonly end: Instant | null;
  /** What was subtracted from the times of each capture to align its clock. It is known before the first packet. */
  readonly shiftsNanos: readonly number[];
  /** Captures overlap in time, but their clocks could not be aligned. */
  readonly hasUnalignedClocks: boolean;
  /** Where the difference between the clocks of two capture points changed. These are clock offsets, not Kafka offsets. */
  readonly clockOffsetChanges: readonly OffsetChange[];
  readonly clockSetBacks: readonly SetBack[];
}

/** The largest amount that was subtracted from the times of any capture to align its clock. */
export function maxShiftMillis({ shiftsNanos }: CaptureState): number {
  return shiftsNanos.reduce((most, nanos) => Math.max(most, nanos), 0) / 1e6;
}

/**
 * All that captures show of a cluster and its clients. Handlers write it; rules and queries only read it. A store that gets
 * `limits.separate()` shares the memory budget, but what it drops is left out of `limits.dropped`, which is reported to the user.
 */
export class Model {
  capture: CaptureState = {
    record: null,
    start: null,
    end: null,
    shiftsNanos: [],
    hasUnalignedClocks: false,
    clockOffsetChanges: [],
    clockSetBacks: [],
  };
  /** What {@link memoized} has cached for the current query, by the function that derived it. */
  derivedValues = new Map<unknown, unknown>();
  readonly limits = new Limits();
  readonly directory = new ServerDirectory(this.limits);
  readonly brokers = new Brokers(this.limits);
  readonly clients = new Clients(this.limits);
  readonly profiles = new Profiles(this.limits);
  readonly topics = new Topics(this.limits, this.brokers);
  readonly configs = new Configs(this.limits, this.brokers, this.topics);
  readonly servers = new Servers(this.limits, this.brokers);
  readonly confirmations = new Confirmations(this.limits);
  readonly connections = new Connections(this.limits);
  readonly network = new Network(this.limits.separate());
  readonly bootstraps = new Bootstraps(this.limits, this.brokers);
  readonly requests = new Requests(this.limits, this.brokers);
  readonly errors = new Errors(this.limits, this.brokers);
  /**
   * The errors in DescribeConfigs responses without a request, of those that match the filter. No rule reads them, since neither the client
   * nor its recovery is known.
   */
  readonly loneRefusals = new Errors(this.limits, this.brokers);
  readonly logins = new AcceptedLogins(this.limits.separate());
  readonly operations = new Operations(this.limits, this.brokers);
  readonly traffic = new Traffic(this.limits, this.topics);
  readonly fetchedRanges = new FetchedRanges();
  readonly losses = new Leaderships(this.limits, this.brokers, this.topics, this.traffic);
  readonly offsets = new Offsets(this.limits, this.brokers, this.traffic.resolution);
  readonly shares = new Shares(this.limits, this.brokers);
  readonly sharePartitions = new SharePartitions(this.limits, this.brokers, this.traffic.resolution);
  readonly fetchers = new Fetchers(this.limits, this.traffic.resolution);
  readonly groups = new Groups(this.limits, this.brokers, this.topics, this.fetchers);
  readonly groupDescriptions = new GroupDescriptions(this.limits, this.brokers);
  readonly groupStarts = new GroupStarts(this.limits, this.brokers);
  readonly producers = new Producers(this.limits, this.brokers, this.topics);
  readonly keySamples = new KeySamples(this.limits.separate());
  readonly transactions = new Transactions(this.limits, this.brokers, this.traffic);
  readonly pendingOffsets = new PendingOffsets(this.limits, this.brokers);
  readonly transactionDescriptions = new TransactionDescriptions(this.limits, this.brokers);
  readonly abortRuns = new AbortRuns(this.limits, this.brokers);
  readonly exclusiveIds = new ExclusiveIds(this.limits, this.brokers);

  /** Whether this is the id of a topic whose name isn't known. */
  isUnnamedTopic(nameOrId: string): boolean {
    return (this.traffic.isId(nameOrId) || this.offsets.isId(nameOrId)) && this.topics.name(nameOrId) === nameOrId;
  }

  /** Discards all entities and other {@link memoized} values, so that each is derived again. */
  forgetDerivedValues(): void {
    this.derivedValues = new Map();
  }

  /** Drops the state of connections that their clients have replaced, so that a live run's memory doesn't grow as clients reconnect. */
  forgetReplacedConnections(): void {
    this.fetchers.forgetReplaced();
    takeReplaced(this.producers.connections, ({ lastRequest, request }) => lastRequest ?? request);
    takeReplaced(this.connections.closeTriggers, ({ request }) => request);
  }
}

/** Caches a value that is derived from the model, so that it is computed once for each query however many rules need it. */
export function memoized<Value>(derive: (model: Model) => Value): (model: Model) => Value {
  return (model) => {
    const { derivedValues } = model;
    if (!derivedValues.has(derive)) derivedValues.set(derive, derive(model));
    return derivedValues.get(derive) as Value;
  };
}
