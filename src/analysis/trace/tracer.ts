// This folder folds each client's exchanges and connection events into the steps of `trace`. A step is one line of output, such as a run of
// fetches. `classify.ts` decides what an exchange folds with and which steps it ends, `step-merger.ts` does the folding, and `phrases/`
// supplies the words. Who a client is, when it restarted and whether it left its group come from the model.
//
// For speed, the texts are plain strings instead of `Message`s. Every text from the capture must therefore go through `NameFormatter`
// (`phrases/words.ts`), and a test over all APIs checks that `--redact` covers it.

import { getOrCreate } from '../../base/collections.ts';
import { scaledToHeap } from '../../base/platform/heap.ts';
import { pluralize } from '../../base/text/quantities.ts';
import { MAX_CLIENTS, MAX_TRACE_BYTES } from '../../limits.ts';
import { Describer, type DescriberOptions } from '../../phrases/describer.ts';
import { phraseText } from '../../phrases/description.ts';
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
import { connectionEventEntry, type Entry, mergeRules, type Step } from './step.ts';
import { type BreakReason, StepMerger } from './step-merger.ts';

const resultOfUnknown: Readonly<Record<ResponseState, string>> = {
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
  /** Null if the filter excludes the client's id, or at the limit on profiles. */
  lifeCycle: LifeCycle | null;
  readonly merger: StepMerger;
  readonly pauseDetectors: Map<number, PauseDetector>;
  lastTransfer: PacketPosition | null;
}

class TracedConnection extends ConnectionHistory {
  client: TracedClient | null = null;
  isChosen = false;
  /** The step of {@link pending}. */
  pendingStep: Step | undefined;
}

