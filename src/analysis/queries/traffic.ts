import { groupBy, groupByFields, type NonEmpty, sumOf } from '../../base/collections.ts';
import type { CaptureRow } from '../../contract/rows.ts';
import { isoEndTime, isoTime } from '../../contract/time.ts';
import type {
  Deliveries,
  FlowRow,
  GroupRow,
  LagRow,
  PartitionRow,
  TopicMembers,
  TopicRow,
  TrafficRow,
} from '../../contract/traffic-rows.ts';
import { codeName, GROUP, TOPIC } from '../../protocol/schema/enums.ts';
import { errorNames } from '../../protocol/schema/error-codes.ts';
import type { Server } from '../../request/server.ts';
import { messageText, withMessages } from '../../wording/message.ts';
import type { ServiceFlowRow } from '../../wording/service-rows.ts';
import { SHOWN_FLOWS, SHOWN_FLOWS_OF_ONE_TOPIC } from '../../wording/service-rows.ts';
import type { Group } from '../entities/groups.ts';
import { type CommittedOffset, committedOffsetsOf } from '../entities/offsets.ts';
import { type ShareDelivery, type ShareOffset, shareDeliveriesIn, shareOffsetsIn, totalDeliveries } from '../entities/shares.ts';
import { type Flow, flowsOf, logsOf, type Partition, type PartitionLog, type Topic } from '../entities/topics.ts';
import { codecsText, plus, sumOfFlows } from '../entities/traffic.ts';
import { offsetsBeforeResumption } from '../inference/consumers/resumptions.ts';
import { isUnsubscribed } from '../inference/consumers/subscribers.ts';
import { latestAssignor } from '../inference/groups/assignors.ts';
import type { Model } from '../model/model.ts';
import type { Role } from '../model/traffic-events.ts';
import type { Scope } from '../scope/scope.ts';
import { type Service, serviceCell } from '../wording/services.ts';
import { hostText } from './host-text.ts';
import { hasLag, isCommitted, LagQuery, lagOf, lagSum, type Offset, rounded } from './lag.ts';
import { LeaderQuery } from './leaders.ts';
import { lossesIn } from './losses.ts';
import { bytesOverTime } from './over-time.ts';
import { flowsByService } from './service-flows.ts';

const NAMED_PRODUCERS = 3;
/** Up to this many flows, the table in a pipe has a line for each. */
const MAX_UNFOLDED_FLOWS = 1000;
/** The number of topic rows, and of group rows (one for each group and topic), that `summary` shows. */
const SUMMARY_ROWS = 10;

/** The rows of `traffic`: producers, consumers and consumer lag. Within each type of row, the largest comes first. */
export class TrafficQuery {
  readonly #model: Model;
  readonly #scope: Scope;
  readonly #flows: readonly Flow[];
  /** As they were at the end of the selected time window. */
  readonly #lags: readonly CommittedOffset[];
  readonly #shareOffsets: readonly ShareOffset[];
  /** By {@link flowKey}. */
  readonly #deliveries: ReadonlyMap<string, readonly ShareDelivery[]>;
  readonly #lag: LagQuery;
  readonly #leaders: LeaderQuery;

  /** Counts come from the exchanges that match the filter. Offsets, groups and leaders come from all exchanges. */
  constructor(scope: Scope) {
    const { model, filteredCounts, exchanges, matches } = scope;
    this.#model = model;
    this.#scope = scope;
    this.#flows = flowsOf(model, filteredCounts.volumes.traffic)
      .filter(({ topic, group }) => this.#isChosen(topic, group))
      .sort((one, other) => other.bytes - one.bytes);
    const { start } = scope.span;
    const fetching = new Set(exchanges && this.#flows.map(({ group }) => group));
    const tookPart = (group: Group, server: Server) =>
      exchanges === null ||
      (exchanges.isTimeOnly ? start !== null : matches.groups.get(server, group.id) !== undefined || fetching.has(group));
    this.#lags = committedOffsetsOf(model, filteredCounts.offsets).filter(
      ({ topic, group, server }) => this.#isChosen(topic, group) && tookPart(group, server),
    );
    this.#shareOffsets = shareOffsetsIn(model, filteredCounts.offsets.shares).filter(
      ({ topic, group, request }) => this.#isChosen(topic, group) && tookPart(group, request.server),
    );
    this.#deliveries = groupBy(shareDeliveriesIn(model, filteredCounts.volumes.shares), flowKey);
    this.#lag = new LagQuery(scope);
    this.#leaders = new LeaderQuery(scope);
  }

