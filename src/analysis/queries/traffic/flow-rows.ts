import { groupBy, type NonEmpty } from '../../../base/collections.ts';
import { isoEndTime, isoTime } from '../../../contract/time.ts';
import type { Deliveries, FlowRow, TopicRow } from '../../../contract/traffic-rows.ts';
import { codeName } from '../../../protocol/schema/enums.ts';
import { errorNames } from '../../../protocol/schema/error-codes.ts';
import { messageText, withMessages } from '../../../wording/message.ts';
import type { ServiceFlowRow } from '../../../wording/service-rows.ts';
import { type ShareDelivery, shareDeliveriesIn, totalDeliveries } from '../../entities/consumers/shares.ts';
import { type Flow, flowKey } from '../../entities/topics/topics.ts';
import { codecsText, plus, sumOfFlows } from '../../entities/traffic.ts';
import { soleGroupOfFlow } from '../../inference/consumers/consumer-groups.ts';
import { type ClientService, serviceCell } from '../../names/services.ts';
import type { Scope } from '../../scope/scope.ts';
import { rounded } from '../shared/consumers/lag.ts';
import { hostText } from '../shared/tables/host-text.ts';
import { topicFields } from '../shared/topics/topic-fields.ts';
import { isCounted, totalOfRole } from '../shared/traffic/flow-totals.ts';
import { bytesOverTime } from '../shared/traffic/over-time.ts';

const NAMED_PRODUCERS = 3;

/** Turns flows into rows of `traffic`. A flow is what one client wrote to one topic, or read from it. */
export class FlowRowBuilder {
  readonly #scope: Scope;
  /** By {@link flowKey}. */
  readonly #deliveries: ReadonlyMap<string, readonly ShareDelivery[]>;

  constructor(scope: Scope) {
    this.#scope = scope;
    this.#deliveries = groupBy(shareDeliveriesIn(scope.model, scope.filteredCounts.volumes.shares), flowKey);
  }

  topicRow(flows: NonEmpty<Flow>): TopicRow {
    const producers = flows.filter(({ role }) => role === 'producer');
    const producerIds = [...new Set(producers.map(({ request }) => request.client.id))];
    return {
      type: 'topic',
      ...topicFields(flows[0].topic),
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

  serviceRow(clientService: ClientService<Flow>): ServiceFlowRow {
    const { items } = clientService;
    const service = serviceCell(this.#scope.model, clientService, items[0].topic.name, this.#groupIdOf(items[0]));
    const row = { ...this.flowRow(sumOfFlows(items), items), service: messageText(service), instances: items.length };
    return withMessages(row, { service });
  }

  /** For the row of a service, `flow` is the sum of the flows of its `instances`. */
  flowRow(flow: Flow, instances: readonly Flow[] = [flow]): FlowRow {
    const { role, request, principal, requests, uncounted, acks, batches } = flow;
    const { recordsAborted, transactionsCommitted: committed, transactionsAborted: aborted } = flow;
    return {
      type: 'flow',
      role,
      clientId: request.client.id,
      client: hostText(request.client.host),
      principal,
      group: this.#groupIdOf(flow) ?? null,
      ...topicFields(flow.topic),
      requests,
      // Unlike the flow's own fields, `totalOfRole` gives null instead of 0 if the count is unknown, or if the flow has another role.
      records: totalOfRole([flow], role, 'records'),
      bytes: totalOfRole([flow], role, 'bytes'),
      recordsRefused: totalOfRole([flow], 'producer', 'recordsRefused'),
      recordsAborted,
      transactions: committed + aborted === 0 ? null : { committed, aborted },
      deliveries: flow.shareGroup === null ? null : deliveryFields(instances.flatMap((each) => this.#deliveries.get(flowKey(each)) ?? [])),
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

  #groupIdOf(flow: Flow): string | undefined {
    return soleGroupOfFlow(this.#scope.model, flow)?.id;
  }

  #bytesOverTime(flows: readonly Flow[]): number[] | null {
    const volumes = flows.map(({ volume }) => volume);
    return flows.some(isCounted) ? bytesOverTime(volumes, this.#scope.span) : null;
  }
}

function deliveryFields(deliveries: readonly ShareDelivery[]): Deliveries {
  const { deliveredAgain, highestDeliveryCount, accepted, released, rejected, refused } = totalDeliveries(deliveries);
  return { deliveredAgain, highestDeliveryCount, accepted, released, rejected, refused };
}
