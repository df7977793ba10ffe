// This folder merges each client's exchanges and connection events into the steps of `trace`. A step is one line of output, such as a run
// of fetches. `classify.ts` decides what an exchange merges with and which steps it ends, `step-merger.ts` does the merging, and
// `wording/exchanges/` supplies the words. Who a client is, when it restarted and whether it left its group come from the model. An entry
// is one exchange or event before merging, and a transfer is the records or offsets of a Produce, Fetch or commit.
//
// A "break reason" tells the merger why an entry should begin a new step: the client paused, the response differs from the previous one
// (`changed`), or the offsets jumped, the connection is new or another server responds differently (all `jump`).
//
// For speed, the texts are plain strings instead of `Message`s. Every text from the capture must therefore go through `NameFormatter`
// (`wording/exchanges/words.ts`), and a test over all APIs checks that `--redact` covers it.

import { scaledToHeap } from '../../base/platform/heap.ts';
import { MAX_TRACE_BYTES } from '../../limits.ts';
import { copyPosition, type PacketPosition } from '../../pipeline/capture/packet.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import type { Call, Closing, ConnectionName, KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import type { TlsAlert, TlsFacts } from '../../pipeline/tls/tls-facts.ts';
import { elapsed, isAfter } from '../../request/instants.ts';
import type { Client, RequestInfo } from '../../request/request-info.ts';
import { TIMEOUT_MILLIS } from '../../request/timings.ts';
import { Describer, type DescriberOptions } from '../../wording/exchanges/describer.ts';
import type { LifeCycle, Reconnect } from '../model/clients/life-cycle.ts';
import type { Transaction } from '../model/producers/transactions/transaction.ts';
import type { Scope } from '../scope/scope.ts';
import { abortsOf } from './aborts.ts';
import { detectBreak } from './break-detector.ts';
import { entryOf } from './classify.ts';
import { ClientRegistry, type TracedClient } from './client-registry.ts';
import { closeEntry } from './close-entry.ts';
import { ConnectionHistory } from './connection-history.ts';
import { connectEntry, reconnectEntry } from './connection-steps.ts';
import { LookupStates } from './lookup-states.ts';
import { TraceMemoryBudget } from './memory-budget.ts';
import { mergeRules, reportsState, type TraceEntry, type TraceStep } from './step.ts';
import type { BreakReason } from './step-merger.ts';
import { TraceFilter } from './trace-filter.ts';
import { unknownApiEntry } from './unknown-api.ts';

export interface TracerOptions extends DescriberOptions {
  readonly apis?: ReadonlySet<number> | 'all' | undefined;
  /** The estimated memory use at which the trace ends. The default is {@link MAX_TRACE_BYTES}. */
  readonly maxBytes?: number;
}

class TracedConnection extends ConnectionHistory {
  client: TracedClient | null = null;
  /** Whether the filter has selected an exchange of this connection. */
  hasSelectedExchange = false;
  /** The step of the oldest request that the close left without a response. */
  unansweredStep: TraceStep | undefined;
}

/** The estimated memory use of a TLS alert. */
const ALERT_BYTES = 400;

/**
 * Turns exchanges, connects and closes into each client's steps. It also gets those that the filter rejects, so that a filter only hides
 * steps and doesn't change what they say.
 */
export class Tracer {
  readonly scope: Scope;
  readonly filter: TraceFilter;
  readonly registry: ClientRegistry;
  readonly alerts: (ConnectionName & { alert: TlsAlert })[] = [];
  readonly #memory: TraceMemoryBudget;
  readonly #lookups = new LookupStates();
  readonly #describer: Describer;
  readonly #tracedConnections = new WeakMap<KafkaConnection, TracedConnection>();
  readonly #tracedReconnects = new WeakSet<Reconnect>();
  /** The step of each reconnect that may yet turn out to be a restart. */
  readonly #possibleRestarts = new WeakMap<Reconnect, TraceStep>();