  *rows(): Generator<TrafficRow> {
    yield* this.topics();
    yield* this.flows();
    yield* this.partitions();
    yield* this.groups();
    yield* this.lags();
  }

  /**
   * The rows in the order of the printed tables, which show each topic's flows instead of a topic row. `mayFold`: if there are too many
   * flows to read, those of a service's instances are added up.
   */
  *tableRows(mayFold: boolean): Generator<TrafficRow> {
    yield* mayFold && this.#flows.length > MAX_UNFOLDED_FLOWS ? this.#serviceFlows() : this.flows(this.#flowsByTopic().flat());
    yield* this.groups();
    yield* this.lags();
    yield* this.partitions();
  }

  /** The rows for a terminal, on which the flows of a service's instances are added up. */
  *screenRows(): Generator<TrafficRow> {
    yield* this.topics();
    yield* this.#serviceFlows();
    yield* this.partitions();
    yield* this.groups();
    yield* this.lags();
  }

  *#serviceFlows(): Generator<FlowRow> {
    const byTopic = this.#flowsByTopic();
    const listed = this.#scope.filter !== null && byTopic.length === 1 ? SHOWN_FLOWS_OF_ONE_TOPIC : 0;
    for (const ofTopic of byTopic) {
      for (const [role, flows] of groupBy(ofTopic, (flow) => flow.role)) {
        const services = role === 'follower' || flows.length <= listed ? null : flowsByService(this.#model, flows, SHOWN_FLOWS);
        yield* services?.map((service) => this.#serviceRow(service)) ?? this.flows(flows);
      }
    }
  }

  get totals(): Pick<CaptureRow, 'topics' | 'groups'> {
    const groups = new Set(this.#offsets.map(({ group }) => group));
    return { topics: new Set(this.#flows.map(({ topic }) => topic)).size, groups: groups.size };
  }

  /** The largest topics and groups, for `summary`. */
  summaryRows(): (TopicRow | GroupRow)[] {
    const largest = this.#flowsByTopic().slice(0, SUMMARY_ROWS);
    return [...largest.map((flows) => this.#topicRow(flows)), ...this.groups(SUMMARY_ROWS)];
  }

  /** The flows of clients and the offsets of groups that match the filter, those of the largest topic first. */
  get uses(): Pick<Flow, 'topic' | 'group'>[] {
    return [...this.#flowsByTopic().flatMap((flows) => flows.filter(({ role }) => role !== 'follower')), ...this.#offsets];
  }

  *topics(): Generator<TopicRow> {
    for (const flows of this.#flowsByTopic()) yield this.#topicRow(flows);
  }

  #topicRow(flows: NonEmpty<Flow>): TopicRow {
    const producers = flows.filter(({ role }) => role === 'producer');
    const ids = [...new Set(producers.map(({ request }) => request.client.id))];
    return {
      type: 'topic',
      ...topicMembers(flows[0].topic),
      records: total(flows, 'producer', 'records'),
      bytes: total(flows, 'producer', 'bytes'),
      recordsRefused: total(flows, 'producer', 'recordsRefused'),
      recordsAborted: producers.map(({ recordsAborted }) => recordsAborted).reduce(plus, null),
      bytesConsumed: total(flows, 'consumer', 'bytes'),
      bytesReplicated: total(flows, 'follower', 'bytes'),
      producers: ids.slice(0, NAMED_PRODUCERS),
      producerCount: ids.length,
      bytesOverTime: this.#bytesOverTime(producers),
    };
  }

  *flows(flows = this.#flows): Generator<FlowRow> {
    for (const flow of flows) yield this.#flowRow(flow);
  }

  #serviceRow(instances: Service<Flow>): ServiceFlowRow {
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
      records: total([flow], role, 'records'),
      bytes: total([flow], role, 'bytes'),
      recordsRefused: total([flow], 'producer', 'recordsRefused'),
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
    const { volumes, offsets } = this.#scope.filteredCounts;
    const read = new Set(this.#scope.filter && this.#offsets.map(({ topic }) => topic));
    const chosen = [...logsOf(this.#model, volumes.traffic).values()].filter(({ topic }) => read.has(topic) || this.#isChosen(topic, null));
    const losses = groupBy(lossesIn(this.#scope), ({ partition }) => partition);
    const written = (log: PartitionLog) => (log.recordsProduced ?? 0) + (log.recordsUnconfirmed ?? 0);
    const volume = (log: PartitionLog) => log.bytesProduced || log.bytesConsumed || written(log);
    const topics = [...groupBy(chosen, ({ topic }) => topic).values()];
    for (const logs of largestFirst(topics, (each) => sumOf(each, volume))) {
      const all = sumOf(logs, written);
      for (const log of logs.sort(
        (one, other) => written(other) - written(one) || volume(other) - volume(one) || one.partition.index - other.partition.index,
      )) {
        const { recordsProduced, recordsRefused, recordsUnconfirmed, bytesProduced, bytesConsumed, bytesReplicated } = log;
        const state = logsOf(this.#model, offsets.traffic).get(log.partition) ?? log;
        yield {
          type: 'partition',
          ...partitionMembers(log.partition),
          ...this.#leaders.members(log.partition),
          recordsProduced,
          recordsRefused,
          recordsUnconfirmed,
          recordsAborted: log.recordsAborted,
          recordsLost:
            recordsProduced !== null && log.partition.log?.history
              ? sumOf(losses.get(log.partition) ?? [], ({ records }) => records)
              : null,
          share: recordsProduced === null || all === 0 ? null : rounded(written(log) / all),
          bytesProduced,
          bytesConsumed,
          bytesReplicated,
          highWatermark: state.highWatermark.value,
          lastStableOffset: state.lastStableOffset,
          logStartOffset: state.logStartOffset,
          timestampType: state.timestampType,
        };
      }
    }
  }

  *groups(most?: number): Generator<GroupRow> {
    const groups = groupByFields(this.#offsets, (each) => [each.group.serial, each.topic.serial, isCommitted(each)]);
    const resumedAfter = (offsets: NonEmpty<Offset>) =>
      offsets.every(isCommitted) && offsets.length >= (offsets[0].topic.partitionCount ?? 0)
        ? offsetsBeforeResumption(this.#model, offsets)
        : null;
    // Of the groups without lag, those that resumed at the end come first.
    const weightOf = (offsets: NonEmpty<Offset>) => (lagSum(offsets) ?? -1) || (resumedAfter(offsets) === null ? 0 : 0.5);
    for (const offsets of largestFirst(groups, weightOf).slice(0, most)) {
      const [first] = offsets;
      const progress = this.#lag.progressOf(first.group);
      yield {
        type: 'group',
        group: first.group.id,
        ...topicMembers(first.topic),
        assignor: latestAssignor(this.#model, first.group, this.#scope.span.end),
        isUnsubscribed: isUnsubscribed(this.#model, offsets.filter(isCommitted), this.#scope.span.end),
        resumedAfter: resumedAfter(offsets),
        partitions: Math.max(offsets.length, first.topic.partitionCount ?? 0),
        partitionsKnown: offsets.filter(hasLag).length,
        ...this.#lag.members(offsets),
        lagOverTime: this.#lag.overTime(offsets),
        progress: progress.state,
        isProgressPartial: progress.isPartial,
      };
    }
  }

  *lags(): Generator<LagRow> {
    for (const offset of largestFirst(this.#offsets, (each) => lagOf(each) ?? -1)) {
      const { value, seen } = isCommitted(offset)
        ? offset.committed
        : { value: offset.latest.startOffset, seen: offset.latest.request.answeredAt };
      const log = isCommitted(offset) ? offset.log : logsOf(this.#model, this.#scope.filteredCounts.offsets.traffic).get(offset.partition);
      yield {
        type: 'lag',
        group: offset.group.id,
        ...partitionMembers(offset.partition),
        committed: value,
        committedTime: seen && isoTime(seen),
        highWatermark: log?.highWatermark.value ?? null,
        highWatermarkTime: log?.highWatermark.seen ? isoTime(log.highWatermark.seen) : null,
        ...this.#lag.members([offset]),
      };
    }
  }

  /** The flows and committed offsets that match the filter. */
  get chosen() {
    return { flows: this.#flows, lags: this.#lags };
  }

  get #offsets(): readonly Offset[] {
    return this.#shareOffsets.length === 0 ? this.#lags : [...this.#lags, ...this.#shareOffsets];
  }

  #flowsByTopic(): NonEmpty<Flow>[] {
    const volume = (flows: readonly Flow[]) => total(flows, 'producer', 'bytes') || total(flows, 'consumer', 'bytes') || 0;
    return largestFirst([...groupBy(this.#flows, ({ topic }) => topic).values()], volume);
  }

  #isChosen(topic: Topic, group: Group | null): boolean {
    const scope = this.#scope;
    if (scope.filter?.choosesConfigs) return false;
    return scope.hasResource({ type: TOPIC, name: topic.name }) || (group !== null && scope.hasResource({ type: GROUP, name: group.id }));
  }

  #bytesOverTime(flows: readonly Flow[]): number[] | null {
    const volumes = flows.map(({ volume }) => volume);
    return flows.some(isCounted) ? bytesOverTime(volumes, this.#scope.span) : null;
  }
}

function topicMembers({ name: topic, id: topicId, clusterId, isNameInferred }: Topic): TopicMembers {
  return { topic, topicId, ...(clusterId !== null && { clusterId }), ...(isNameInferred && { isNameInferred }) };
}

export function partitionMembers({ topic: whole, index: partition }: Partition) {
  const { topic, topicId, ...more } = topicMembers(whole);
  return { topic, topicId, partition, ...more };
}

/** The same for a flow, and for its deliveries and the facts of its partitions. */
export function flowKey({ request, topic }: Pick<Flow, 'request' | 'topic'>): string {
  return `${request.client.serial} ${topic.serial}`;
}

function deliveryMembers(deliveries: readonly ShareDelivery[]): Deliveries {
  const { deliveredAgain, highestDeliveryCount, accepted, released, rejected, refused } = totalDeliveries(deliveries);
  return { deliveredAgain, highestDeliveryCount, accepted, released, rejected, refused };
}

/** Whether a flow's counts are known. If no batch was seen, only completely decoded exchanges prove that there were no records. */
function isCounted({ bytes, recordsRefused, uncounted, hasResponse }: Flow): boolean {
  return bytes > 0 || recordsRefused > 0 || (uncounted === 0 && hasResponse);
}

/** The sum over the flows of a role; null if none of them was counted. */
export function total(flows: readonly Flow[], role: Role, member: 'records' | 'bytes' | 'recordsRefused'): number | null {
  return flows.reduce<number | null>((sum, flow) => (flow.role === role && isCounted(flow) ? plus(sum, flow[member]) : sum), null);
}

function largestFirst<Item>(items: readonly Item[], sizeOf: (item: Item) => number): Item[] {
  const sizes = items.map(sizeOf);
  const order = items.map((_, at) => at).sort((one, other) => (sizes[other] as number) - (sizes[one] as number));
  return order.map((at) => items[at] as Item);
}
