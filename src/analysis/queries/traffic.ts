import { groupBy, type NonEmpty } from '../../base/collections.ts';
import type { CaptureRow } from '../../contract/rows.ts';
import { isoEndTime, isoTime } from '../../contract/time.ts';
import type { Deliveries, FlowRow, GroupRow, LagRow, PartitionRow, TopicRow, TrafficRow } from '../../contract/traffic-rows.ts';
import { codeName, GROUP, TOPIC } from '../../protocol/schema/enums.ts';
import { errorNames } from '../../protocol/schema/error-codes.ts';
import type { Server } from '../../request/server.ts';
import { messageText, withMessages } from '../../wording/message.ts';
import type { ServiceFlowRow } from '../../wording/service-rows.ts';
import { SHOWN_FLOWS, SHOWN_FLOWS_OF_ONE_TOPIC } from '../../wording/service-rows.ts';
import type { Group } from '../entities/groups.ts';
import { type CommittedOffset, committedOffsetsOf } from '../entities/offsets.ts';
import { type ShareDelivery, type ShareOffset, shareDeliveriesIn, shareOffsetsIn, totalDeliveries } from '../entities/shares.ts';
import { type Flow, flowsOf, logsOf, type Topic } from '../entities/topics.ts';
import { codecsText, plus, sumOfFlows } from '../entities/traffic.ts';
import type { Model } from '../model/model.ts';
import type { Scope } from '../scope/scope.ts';
import { type ClientService, serviceCell } from '../wording/services.ts';
import { flowKey, isCounted, totalOfRole } from './flow-totals.ts';
import { hostText } from './host-text.ts';
import { LagQuery, rounded } from './lag.ts';
import { groupRows, lagRows } from './lag-rows.ts';
import { largestFirst } from './largest-first.ts';
import type { Offset } from './offset-lag.ts';
import { bytesOverTime } from './over-time.ts';
import { partitionRows } from './partition-rows.ts';
import { flowsByService } from './service-flows.ts';
import { topicMembers } from './topic-members.ts';

const NAMED_PRODUCERS = 3;
/** When the output is piped, the table has a line for each flow, up to this many. */
const MAX_UNFOLDED_FLOWS = 1000;

/**
 * The rows of `traffic`: producers, consumers and consumer lag. Within each type of row, the largest comes first. A flow is what one client
 * wrote to one topic, or read from it. A service is an application whose instances have similar client ids, and folding adds up the
 * flows of those instances in one row.
 */
export class TrafficQuery {
  readonly #model: Model;
  readonly #scope: Scope;
  readonly #flows: readonly Flow[];
  /** As they were at the end of the selected time window. */
  readonly #committedOffsets: readonly CommittedOffset[];
  readonly #shareOffsets: readonly ShareOffset[];
  /** By {@link flowKey}. */
  readonly #deliveries: ReadonlyMap<string, readonly ShareDelivery[]>;
  readonly #lag: LagQuery;

  /** Counts come from the exchanges that match the filter. Offsets, groups and leaders come from all exchanges. */
  constructor(scope: Scope) {
    const { model, filteredCounts } = scope;
    this.#model = model;
    this.#scope = scope;

    this.#flows = flowsOf(model, filteredCounts.volumes.traffic)
      .filter(({ topic, group }) => this.#matchesFilter(topic, group))
      .sort((one, other) => other.bytes - one.bytes);

    const tookPart = participationTest(scope, this.#flows);
    this.#committedOffsets = committedOffsetsOf(model, filteredCounts.offsets).filter(
      ({ topic, group, server }) => this.#matchesFilter(topic, group) && tookPart(group, server),
    );
    this.#shareOffsets = shareOffsetsIn(model, filteredCounts.offsets.shares).filter(
      ({ topic, group, request }) => this.#matchesFilter(topic, group) && tookPart(group, request.server),
    );

    this.#deliveries = groupBy(shareDeliveriesIn(model, filteredCounts.volumes.shares), flowKey);
    this.#lag = new LagQuery(scope);
  }

  /** All rows, without folding. */
  *rows(): Generator<TrafficRow> {
    yield* this.topics();
    yield* this.flows();
    yield* this.partitions();
    yield* this.groups();
    yield* this.lags();
  }

