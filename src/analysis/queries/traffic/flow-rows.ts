import { groupBy, type NonEmpty } from '../../../base/collections.ts';
import { isoEndTime, isoTime } from '../../../contract/time.ts';
import type { Deliveries, FlowRow, TopicRow } from '../../../contract/traffic-rows.ts';
import { codeName } from '../../../protocol/schema/enums.ts';
import { errorNames } from '../../../protocol/schema/error-codes.ts';
import { messageText, withMessages } from '../../../wording/message.ts';
import type { ServiceFlowRow } from '../../../wording/service-rows.ts';
import { type ShareDelivery, shareDeliveriesIn, totalDeliveries } from '../../entities/consumers/shares.ts';
import { type ClientTopicTraffic, clientTopicKey } from '../../entities/topics/topics.ts';
import { codecsText, plus, sumOfTraffic } from '../../entities/traffic.ts';
import { soleGroupOfTraffic } from '../../inference/consumers/consumer-groups.ts';
import { type ClientService, serviceCell } from '../../names/services.ts';
import type { Scope } from '../../scope/scope.ts';
import { rounded } from '../shared/consumers/lag.ts';
import { hostText } from '../shared/tables/host-text.ts';
import { topicFields } from '../shared/topics/topic-fields.ts';
import { bytesOverTime } from '../shared/traffic/over-time.ts';
import { isCounted, totalOfRole } from '../shared/traffic/traffic-totals.ts';

const NAMED_PRODUCERS = 3;

/** Builds the `flow` and `topic` rows of `traffic`. */
export class FlowRowBuilder {
  readonly #scope: Scope;
  /** By {@link clientTopicKey}. */
  readonly #deliveries: ReadonlyMap<string, readonly ShareDelivery[]>;

  constructor(scope: Scope) {
    this.#scope = scope;
    this.#deliveries = groupBy(shareDeliveriesIn(scope.model, scope.filteredCounts.volumes.shares), clientTopicKey);
  }

  topicRow(traffic: NonEmpty<ClientTopicTraffic>): TopicRow {
    const producers = traffic.filter(({ role }) => role === 'producer');
    const producerIds = [...new Set(producers.map(({ request }) => request.client.id))];
    return {
      type: 'topic',
      ...topicFields(traffic[0].topic),
      records: totalOfRole(traffic, 'producer', 'records'),
      bytes: totalOfRole(traffic, 'producer', 'bytes'),
      recordsRefused: totalOfRole(traffic, 'producer', 'recordsRefused'),
      recordsAborted: producers.map(({ recordsAborted }) => recordsAborted).reduce(plus, null),
      bytesConsumed: totalOfRole(traffic, 'consumer', 'bytes'),
      bytesReplicated: totalOfRole(traffic, 'follower', 'bytes'),
      producers: producerIds.slice(0, NAMED_PRODUCERS),
      producerCount: producerIds.length,
      bytesOverTime: this.#bytesOverTime(producers),
    };
  }

  serviceRow(clientService: ClientService<ClientTopicTraffic>): ServiceFlowRow {
    const { items } = clientService;
    const service = serviceCell(this.#scope.model, clientService, items[0].topic.name, this.#groupIdOf(items[0]));
    const row = { ...this.flowRow(sumOfTraffic(items), items), service: messageText(service), instances: items.length };
    return withMessages(row, { service });
  }

  /** For the row of a service, `clientTraffic` is the sum of its `instances`. */
  flowRow(clientTraffic: ClientTopicTraffic, instances: readonly ClientTopicTraffic[] = [clientTraffic]): FlowRow {
    const { role, request, principal, requests, uncounted, acks, batches } = clientTraffic;
    const { recordsAborted, transactionsCommitted: committed, transactionsAborted: aborted } = clientTraffic;
    return {
      type: 'flow',
      role,
      clientId: request.client.id,
      client: hostText(request.client.host),
      principal,
      group: this.#groupIdOf(clientTraffic) ?? null,
      ...topicFields(clientTraffic.topic),
      requests,
      // Unlike the members of `clientTraffic`, `totalOfRole` gives null instead of 0 if the count is unknown, or if the client has another
      // role.
      records: totalOfRole([clientTraffic], role, 'records'),
      bytes: totalOfRole([clientTraffic], role, 'bytes'),
      recordsRefused: totalOfRole([clientTraffic], 'producer', 'recordsRefused'),
      recordsAborted,
      transactions: committed + aborted === 0 ? null : { committed, aborted },
      deliveries:
        clientTraffic.shareGroup === null
          ? null
          : deliveryFields(instances.flatMap((each) => this.#deliveries.get(clientTopicKey(each)) ?? [])),
      uncounted,
      errors: Object.fromEntries(Array.from(clientTraffic.errors ?? [], ([code, count]) => [codeName(errorNames, code), count])),
      acks,
      compression: codecsText(clientTraffic.codecs),
      recordsPerBatch: batches === 0 ? null : rounded(clientTraffic.records / batches),
      latencyMs: clientTraffic.latency.percentiles(),
      firstTime: isoTime(clientTraffic.first),
      lastTime: isoEndTime(clientTraffic.first, request.answeredAt),
      bytesOverTime: this.#bytesOverTime([clientTraffic]),
    };
  }

  #groupIdOf(clientTraffic: ClientTopicTraffic): string | undefined {
    return soleGroupOfTraffic(this.#scope.model, clientTraffic)?.id;
  }

  #bytesOverTime(traffic: readonly ClientTopicTraffic[]): number[] | null {
    const volumes = traffic.map(({ volume }) => volume);
    return traffic.some(isCounted) ? bytesOverTime(volumes, this.#scope.span) : null;
  }
}

function deliveryFields(deliveries: readonly ShareDelivery[]): Deliveries {
  const { deliveredAgain, highestDeliveryCount, accepted, released, rejected, refused } = totalDeliveries(deliveries);
  return { deliveredAgain, highestDeliveryCount, accepted, released, rejected, refused };
}