  constructor(scope: Scope, options: TracerOptions) {
    this.scope = scope;
    this.filter = new TraceFilter(scope, options.apis ?? 'all');
    this.#memory = new TraceMemoryBudget(scaledToHeap(options.maxBytes ?? MAX_TRACE_BYTES));
    this.#describer = new Describer(options);
    this.registry = new ClientRegistry(scope.model, this.filter, this.#memory);
  }

  get clients(): readonly TracedClient[] {
    return this.registry.clients;
  }

  /** The packet at which the memory limit ended the trace. */
  get stoppedAt(): PacketPosition | null {
    return this.#memory.exhaustedAt;
  }

  /** `aborted` is the transaction that this exchange aborted or found aborted, if any. */
  recordExchange(decoded: DecodedExchange, request: RequestInfo, aborted: Transaction | null): void {
    if (this.stoppedAt !== null) return;

    const { exchange } = decoded;
    const { connection } = exchange;
    const selectedPart = this.filter.selectedPart(decoded);
    const traced = this.#tracedConnectionOf(connection);
    const client = this.#assignClient(traced, connection, request);
    this.#traceReconnect(client, connection);

    let entry = entryOf(selectedPart ?? decoded, this.#describer, client.key);
    if (aborted !== null) entry = { ...entry, aborts: abortsOf(aborted) };

    // The correlation id of a later request that was answered before this one, if any.
    const overtakerId = traced.overtakerOf(exchange);
    if (overtakerId !== null) entry = asOutOfOrder(entry, exchange.correlationId, overtakerId);

    // These three calls keep state for later exchanges, so they must also see the exchanges that the filter rejects.
    const lookup = reportsState(entry) ? this.#lookups.record(client.key, entry, entry.description) : null;
    const breakReason = lookup?.breakReason ?? detectBreak(entry, client, traced, connection);
    traced.recordExchange(entry, exchange);
    if (selectedPart === null) return;

    if (lookup !== null && lookup.variant > 0) entry = { ...entry, key: `${entry.key} variant ${lookup.variant}` };

    if (!traced.hasSelectedExchange) this.#traceConnect(client, connection, traced);
    traced.hasSelectedExchange = true;
    if (entry.transfer !== null) client.lastTransferAt = entry.first;

    // A changed response, such as a new coordinator, is merged as housekeeping (`background`), not into the client's preparation (`setup`).
    if (breakReason === 'changed' && entry.mergeRule === mergeRules.setup) entry = { ...entry, mergeRule: mergeRules.background };
    this.#add(client, entry, breakReason);

    // If this exchange is the oldest that the close left unanswered, keep its step, which `recordClose` may mark as abandoned.
    if (traced.hasJustRecordedOldestUnanswered) traced.unansweredStep = client.merger.latestStepFor(entry);
  }

  /** A request of an API that Apache Kafka doesn't have. */
  recordUnknownApi(call: Call, request: RequestInfo): void {
    if (this.stoppedAt !== null) return;

    const { connection } = call;
    const client = this.#assignClient(this.#tracedConnectionOf(connection), connection, request);
    if (!this.filter.isInWindow(request.sentAt) || !this.filter.selectsWholeConnection(connection, client.client.id)) return;

    this.#add(client, unknownApiEntry(call, request));
  }

  recordGap(connection: KafkaConnection): void {
    this.#tracedConnectionOf(connection).followsGap = true;
  }

  recordTlsAlert({ stream, client, server, alert }: TlsFacts): void {
    if (alert === null || this.stoppedAt !== null) return;
    this.alerts.push({ stream, client, server, alert });
    this.#memory.spend(ALERT_BYTES, alert.at);
  }

  recordClose(connection: KafkaConnection, closing: Closing): void {
    const traced = this.#tracedConnections.get(connection);
    if (!traced?.client || this.stoppedAt !== null) return;

    const { client, oldestUnanswered, unansweredStep } = traced;
    const at = copyPosition(closing.at);
    if (oldestUnanswered && unansweredStep && elapsed(oldestUnanswered.call.first, at) >= TIMEOUT_MILLIS)
      unansweredStep.wasAbandoned = true;

    const isShown =
      this.filter.isInWindow(at) && (traced.hasSelectedExchange || this.filter.selectsWholeConnection(connection, client.client.id));
    if (isShown) this.#add(client, closeEntry(connection, { ...closing, at }, traced, client.lifeCycle));
  }

  /** Whether the model should track a client's life cycle for the trace. */
  needsLifeCycleOf(client: Client): boolean {
    const { filter, model } = this.scope;
    // After the memory limit, only clients that already have a profile are tracked: what they do can still change their earlier steps.
    if (this.stoppedAt !== null) return model.profiles.of(client) !== undefined;
    // Until then, a client is tracked unless the filter rejects its client id.
    return filter?.head.clientId?.(client.id) ?? true;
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
    if (!this.filter.isInWindow(reconnect.at) || !this.filter.selectsWholeConnection(connection, client.client.id)) return;

    const entry = reconnectEntry(connection, reconnect, lifeCycle);
    this.#add(client, entry, 'jump');
    const step = client.merger.latestStepFor(entry);
    if (step !== undefined) this.#possibleRestarts.set(reconnect, step);
  }

  /** Adds the step for an opened connection. If the client has transferred data since its last connect step, a new step begins. */
  #traceConnect(client: TracedClient, connection: KafkaConnection, traced: TracedConnection): void {
    if (!connection.opened || !this.filter.isInWindow(connection.opened)) return;

    const entry = connectEntry(connection, connection.opened, traced);
    const previousConnect = client.merger.latestStepFor(entry);
    const hasTransferredSince = previousConnect && client.lastTransferAt && isAfter(client.lastTransferAt, previousConnect.last);
    this.#add(client, entry, hasTransferredSince ? 'jump' : null);
  }

  #add({ merger }: TracedClient, entry: TraceEntry, reason: BreakReason = null): void {
    this.#memory.spend(merger.add(entry, reason), entry.first);
  }

  #tracedConnectionOf(connection: KafkaConnection): TracedConnection {
    let traced = this.#tracedConnections.get(connection);
    if (traced === undefined) {
      traced = new TracedConnection();
      this.#tracedConnections.set(connection, traced);
    }
    return traced;
  }

  #assignClient(traced: TracedConnection, connection: KafkaConnection, request: RequestInfo): TracedClient {
    traced.client = this.registry.updateOwner(connection, request, traced.client);
    return traced.client;
  }
}

function asOutOfOrder(entry: TraceEntry, correlationId: number, overtakerId: number): TraceEntry {
  const remark = `out of order: correlation id ${correlationId} was answered after ${overtakerId}`;
  return { ...entry, key: `${entry.key} overtaken`, mergeRule: mergeRules.error, remark };
}