  /** The rows for full tables, which list each topic's flows instead of a topic row. With `mayFold`, very many flows are folded. */
  *tableRows(mayFold: boolean): Generator<TrafficRow> {
    if (mayFold && this.#flows.length > MAX_UNFOLDED_FLOWS) yield* this.#serviceFlows();
    else yield* this.flows(this.#flowsByTopic().flat());
    yield* this.groups();
    yield* this.lags();
    yield* this.partitions();
  }

  /** The rows for a terminal, where space is short, so flows are folded by service. */
  *screenRows(): Generator<TrafficRow> {
    yield* this.topics();
    yield* this.#serviceFlows();
    yield* this.partitions();
    yield* this.groups();
    yield* this.lags();
  }

  /** The flow rows of each topic and role, folded by service where that is worthwhile. Followers are never folded. */
  *#serviceFlows(): Generator<FlowRow> {
    const flowsPerTopic = this.#flowsByTopic();
    const isFilteredToOneTopic = this.#scope.filter !== null && flowsPerTopic.length === 1;

    for (const topicFlows of flowsPerTopic) {
      for (const [role, flows] of groupBy(topicFlows, (flow) => flow.role)) {
        const hasRoomForEach = isFilteredToOneTopic && flows.length <= SHOWN_FLOWS_OF_ONE_TOPIC;
        const mayFold = role !== 'follower' && !hasRoomForEach;
        const services = mayFold ? flowsByService(this.#model, flows, SHOWN_FLOWS) : null;

        // `flowsByService` also returns null if folding isn't worthwhile for a list with room for SHOWN_FLOWS rows.
        if (services === null) yield* this.flows(flows);
        else yield* services.map((service) => this.#serviceRow(service));
      }
    }
  }

  get totals(): Pick<CaptureRow, 'topics' | 'groups'> {
    const groups = new Set(this.#offsets.map(({ group }) => group));
    return { topics: new Set(this.#flows.map(({ topic }) => topic)).size, groups: groups.size };
  }

  /** The largest topics and groups, for `summary`. */
  summaryRows(maxRows: number): (TopicRow | GroupRow)[] {
    const largestTopics = this.#flowsByTopic().slice(0, maxRows);
    return [...largestTopics.map((flows) => this.#topicRow(flows)), ...this.groups(maxRows)];
  }

  /** The topics and groups that are in use: first those of the clients' flows, the largest topic first, then those with offsets. */
  get uses(): Pick<Flow, 'topic' | 'group'>[] {
    return [...this.#flowsByTopic().flatMap((flows) => flows.filter(({ role }) => role !== 'follower')), ...this.#offsets];
  }

  *topics(): Generator<TopicRow> {
    for (const flows of this.#flowsByTopic()) yield this.#topicRow(flows);
  }

  #topicRow(flows: NonEmpty<Flow>): TopicRow {
    const producers = flows.filter(({ role }) => role === 'producer');
    const producerIds = [...new Set(producers.map(({ request }) => request.client.id))];
    return {
      type: 'topic',
      ...topicMembers(flows[0].topic),
      records: totalOfRole(flows, 'producer', 'records'),
      bytes: totalOfRole(flows, 'producer', 'bytes'),
      recordsRefused: totalOfRole(flows, 'producer', 'recordsRefused'),
      recordsAborted: producers.map(({ recordsAborted }) => recordsAborted).reduce(plus, null),
      bytesConsumed: totalOfRole(flows, 'consumer', 'bytes'),
      bytesReplicated: totalOfRole(flows, 'follower', 'bytes'),
      producers: producerIds.slice(0, NAMED_PRODUCERS),
      producerCount: producerIds.length,
      bytesOverTime: this.#bytesOverTime(producers),
    };
  }

  *flows(flows = this.#flows): Generator<FlowRow> {
    for (const flow of flows) yield this.#flowRow(flow);
  }

  #serviceRow(instances: ClientService<Flow>): ServiceFlowRow {
    const { items } = instances;
    const service = serviceCell(this.#model, instances, items[0].topic.name, items[0].group?.id);
    const row = { ...this.#flowRow(sumOfFlows(items), items), service: messageText(service), instances: items.length };
    return withMessages(row, { service });
  }

  /** `flow` is the sum of `instances`. */
  #flowRow(flow: Flow, instances: readonly Flow[] = [flow]): FlowRow {
    const { role, request, principal, requests, uncounted, acks, batches } = flow;
    const { recordsAborted, transactionsCommitted: committed, transactionsAborted: aborted } = flow;
    return {
      type: 'flow',
      role,
      clientId: request.client.id,
      client: hostText(request.client.host),
      principal,
      group: flow.group?.id ?? null,
      ...topicMembers(flow.topic),
      requests,
      // Unlike the flow's own members, `totalOfRole` gives null instead of 0 if the count is unknown, or if the flow has another role.
      records: totalOfRole([flow], role, 'records'),
      bytes: totalOfRole([flow], role, 'bytes'),
      recordsRefused: totalOfRole([flow], 'producer', 'recordsRefused'),
      recordsAborted,
      transactions: committed + aborted === 0 ? null : { committed, aborted },
      deliveries: flow.shareGroup === null ? null : deliveryMembers(instances.flatMap((each) => this.#deliveries.get(flowKey(each)) ?? [])),
      uncounted,
      errors: Object.fromEntries(Array.from(flow.errors ?? [], ([code, count]) => [codeName(errorNames, code), count])),
      acks,
      compression: codecsText(flow.codecs),
      recordsPerBatch: batches === 0 ? null : rounded(flow.records / batches),
      latencyMs: flow.latency.percentiles(),
      firstTime: isoTime(flow.first),
      lastTime: isoEndTime(flow.first, request.answeredAt),
      bytesOverTime: this.#bytesOverTime([flow]),
    };
  }

  *partitions(): Generator<PartitionRow> {
    // A filter for a group also selects the topics in which that group has offsets.
    const topicsOfGroups = new Set(this.#scope.filter === null ? [] : this.#offsets.map(({ topic }) => topic));
    const logs = [...logsOf(this.#model, this.#scope.filteredCounts.volumes.traffic).values()];
    const matchingLogs = logs.filter(({ topic }) => topicsOfGroups.has(topic) || this.#matchesFilter(topic, null));
    yield* partitionRows(this.#scope, matchingLogs);
  }

  groups(maxRows?: number): Generator<GroupRow> {
    return groupRows(this.#scope, this.#lag, this.#offsets, maxRows);
  }

  lags(): Generator<LagRow> {
    return lagRows(this.#scope, this.#lag, this.#offsets);
  }

  /** The flows and committed offsets that match the filter. */
  get chosen() {
    return { flows: this.#flows, lags: this.#committedOffsets };
  }

  get #offsets(): readonly Offset[] {
    return this.#shareOffsets.length === 0 ? this.#committedOffsets : [...this.#committedOffsets, ...this.#shareOffsets];
  }

  /** The flows of each topic. Topics are sorted by the bytes written, or by the bytes read if none were written. */
  #flowsByTopic(): NonEmpty<Flow>[] {
    const volume = (flows: readonly Flow[]) => totalOfRole(flows, 'producer', 'bytes') || totalOfRole(flows, 'consumer', 'bytes') || 0;
    return largestFirst([...groupBy(this.#flows, ({ topic }) => topic).values()], volume);
  }

  #matchesFilter(topic: Topic, group: Group | null): boolean {
    const scope = this.#scope;
    // A filter on configs, such as `--key`, matches no traffic.
    if (scope.filter?.choosesConfigs) return false;
    return (
      scope.selectsResource({ type: TOPIC, name: topic.name }) || (group !== null && scope.selectsResource({ type: GROUP, name: group.id }))
    );
  }

  #bytesOverTime(flows: readonly Flow[]): number[] | null {
    const volumes = flows.map(({ volume }) => volume);
    return flows.some(isCounted) ? bytesOverTime(volumes, this.#scope.span) : null;
  }
}

/** Returns a test of whether a group took part in the exchanges that match the filter. `flows` are those of the matching exchanges. */
function participationTest({ exchangeFilter, matches, span }: Scope, flows: readonly Flow[]): (group: Group, server: Server) => boolean {
  if (exchangeFilter === null) return () => true;
  // A filter on time alone selects every group. The exception is a time window outside the capture, whose `span.start` is null.
  if (exchangeFilter.isTimeOnly) return () => span.start !== null;

  // `matches.groups` has the groups that a matching exchange names. A Fetch names no group, so the groups of the flows are added.
  const fetchingGroups = new Set(flows.map(({ group }) => group));
  return (group, server) => matches.groups.get(server, group.id) !== undefined || fetchingGroups.has(group);
}

function deliveryMembers(deliveries: readonly ShareDelivery[]): Deliveries {
  const { deliveredAgain, highestDeliveryCount, accepted, released, rejected, refused } = totalDeliveries(deliveries);
  return { deliveredAgain, highestDeliveryCount, accepted, released, rejected, refused };
}
