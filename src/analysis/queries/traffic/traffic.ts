import { groupBy, type NonEmpty } from '../../../base/collections.ts';
import type { CaptureRow } from '../../../contract/rows.ts';
import type { FlowRow, GroupRow, LagRow, PartitionRow, TopicRow, TrafficRow } from '../../../contract/traffic-rows.ts';
import { SHOWN_FLOWS, SHOWN_FLOWS_OF_ONE_TOPIC } from '../../../wording/service-rows.ts';
import { type ClientTopicTraffic, logsOf, trafficOf } from '../../entities/topics/topics.ts';
import { soleGroupOfTraffic } from '../../inference/consumers/consumer-groups.ts';
import { isWithoutCommit } from '../../inference/consumers/group-partitions.ts';
import type { Model } from '../../model/model.ts';
import type { Scope } from '../../scope/scope.ts';
import { LagQuery } from '../shared/consumers/lag.ts';
import { isOfConsumerGroup, type Offset, serverOf } from '../shared/consumers/offset-lag.ts';
import { chosenConsumerGroups } from '../shared/groups/chosen-groups.ts';
import { largestFirst } from '../shared/largest-first.ts';
import { totalOfRole } from '../shared/traffic/traffic-totals.ts';
import { FlowRowBuilder } from './flow-rows.ts';
import { groupRows, lagRows, listedGroups } from './lag-rows.ts';
import { partitionRows } from './partition-rows.ts';
import { trafficByService } from './service-traffic.ts';
import { participationTest, selectsTopicOrGroup } from './traffic-filter.ts';

/** When the output is piped, the table has a line for each client and topic, up to this many. */
const MAX_UNFOLDED_FLOWS = 1000;

/**
 * The rows of `traffic`: producers, consumers and consumer lag. Within each type of row, the largest comes first. A service is an
 * application whose instances have similar client ids, and folding adds up the traffic of those instances in one row.
 */
export class TrafficQuery {
  readonly #model: Model;
  readonly #scope: Scope;
  readonly #traffic: readonly ClientTopicTraffic[];
  /** As they were at the end of the selected time window. */
  readonly #offsets: readonly Offset[];
  readonly #rowBuilder: FlowRowBuilder;
  readonly #lag: LagQuery;

  /** Counts come from the exchanges that match the filter. Offsets, groups and leaders come from all exchanges. */
  constructor(scope: Scope) {
    const { model, filteredCounts } = scope;
    this.#model = model;
    this.#scope = scope;

    this.#traffic = trafficOf(model, filteredCounts.volumes.traffic)
      .filter((each) => selectsTopicOrGroup(scope, each.topic, soleGroupOfTraffic(model, each)))
      .sort((one, other) => other.bytes - one.bytes);

    const isInMatchingExchange = participationTest(scope, this.#traffic);
    this.#lag = new LagQuery(scope);
    this.#offsets = this.#lag.offsets.filter(
      (offset) => selectsTopicOrGroup(scope, offset.topic, offset.group) && isInMatchingExchange(offset.group, serverOf(offset)),
    );

    this.#rowBuilder = new FlowRowBuilder(scope);
  }

  /** All rows, or those of one type, without folding. */
  *rows(type?: TrafficRow['type']): Generator<TrafficRow> {
    const isWanted = (each: TrafficRow['type']) => type === undefined || type === each;
    if (isWanted('topic')) yield* this.topics();
    if (isWanted('flow')) yield* this.flowRows();
    if (isWanted('partition')) yield* this.partitions();
    if (isWanted('group')) yield* this.groups();
    if (isWanted('lag')) yield* this.lags();
  }

