// This folder merges each client's exchanges and connection events into the steps of `trace`. A step is one line of output, such as a run
// of fetches. `classify.ts` decides what an exchange merges with and which steps it ends, `step-merger.ts` does the merging, and `phrases/`
// supplies the words. Who a client is, when it restarted and whether it left its group come from the model. An entry is one exchange or
// event before merging, and a transfer is the records or offsets of a Produce, Fetch or commit.
//
// For speed, the texts are plain strings instead of `Message`s. Every text from the capture must therefore go through `NameFormatter`
// (`phrases/words.ts`), and a test over all APIs checks that `--redact` covers it.

import { getOrCreate } from '../../base/collections.ts';
import { scaledToHeap } from '../../base/platform/heap.ts';
import { pluralize } from '../../base/text/quantities.ts';
import { MAX_CLIENTS, MAX_TRACE_BYTES } from '../../limits.ts';
import { Describer, type DescriberOptions } from '../../phrases/describer.ts';
import { type ExchangePhrases, phraseText } from '../../phrases/description.ts';
import { copyPosition, type PacketPosition } from '../../pipeline/capture/packet.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import type { Call, Closing, ConnectionName, KafkaConnection, ResponseState } from '../../pipeline/kafka/exchange.ts';
import type { TlsAlert, TlsFacts } from '../../pipeline/tls/tls-facts.ts';
import { Recent } from '../../protocol/decode/records/recent.ts';
import { elapsed, isAfter } from '../../request/instants.ts';
import type { Client, RequestInfo } from '../../request/request-info.ts';
import { TIMEOUT_MILLIS } from '../../request/timings.ts';
import { hasSeveralClusters } from '../entities/brokers.ts';
import { isLongLived } from '../model/clients.ts';
import type { LifeCycle, Reconnect } from '../model/life-cycle.ts';
import { PerCluster } from '../model/per-cluster.ts';
import type { Transaction } from '../model/transaction.ts';
import type { Scope } from '../scope/scope.ts';
import { abortsOf } from './aborts.ts';
import { entryOf, heartbeatApis, stateApis } from './classify.ts';
import { ConnectionHistory, closeEntry, connectEntry, reconnectEntry } from './connection-steps.ts';
import { PauseDetector } from './pause-detector.ts';
import { breaksRun } from './run-breaks.ts';
import { connectionEventEntry, mergeRules, type TraceEntry, type TraceStep } from './step.ts';
import { type BreakReason, StepMerger } from './step-merger.ts';

const unknownApiOutcomes: Readonly<Record<ResponseState, string>> = {
  answered: 'not decoded',
  'cut-short': 'not decoded',
  'not-expected': 'no response expected',
  'in-flight': 'in flight when the capture ended',
  unanswered: 'no response',
  'not-captured': 'response not captured',
};

export interface TracerOptions extends DescriberOptions {
  readonly apis?: ReadonlySet<number> | 'all' | undefined;
  /** The estimated memory use at which the trace ends. The default is {@link MAX_TRACE_BYTES}. */
  readonly maxBytes?: number;
}

/** The steps of one client in one cluster. A client such as MirrorMaker uses the same topic and group names in two clusters. */
export interface TracedClient {
  readonly client: Client;
  /** Unique among all traced clients, for keys of maps. */
  readonly key: string;
  /** The model's record of the client's reconnects and restarts. Null if the filter excludes the client's id, or the model was full. */
  lifeCycle: LifeCycle | null;
  readonly merger: StepMerger;
  /** By API key. */
  readonly pauseDetectors: Map<number, PauseDetector>;
  lastTransfer: PacketPosition | null;
}

class TracedConnection extends ConnectionHistory {
  client: TracedClient | null = null;
  /** Whether the filter has matched an exchange of this connection. */
  hasMatched = false;
  /** The step of the oldest request that the close left without a response. */
  pendingStep: TraceStep | undefined;
}

/** Estimates of memory use. That of a client includes its profile in the model. */
const CLIENT_BYTES = 2000;
const ALERT_BYTES = 400;
const STREAM_BYTES = 16;
const CHARACTER_BYTES = 2;

const newPauseDetector = () => new PauseDetector();

/**
 * Turns exchanges, connects and closes into each client's steps. It also gets those that the filter rejects, so that a filter only hides
 * steps and doesn't change what they say.
 */
