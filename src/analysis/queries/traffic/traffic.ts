import { groupBy, type NonEmpty } from '../../../base/collections.ts';
import type { CaptureRow } from '../../../contract/rows.ts';
import type { FlowRow, GroupRow, LagRow, PartitionRow, TopicRow, TrafficRow } from '../../../contract/traffic-rows.ts';
import { SHOWN_FLOWS, SHOWN_FLOWS_OF_ONE_TOPIC } from '../../../wording/service-rows.ts';
import { type Flow, flowsOf, logsOf } from '../../entities/topics/topics.ts';
import { soleGroupOfFlow } from '../../inference/consumers/consumer-groups.ts';
import { isWithoutCommit } from '../../inference/consumers/group-partitions.ts';
import type { Model } from '../../model/model.ts';
import type { Scope } from '../../scope/scope.ts';
import { LagQuery } from '../shared/consumers/lag.ts';
import { isOfConsumerGroup, type Offset, serverOf } from '../shared/consumers/offset-lag.ts';
import { chosenConsumerGroups } from '../shared/groups/chosen-groups.ts';
import { largestFirst } from '../shared/largest-first.ts';
import { totalOfRole } from '../shared/traffic/flow-totals.ts';
import { FlowRowBuilder } from './flow-rows.ts';
import { groupRows, lagRows, listedGroups } from './lag-rows.ts';
import { partitionRows } from './partition-rows.ts';
import { flowsByService } from './service-flows.ts';
import { participationTest, selectsTopicOrGroup } from './traffic-filter.ts';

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
  readonly #offsets: readonly Offset[];
  readonly #rowBuilder: FlowRowBuilder;
  readonly #lag: LagQuery;

  /** Counts come from the exchanges that match the filter. Offsets, groups and leaders come from all exchanges. */
  constructor(scope: Scope) {
    const { model, filteredCounts } = scope;
    this.#model = model;
    this.#scope = scope;

    this.#flows = flowsOf(model, filteredCounts.volumes.traffic)
      .filter((flow) => selectsTopicOrGroup(scope, flow.topic, soleGroupOfFlow(model, flow)))
      .sort((one, other) => other.bytes - one.bytes);

    const isInMatchingExchange = participationTest(scope, this.#flows);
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
    if (isWanted('flow')) yield* this.flows();
    if (isWanted('partition')) yield* this.partitions();
    if (isWanted('group')) yield* this.groups();
    if (isWanted('lag')) yield* this.lags();
  }

  /** The rows for full tables, which list each topic's flows instead of a topic row. With `mayFold`, very many flows are folded. */
  *tableRows(mayFold: boolean): Generator<TrafficRow> {
    if (mayFold && this.#flows.length > MAX_UNFOLDED_FLOWS) yield* this.#foldedFlows();
    else yield* this.flows(this.#flowsByTopic().flat());
    yield* this.groups();
    yield* this.lags();
    yield* this.partitions();
  }

  /** The rows for a terminal, where space is short, so flows are folded by service. */
  *screenRows(): Generator<TrafficRow> {
    yield* this.topics();
    yield* this.#foldedFlows();
    yield* this.partitions();
    yield* this.groups();
    yield* this.lags();
  }

  /** The flow rows of each topic and role, folded by service where that is worthwhile. Followers are never folded. */
  *#foldedFlows(): Generator<FlowRow> {
    const flowsPerTopic = this.#flowsByTopic();
    const isFilteredToOneTopic = this.#scope.filter !== null && flowsPerTopic.length === 1;

    for (const topicFlows of flowsPerTopic) {
      for (const [role, flows] of groupBy(topicFlows, (flow) => flow.role)) {
        const hasRoomForEach = isFilteredToOneTopic && flows.length <= SHOWN_FLOWS_OF_ONE_TOPIC;
        const mayFold = role !== 'follower' && !hasRoomForEach;
        yield* mayFold ? this.#foldedIfWorthwhile(flows) : this.flows(flows);
      }
    }
  }

  #foldedIfWorthwhile(flows: readonly Flow[]): Iterable<FlowRow> {
    const services = flowsByService(this.#model, flows, SHOWN_FLOWS);
    return services === null ? this.flows(flows) : services.map((service) => this.#rowBuilder.serviceRow(service));
  }

  get totals(): Pick<CaptureRow, 'topics' | 'groups'> {
    const groups = new Set(this.#offsets.filter((offset) => !isWithoutCommit(offset)).map(({ group }) => group));
    return { topics: new Set(this.#flows.map(({ topic }) => topic)).size, groups: groups.size };
  }

  /** The largest topics and groups, and all groups in trouble, for `summary`. */
  summaryRows(maxRows: number): (TopicRow | GroupRow)[] {
    const largestTopics = this.#flowsByTopic().slice(0, maxRows);
    return [...largestTopics.map((flows) => this.#rowBuilder.topicRow(flows)), ...this.groups(maxRows)];
  }

  /** The topics and groups that are in use: first those of the clients' flows, the largest topic first, then those with offsets. */
  get uses(): Pick<Flow, 'topic' | 'group'>[] {
    const allFlows = this.#flowsByTopic().flat();
    const clientFlows = allFlows.filter(({ role }) => role !== 'follower');
    return [...clientFlows, ...this.#offsets];
  }

  *topics(): Generator<TopicRow> {
    for (const flows of this.#flowsByTopic()) yield this.#rowBuilder.topicRow(flows);
  }

  *flows(flows = this.#flows): Generator<FlowRow> {
    for (const flow of flows) yield this.#rowBuilder.flowRow(flow);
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
    return groupRows(this.#scope, this.#lag, { offsets: this.#offsets, flows: this.#flows }, maxRows);
  }

  /** The state of each group that matches the filter. A group that sends only heartbeats has no row, and comes last. */
  states(): Pick<GroupRow, 'group' | 'progress' | 'isProgressPartial'>[] {
    const listed = listedGroups(this.#model, { offsets: this.#offsets, flows: this.#flows }).map(({ group }) => group);
    const groups = new Set([...listed, ...chosenConsumerGroups(this.#scope)]);
    return Array.from(groups, (group) => {
      const { state, isPartial } = this.#lag.progressOf(group);
      return { group: group.id, progress: state, isProgressPartial: isPartial };
    });
  }

  lags(): Generator<LagRow> {
    return lagRows(this.#scope, this.#lag, this.#offsets);
  }

  /** The flows, and the partitions of consumer groups, that match the filter. */
  get chosen() {
    return { flows: this.#flows, lags: this.#offsets.filter(isOfConsumerGroup) };
  }

  /** The flows of each topic. Topics are sorted by the bytes written, or by the bytes read if none were written. */
  #flowsByTopic(): NonEmpty<Flow>[] {
    const volume = (flows: readonly Flow[]) => totalOfRole(flows, 'producer', 'bytes') || totalOfRole(flows, 'consumer', 'bytes') || 0;
    return largestFirst([...groupBy(this.#flows, ({ topic }) => topic).values()], volume);
  }
}
