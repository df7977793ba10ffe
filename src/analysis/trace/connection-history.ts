import type { Exchange } from '../../pipeline/kafka/exchange.ts';
import { API_VERSIONS, FIND_COORDINATOR, rebalanceApis } from '../../protocol/schema/api-keys.ts';
import { type CallPackets, RecentRequests } from '../model/connections/recent-requests.ts';
import { heartbeatApis } from './api-classes.ts';
import { mergeRules, type TraceEntry } from './step.ts';

export interface TracedRequest extends Pick<Exchange, 'apiKey' | 'apiVersion' | 'correlationId'> {
  readonly call: CallPackets;
  /** The position of the request in the client's TCP byte stream, which gives the order in which requests were sent. */
  readonly streamOffset: number;
}

/** What a connection was used for, which decides how its close is shown. */
export class ConnectionHistory extends RecentRequests<TracedRequest> {
  /** The client's library and version, from its ApiVersions request; empty if unknown. */
  software = '';
  /** Whether the connection was used for more than bootstrapping. */
  isPastBootstrap = false;
  /** Whether the connection had only successful admin requests, so that its close is routine. */
  hasOnlyAdminSuccesses = true;
  /** Whether the connection had a request that members of groups send to their coordinator. */
  hasMemberRequest = false;
  /** Whether bytes of the connection have been missing since the last complete exchange. */
  followsGap = false;

  recordExchange(entry: TraceEntry, exchange: Exchange): void {
    const { apiKey, apiVersion, correlationId, request, response, responseState, reason: whyIncomplete } = exchange;
    // The frames themselves can't be kept, because their bytes are borrowed.
    const responsePackets = response && { first: response.first, last: response.last };
    const call = { first: entry.first, last: request?.last ?? null, response: responsePackets, responseState };
    this.add({ apiKey, apiVersion, correlationId, call, streamOffset: request?.streamOffset ?? 0 });
    this.followsGap = whyIncomplete === 'gap' || whyIncomplete === 'snaplen';

    this.isPastBootstrap ||= isWork(entry, apiKey);
    this.hasMemberRequest ||= isMemberRequest(entry, apiKey);
    this.hasOnlyAdminSuccesses &&= isSuccessfulAdminRequest(entry, apiKey);
    const isComplete = whyIncomplete === null;
    if (apiKey === API_VERSIONS && isComplete) this.software ||= entry.description?.request.text ?? '';
  }

  /** Whether the exchange that was just recorded is the oldest that the close left without a response. */
  get hasJustRecordedOldestUnanswered(): boolean {
    return this.latest === this.oldestUnanswered;
  }

  /**
   * The correlation id of a request that was sent after the given one but answered before it; null if there is none. Kafka brokers respond
   * in order, so this reveals a faulty server or proxy. Call this before passing the exchange to {@link recordExchange}.
   */
  overtakerOf({ request, reason: whyIncomplete }: Exchange): number | null {
    // With data missing, the order of the responses is uncertain.
    if (request === null || whyIncomplete !== null || this.followsGap) return null;

    const previous = this.latest;
    if (!previous?.call.response?.last) return null;

    const wasPreviousSentLater = previous.streamOffset > request.streamOffset;
    return wasPreviousSentLater ? previous.correlationId : null;
  }
}

/** Anything but FindCoordinator (even a failed one), setup such as ApiVersions, and background requests such as a metadata refresh. */
function isWork({ mergeRule }: TraceEntry, apiKey: number): boolean {
  return apiKey !== FIND_COORDINATOR && mergeRule !== mergeRules.setup && mergeRule !== mergeRules.background;
}

/** Commits, joins and heartbeats. `transfer` is set for the APIs that carry records or offsets, such as Produce, Fetch and OffsetCommit. */
function isMemberRequest({ transfer }: TraceEntry, apiKey: number): boolean {
  if (transfer !== null) return transfer.kind === 'commit';
  return rebalanceApis.has(apiKey) || heartbeatApis.has(apiKey);
}

/** Any request counts as an admin request unless it is typical of a producer or a consumer. */
function isSuccessfulAdminRequest({ transfer, mergeRule }: TraceEntry, apiKey: number): boolean {
  // Steady work is writes, fetches, commits and heartbeats.
  const isSteadyWork = mergeRule === mergeRules.run;
  const isOfProducerOrConsumer = transfer !== null || rebalanceApis.has(apiKey) || isSteadyWork;
  return !isOfProducerOrConsumer && mergeRule.kind !== 'error';
}