export class Tracer {
  readonly #apis: ReadonlySet<number> | 'all';
  readonly clients: TracedClient[] = [];
  /** The client of each TCP stream that had a request; null if the filter excludes the client. */
  readonly clientByStream: (TracedClient | null)[] = [];
  readonly alerts: (ConnectionName & { alert: TlsAlert })[] = [];
  /** The packet at which the memory limit ended the trace. */
  stoppedAt: PacketPosition | null = null;
  readonly #describer: Describer;
  readonly #tracedConnections = new WeakMap<KafkaConnection, TracedConnection>();
  /** The text of the latest response to each request that asks for the cluster's state. */
  readonly #latestStates = Recent.ofBytes<string>();
  readonly #byClient: PerCluster<Client, TracedClient>;
  readonly #tracedReconnects = new WeakSet<Reconnect>();
  /** The step of each reconnect that may yet turn out to be a restart. */
  readonly #possibleRestarts = new WeakMap<Reconnect, TraceStep>();
  readonly scope: Scope;
  #bytesLeft: number;

  constructor(scope: Scope, options: TracerOptions) {
    this.scope = scope;
    this.#apis = options.apis ?? 'all';
    this.#bytesLeft = scaledToHeap(options.maxBytes ?? MAX_TRACE_BYTES);
    this.#describer = new Describer(options);
    this.#byClient = new PerCluster(scope.model.brokers, scope.model.limits, 'clients', MAX_CLIENTS);
    this.#byClient.keepWhile((_, client) => isLongLived(client));
  }