/** With its profile in the model. */
const CLIENT_BYTES = 2000;
const ALERT_BYTES = 400;
const STREAM_BYTES = 16;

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
  readonly #states = Recent.ofBytes<string>();
  readonly #byClient: PerCluster<Client, TracedClient>;
  /** The step of each reconnect that may yet turn out to be a restart; null for the other reconnects that have been traced. */
  readonly #reconnectSteps = new WeakMap<Reconnect, Step | null>();
  readonly scope: Scope;
  #bytesLeft: number;

  constructor(scope: Scope, options: TracerOptions) {
    this.scope = scope;
    this.#apis = options.apis ?? 'all';
    this.#bytesLeft = scaledToHeap(options.maxBytes ?? MAX_TRACE_BYTES);
    this.#describer = new Describer(options);
    this.#byClient = new PerCluster(scope.model.brokers, scope.model.limits, 'clients', MAX_CLIENTS);
    this.#byClient.keeping((_, client) => isLongLived(client));
  }

  exchange(decoded: DecodedExchange, request: RequestInfo, aborted: Transaction | null): void {
    if (this.stoppedAt !== null) return;
    const { exchange } = decoded;
    const { connection } = exchange;
    const chosen = this.#chosenPart(decoded);
    const traced = this.#tracedConnectionOf(connection);
    const client = this.#clientOn(traced, connection, request);
    if (client.lifeCycle?.lastReconnect) this.#reconnect(client, connection, client.lifeCycle, client.lifeCycle.lastReconnect);
    let entry = entryOf(chosen ?? decoded, this.#describer, client.key);
    if (aborted !== null) entry = { ...entry, aborts: abortsOf(aborted) };
    const overtaker = traced.overtakerOf(exchange);
    if (overtaker !== null) {
      const remark = `out of order: correlation id ${exchange.correlationId} was answered after ${overtaker}`;
      entry = { ...entry, key: `${entry.key} overtaken`, mergeRule: mergeRules.error, remark };
    }
    const reason = this.#breakBefore(entry, client, traced, connection);
    traced.note(entry, exchange);
    if (chosen === null) return;
    if (!traced.isChosen) this.#connect(client, connection, traced);
    if (entry.transfer !== null) client.lastTransfer = entry.first;
    if (reason === 'changed' && entry.mergeRule === mergeRules.setup) entry = { ...entry, mergeRule: mergeRules.background };
    this.#add(client, entry, reason);
    if (traced.pending === traced.last) traced.pendingStep = client.merger.latest(entry);
  }

  /** What `--api` and the filter leave of an exchange. */
  #chosenPart(decoded: DecodedExchange): DecodedExchange | null {
    if (this.#apis !== 'all' && !this.#apis.has(decoded.exchange.apiKey)) return null;
    const { filter } = this.scope;
    return filter === null ? decoded : filter.apply(decoded);
  }

  /** A request of an API that Apache Kafka doesn't have. */
  unknown({ connection, responseState }: Call, request: RequestInfo): void {
    if (this.stoppedAt !== null) return;
    const { apiKey, sentAt, answeredAt } = request;
    const client = this.#clientOn(this.#tracedConnectionOf(connection), connection, request);
    if (!this.#isInWindow(sentAt) || !this.choosesAllOf(connection, client.client.id)) return;
    const text = (count: number) => `${pluralize(count, 'request')} of the unknown API ${apiKey} → ${resultOfUnknown[responseState]}`;
    const entry = connectionEventEntry(
      responseState,
      mergeRules.lookup,
      { ...connection, first: sentAt, last: answeredAt },
      { text, notes: [] },
    );
    this.#add(client, { ...entry, apiKey });
  }

  gap(connection: KafkaConnection): void {
    this.#tracedConnectionOf(connection).followsGap = true;
  }

  tls({ stream, client, server, alert }: TlsFacts): void {
    if (alert === null || this.stoppedAt !== null) return;
    this.alerts.push({ stream, client, server, alert });
    this.#countMemory(ALERT_BYTES, alert.at);
  }

  closed(connection: KafkaConnection, closing: Closing): void {
    const traced = this.#tracedConnections.get(connection);
    if (!traced?.client || this.stoppedAt !== null) return;
    const kept = { ...closing, at: copyPosition(closing.at) };
    if (traced.pendingStep && elapsed(traced.pending?.first ?? null, kept.at) >= TIMEOUT_MILLIS) traced.pendingStep.wasAbandoned = true;
    if (this.#isInWindow(kept.at) && (traced.isChosen || this.choosesAllOf(connection, traced.client.client.id)))
      this.#add(traced.client, closeEntry(connection, kept, traced, traced.client.lifeCycle));
  }

  /** Whether the steps may need a client's life cycle. After the memory limit, what a client does can still change its earlier steps. */
  follows(client: Client): boolean {
    const { filter, model } = this.scope;
    return this.stoppedAt === null ? filter?.head.clientId?.(client.id) !== false : model.profiles.of(client) !== undefined;
  }

  /** Whether the filter selects this connection as a whole: it tests only who connects and when, and the connection passes. */
  choosesAllOf(connection: KafkaConnection, clientId: string | null): boolean {
    const { filter } = this.scope;
    const isOfUser = filter?.head.principal?.(connection.principal ?? null) !== false;
    return this.#isByClient && isOfUser && filter?.admitsConnection(connection) !== false && filter?.head.clientId?.(clientId) !== false;
  }

  get #isByClient(): boolean {
    const { filter } = this.scope;
    return this.#apis === 'all' && (filter === null || (filter.isHeadOnly && !filter.head.choosesRequests));
  }

  /** Adds the step for a client's latest reconnect, and counts it as a restart as soon as the model does. */
  #reconnect(client: TracedClient, connection: KafkaConnection, lifeCycle: LifeCycle, reconnect: Reconnect): void {
    let step = this.#reconnectSteps.get(reconnect);
    if (step === undefined) {
      const entry = reconnectEntry(connection, reconnect, lifeCycle);
      const isChosen = this.#isInWindow(reconnect.at) && this.choosesAllOf(connection, client.client.id);
      if (isChosen) this.#add(client, entry, 'jump');
      step = (isChosen && client.merger.latest(entry)) || null;
      this.#reconnectSteps.set(reconnect, step);
    }
    if (step === null || !reconnect.isRestart) return;
    step.restarts++;
    this.#reconnectSteps.set(reconnect, null);
  }

  /** Adds the step for an opened connection. If the client has transferred data since its last connect step, a new step begins. */
  #connect(client: TracedClient, connection: KafkaConnection, traced: TracedConnection): void {
    traced.isChosen = true;
    if (!connection.opened || !this.#isInWindow(connection.opened)) return;
    const entry = connectEntry(connection, connection.opened, traced);
    const before = client.merger.latest(entry);
    this.#add(client, entry, before && client.lastTransfer && isAfter(client.lastTransfer, before.last) ? 'jump' : null);
  }

  #isInWindow(at: PacketPosition): boolean {
    return this.scope.filter?.window?.has(at, this.scope.start) ?? true;
  }

  #add({ merger }: TracedClient, entry: Entry, reason: BreakReason = null): void {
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

  #clientOn(traced: TracedConnection, connection: KafkaConnection, { client: sender, server, sentAt }: RequestInfo): TracedClient {
    const previous = traced.client;
    // A request that was truncated before its client id has no id. It belongs to the connection's previous client.
    const client = sender.id === null && previous !== null ? previous.client : sender;
    const { filter, model } = this.scope;
    if (previous?.client === client && !hasSeveralClusters(model)) return previous;
    const known = this.#byClient.get(server, client);
    if (known === previous) return known;
    const isWanted = filter?.admitsConnection(connection) !== false && filter?.head.clientId?.(client.id) !== false;
    if (!isWanted && previous?.client === client) return previous;
    const current = known ?? {
      client,
      key: `${client.serial} ${this.#byClient.allOf(client).length}`,
      lifeCycle: null,
      merger: new StepMerger(),
      pauseDetectors: new Map(),
      lastTransfer: null,
    };
    current.lifeCycle ??= model.profiles.of(client)?.lifeCycle ?? null;
    if (isWanted && known === undefined) {
      this.#byClient.set(server, client, current);
      this.clients.push(current);
      this.#countMemory(CLIENT_BYTES + 2 * (client.id?.length ?? 0), sentAt);
    }
    if (previous === null) this.#countMemory(STREAM_BYTES, sentAt);
    this.clientByStream[connection.stream] = isWanted ? current : null;
    traced.client = current;
    return current;
  }

  #breakBefore(
    entry: Entry,
    { key: clientKey, pauseDetectors, merger }: TracedClient,
    { followsGap }: TracedConnection,
    { opened }: KafkaConnection,
  ): BreakReason {
    const { apiKey, transfer, description } = entry;
    if (apiKey === null) return null;
    if (description !== null && !description.isBad && stateApis.has(apiKey)) {
      const key = `${clientKey} ${entry.server} ${apiKey} ${description.request.text}`;
      const before = this.#states.get(key);
      const now = phraseText(description.response);
      if (before !== now) this.#states.set(key, now, now.length);
      if (before !== now && before !== undefined) return 'changed';
    }
    if (transfer === null && !heartbeatApis.has(apiKey)) return null;
    const pauseMillis = getOrCreate(pauseDetectors, apiKey, newPauseDetector).pauseBefore(entry.first, entry.last);
    if (followsGap) return null;
    if (pauseMillis > 0) return pauseMillis;
    const run = description === null && entry.mergeRule === mergeRules.run ? merger.latest(entry) : undefined;
    if (run === undefined) return null;
    // The close of the old connection is reported only once both sides have closed it, so detect a reconnect from the new connection.
    const hasReconnected = opened !== undefined && isAfter(opened, run.last) && run.servers.has(entry.server);
    return hasReconnected || jumps(run.entry, entry) ? 'jump' : null;
  }
}

/**
 * Whether the offsets jump: a Fetch starts beyond the run's position or before its start, or produced records get lower offsets than
 * earlier records did.
 */
function jumps(run: Entry, { transfer, client }: Entry): boolean {
  if (run.transfer === null || transfer === null || transfer.group !== '') return false;
  for (const { topic, partition, offset, first } of transfer.partitions.all) {
    const sum = run.transfer.partitions.find(topic, partition);
    if (sum === undefined) continue;
    if (transfer.kind === 'produce' && client === run.client && first >= 0 && first < sum.next) return true;
    const position = Math.max(sum.offset, sum.next);
    // An offset between the start and the position is no jump: the records are marked as fetched again, or another consumer with the same
    // client id reads them.
    if (offset >= 0 && position >= 0 && (offset > position || offset < Math.min(sum.first < 0 ? position : sum.first, sum.offset)))
      return true;
  }
  return false;
}