  /** The rows for full tables, which list each topic's clients instead of a topic row. With `mayFold`, very many clients are folded. */
  *tableRows(mayFold: boolean): Generator<TrafficRow> {
    if (mayFold && this.#traffic.length > MAX_UNFOLDED_FLOWS) yield* this.#foldedFlowRows();
    else yield* this.flowRows(this.#trafficByTopic().flat());
    yield* this.groups();
    yield* this.lags();
    yield* this.partitions();
  }

  /** The rows for a terminal, where space is short, so clients are folded by service. */
  *screenRows(): Generator<TrafficRow> {
    yield* this.topics();
    yield* this.#foldedFlowRows();
    yield* this.partitions();
    yield* this.groups();
    yield* this.lags();
  }

  /** The `flow` rows of each topic and role, folded by service where that is worthwhile. Followers are never folded. */
  *#foldedFlowRows(): Generator<FlowRow> {
    const trafficPerTopic = this.#trafficByTopic();
    const isFilteredToOneTopic = this.#scope.filter !== null && trafficPerTopic.length === 1;

    for (const topicTraffic of trafficPerTopic) {
      for (const [role, traffic] of groupBy(topicTraffic, (each) => each.role)) {
        const hasRoomForEach = isFilteredToOneTopic && traffic.length <= SHOWN_FLOWS_OF_ONE_TOPIC;
        const mayFold = role !== 'follower' && !hasRoomForEach;
        yield* mayFold ? this.#foldedIfWorthwhile(traffic) : this.flowRows(traffic);
      }
    }
  }

  #foldedIfWorthwhile(traffic: readonly ClientTopicTraffic[]): Iterable<FlowRow> {
    const services = trafficByService(this.#model, traffic, SHOWN_FLOWS);
    return services === null ? this.flowRows(traffic) : services.map((service) => this.#rowBuilder.serviceRow(service));
  }

  get totals(): Pick<CaptureRow, 'topics' | 'groups'> {
    const groups = new Set(this.#offsets.filter((offset) => !isWithoutCommit(offset)).map(({ group }) => group));
    return { topics: new Set(this.#traffic.map(({ topic }) => topic)).size, groups: groups.size };
  }

  /** The largest topics and groups, and all groups in trouble, for `summary`. */
  summaryRows(maxRows: number): (TopicRow | GroupRow)[] {
    const largestTopics = this.#trafficByTopic().slice(0, maxRows);
    return [...largestTopics.map((traffic) => this.#rowBuilder.topicRow(traffic)), ...this.groups(maxRows)];
  }

  /** The topics and groups that are in use: first those of the clients' traffic, the largest topic first, then those with offsets. */
  get uses(): Pick<ClientTopicTraffic, 'topic' | 'group'>[] {
    const allTraffic = this.#trafficByTopic().flat();
    const trafficOfClients = allTraffic.filter(({ role }) => role !== 'follower');
    return [...trafficOfClients, ...this.#offsets];
  }

  *topics(): Generator<TopicRow> {
    for (const traffic of this.#trafficByTopic()) yield this.#rowBuilder.topicRow(traffic);
  }

  *flowRows(traffic = this.#traffic): Generator<FlowRow> {
    for (const clientTraffic of traffic) yield this.#rowBuilder.flowRow(clientTraffic);
  }

  *partitions(): Generator<PartitionRow> {
    // A filter for a group also selects the topics in which that group has offsets.
    const hasFilter = this.#scope.filter !== null;
    const topicsOfGroups = new Set(hasFilter ? this.#offsets.map(({ topic }) => topic) : []);
    const logs = [...logsOf(this.#model, this.#scope.filteredCounts.volumes.traffic).values()];
    const matchingLogs = logs.filter(({ topic }) => topicsOfGroups.has(topic) || selectsTopicOrGroup(this.#scope, topic, null));
    yield* partitionRows(this.#scope, matchingLogs);
  }

  groups(maxRows?: number): Generator<GroupRow> {
    return groupRows(this.#scope, this.#lag, { offsets: this.#offsets, traffic: this.#traffic }, maxRows);
  }

  /** The state of each group that matches the filter. A group that sends only heartbeats has no row, and comes last. */
  states(): Pick<GroupRow, 'group' | 'progress' | 'isProgressPartial'>[] {
    const listed = listedGroups(this.#model, this.#lag, { offsets: this.#offsets, traffic: this.#traffic }).map(({ group }) => group);
    const groups = new Set([...listed, ...chosenConsumerGroups(this.#scope)]);
    return Array.from(groups, (group) => {
      const { state, isPartial } = this.#lag.progressOf(group);
      return { group: group.id, progress: state, isProgressPartial: isPartial };
    });
  }

  lags(): Generator<LagRow> {
    return lagRows(this.#scope, this.#lag, this.#offsets);
  }

  /** The traffic, and the partitions of consumer groups, that match the filter. */
  get chosen() {
    return { traffic: this.#traffic, lags: this.#offsets.filter(isOfConsumerGroup) };
  }

  /** The traffic of each topic. Topics are sorted by the bytes written, or by the bytes read if none were written. */
  #trafficByTopic(): NonEmpty<ClientTopicTraffic>[] {
    const volume = (traffic: readonly ClientTopicTraffic[]) =>
      totalOfRole(traffic, 'producer', 'bytes') || totalOfRole(traffic, 'consumer', 'bytes') || 0;
    return largestFirst([...groupBy(this.#traffic, ({ topic }) => topic).values()], volume);
  }
}