  /** `aborted` is the transaction that this exchange aborted or found aborted, if any. */
  recordExchange(decoded: DecodedExchange, request: RequestInfo, aborted: Transaction | null): void {
    if (this.stoppedAt !== null) return;

    const { exchange } = decoded;
    const { connection } = exchange;
    const matchingPart = this.#matchingPart(decoded);
    const traced = this.#tracedConnectionOf(connection);
    const client = this.#assignClient(traced, connection, request);
    this.#traceReconnect(client, connection);

    let entry = entryOf(matchingPart ?? decoded, this.#describer, client.key);
    if (aborted !== null) entry = { ...entry, aborts: abortsOf(aborted) };
    const overtakerId = traced.overtakerOf(exchange);
    if (overtakerId !== null) entry = asOutOfOrder(entry, exchange.correlationId, overtakerId);

    // These two calls keep state for later exchanges, so they must also see the exchanges that the filter rejects.
    const breakReason = this.#recordAndDetectBreak(entry, client, traced, connection);
    traced.recordExchange(entry, exchange);
    if (matchingPart === null) return;

    if (!traced.hasMatched) this.#traceConnect(client, connection, traced);
    traced.hasMatched = true;
    if (entry.transfer !== null) client.lastTransfer = entry.first;

    // A changed response, such as a new coordinator, is more than setup.
    if (breakReason === 'changed' && entry.mergeRule === mergeRules.setup) entry = { ...entry, mergeRule: mergeRules.background };
    this.#add(client, entry, breakReason);

    // `traced.last` is now this request, and `traced.pending` is the oldest request that the close left without a response.
    const isOldestUnanswered = traced.pending === traced.last;
    if (isOldestUnanswered) traced.pendingStep = client.merger.latestStepFor(entry);
  }

  /** What `--api` and the filter leave of an exchange. */
  #matchingPart(decoded: DecodedExchange): DecodedExchange | null {
    if (this.#apis !== 'all' && !this.#apis.has(decoded.exchange.apiKey)) return null;
    const { filter } = this.scope;
    return filter === null ? decoded : filter.apply(decoded);
  }

  /** A request of an API that Apache Kafka doesn't have. */
  recordUnknownApi({ connection, responseState }: Call, request: RequestInfo): void {
    if (this.stoppedAt !== null) return;

    const { apiKey, sentAt, answeredAt } = request;
    const client = this.#assignClient(this.#tracedConnectionOf(connection), connection, request);
    if (!this.#isInWindow(sentAt) || !this.selectsWholeConnection(connection, client.client.id)) return;

    const text = (count: number) => `${pluralize(count, 'request')} of the unknown API ${apiKey} → ${unknownApiOutcomes[responseState]}`;
    const mergeKey = responseState;
    const entry = connectionEventEntry(
      mergeKey,
      mergeRules.lookup,
      { ...connection, first: sentAt, last: answeredAt },
      { text, notes: [] },
    );
    this.#add(client, { ...entry, apiKey });
  }

  recordGap(connection: KafkaConnection): void {
    this.#tracedConnectionOf(connection).followsGap = true;
  }

  recordTlsAlert({ stream, client, server, alert }: TlsFacts): void {
    if (alert === null || this.stoppedAt !== null) return;
    this.alerts.push({ stream, client, server, alert });
    this.#countMemory(ALERT_BYTES, alert.at);
  }

  recordClose(connection: KafkaConnection, closing: Closing): void {
    const traced = this.#tracedConnections.get(connection);
    if (!traced?.client || this.stoppedAt !== null) return;

    const { client, pending, pendingStep } = traced;
    const at = copyPosition(closing.at);
    if (pending && pendingStep && elapsed(pending.first, at) >= TIMEOUT_MILLIS) pendingStep.wasAbandoned = true;

    const isShown = this.#isInWindow(at) && (traced.hasMatched || this.selectsWholeConnection(connection, client.client.id));
    if (isShown) this.#add(client, closeEntry(connection, { ...closing, at }, traced, client.lifeCycle));
  }

  /** Whether the model should track a client's life cycle for the trace. */
  needsLifeCycleOf(client: Client): boolean {
    const { filter, model } = this.scope;
    // After the memory limit no client is added, but what a known one does can still change its earlier steps.
    if (this.stoppedAt !== null) return model.profiles.of(client) !== undefined;
    return filter?.head.clientId?.(client.id) ?? true;
  }

  /** Whether the filter selects this connection as a whole: it tests only who connects and when, and the connection passes. */
  selectsWholeConnection(connection: KafkaConnection, clientId: string | null): boolean {
    const { filter } = this.scope;
    if (filter === null) return this.#apis === 'all';

    const matchesPrincipal = filter.head.principal?.(connection.principal ?? null) ?? true;
    // `filter.head` has the options that need no message body. `isHeadOnly` says that there are no others, such as `--topic`.
    const testsSingleRequests = this.#apis !== 'all' || !filter.isHeadOnly || filter.head.choosesRequests;
    return !testsSingleRequests && matchesPrincipal && this.#admitsClient(connection, clientId);
  }

  #admitsClient(connection: KafkaConnection, clientId: string | null): boolean {
    const { filter } = this.scope;
    if (filter === null) return true;
    return filter.admitsConnection(connection) && (filter.head.clientId?.(clientId) ?? true);
  }

  /**
   * Adds the step for a client's latest reconnect, unless it has one. Only later requests show the model whether a reconnect was a restart
   * of the process, so this is checked again at each exchange.
   */
  #traceReconnect(client: TracedClient, connection: KafkaConnection): void {
    const { lifeCycle } = client;
    if (!lifeCycle?.lastReconnect) return;

    const reconnect = lifeCycle.lastReconnect;
    if (!this.#tracedReconnects.has(reconnect)) this.#addReconnect(client, connection, lifeCycle, reconnect);

    const step = this.#possibleRestarts.get(reconnect);
    if (step !== undefined && reconnect.isRestart) {
      step.restarts++;
      this.#possibleRestarts.delete(reconnect);
    }
  }

  #addReconnect(client: TracedClient, connection: KafkaConnection, lifeCycle: LifeCycle, reconnect: Reconnect): void {
    this.#tracedReconnects.add(reconnect);
    if (!this.#isInWindow(reconnect.at) || !this.selectsWholeConnection(connection, client.client.id)) return;

    const entry = reconnectEntry(connection, reconnect, lifeCycle);
    this.#add(client, entry, 'jump');
    const step = client.merger.latestStepFor(entry);
    if (step !== undefined) this.#possibleRestarts.set(reconnect, step);
  }

  /** Adds the step for an opened connection. If the client has transferred data since its last connect step, a new step begins. */
  #traceConnect(client: TracedClient, connection: KafkaConnection, traced: TracedConnection): void {
    if (!connection.opened || !this.#isInWindow(connection.opened)) return;

    const entry = connectEntry(connection, connection.opened, traced);
    const previousConnect = client.merger.latestStepFor(entry);
    const hasTransferredSince = previousConnect && client.lastTransfer && isAfter(client.lastTransfer, previousConnect.last);
    this.#add(client, entry, hasTransferredSince ? 'jump' : null);
  }

  #isInWindow(at: PacketPosition): boolean {
    return this.scope.filter?.window?.has(at, this.scope.start) ?? true;
  }

  #add({ merger }: TracedClient, entry: TraceEntry, reason: BreakReason = null): void {
    this.#countMemory(merger.add(entry, reason), entry.first);
  }

  #countMemory(bytes: number, at: PacketPosition): void {
    this.#bytesLeft -= bytes;
    if (this.#bytesLeft < 0) this.stoppedAt ??= at;
  }

  #tracedConnectionOf(connection: KafkaConnection): TracedConnection {
    let traced = this.#tracedConnections.get(connection);
    if (traced === undefined) {
      traced = new TracedConnection();
      this.#tracedConnections.set(connection, traced);
    }
    return traced;
  }

  /** Finds or creates the client that sent a request, and makes it the connection's current client. */
  #assignClient(traced: TracedConnection, connection: KafkaConnection, { client: sender, server, sentAt }: RequestInfo): TracedClient {
    const previous = traced.client;
    // A request that was truncated before its client id has no id. It belongs to the connection's previous client.
    const client = sender.id === null && previous !== null ? previous.client : sender;
    const { model } = this.scope;
    const isSameClient = previous?.client === client;
    // With several clusters, a client has one `TracedClient` in each, so even an unchanged client must be looked up by its server.
    if (isSameClient && !hasSeveralClusters(model)) return previous;

    const registered = this.#byClient.get(server, client);
    if (registered === previous) return registered;

    // A client that the filter excludes is never registered, so only its connection refers to it.
    const isAdmitted = this.#admitsClient(connection, client.id);
    if (isSameClient && !isAdmitted) return previous;

    const current = registered ?? this.#newClient(client);
    current.lifeCycle ??= model.profiles.of(client)?.lifeCycle ?? null;
    if (isAdmitted && registered === undefined) {
      this.#byClient.set(server, client, current);
      this.clients.push(current);
      this.#countMemory(CLIENT_BYTES + CHARACTER_BYTES * (client.id?.length ?? 0), sentAt);
    }

    if (previous === null) this.#countMemory(STREAM_BYTES, sentAt);
    this.clientByStream[connection.stream] = isAdmitted ? current : null;
    traced.client = current;
    return current;
  }

  #newClient(client: Client): TracedClient {
    const earlierClusterCount = this.#byClient.allOf(client).length;
    return {
      client,
      key: `${client.serial} ${earlierClusterCount}`,
      lifeCycle: null,
      merger: new StepMerger(),
      pauseDetectors: new Map(),
      lastTransfer: null,
    };
  }

  /** Records an entry's response and time, and returns why it should begin a new step, if it should. */
  #recordAndDetectBreak(entry: TraceEntry, client: TracedClient, traced: TracedConnection, connection: KafkaConnection): BreakReason {
    const { apiKey, transfer, description } = entry;
    if (apiKey === null) return null;

    const reportsState = description !== null && !description.isBad && stateApis.has(apiKey);
    if (reportsState && this.#updateState(client, entry, description)) return 'changed';

    const isPeriodic = transfer !== null || heartbeatApis.has(apiKey);
    if (!isPeriodic) return null;

    const pauseMillis = getOrCreate(client.pauseDetectors, apiKey, newPauseDetector).recordExchange(entry.first, entry.last);
    // Requests that are missing from the capture would look like a pause or a jump.
    if (traced.followsGap) return null;
    if (pauseMillis !== null) return pauseMillis;
    return breaksRun(entry, client.merger, connection) ? 'jump' : null;
  }

  /** Stores a response, and returns whether the same request had got a different one before. */
  #updateState(client: TracedClient, { server, apiKey }: TraceEntry, { request, response }: ExchangePhrases): boolean {
    const key = `${client.key} ${server} ${apiKey} ${request.text}`;
    const previousState = this.#latestStates.get(key);
    const state = phraseText(response);
    if (state === previousState) return false;

    this.#latestStates.set(key, state, state.length);
    return previousState !== undefined;
  }
}

function asOutOfOrder(entry: TraceEntry, correlationId: number, overtakerId: number): TraceEntry {
  const remark = `out of order: correlation id ${correlationId} was answered after ${overtakerId}`;
  return { ...entry, key: `${entry.key} overtaken`, mergeRule: mergeRules.error, remark };
}
