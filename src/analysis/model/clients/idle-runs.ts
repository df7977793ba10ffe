import { apiKeysOf, METADATA } from '../../../protocol/schema/api-keys.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { handshakeApis } from './start-up-apis.ts';

const telemetryApis = apiKeysOf('GetTelemetrySubscriptions', 'PushTelemetry');

/**
 * Finds the runs in which a client started, asked only for the brokers, and exited. An admin tool has the same client id each time, so the
 * runs of one client are judged separately. `LifeCycle` decides where a run begins.
 */
export class IdleRuns {
  /** What the current run has sent. `other` also stands for requests that the capture may lack. */
  #sent: 'handshakes' | 'broker-lookup' | 'other' = 'handshakes';
  /** The last request of the previous run, if that was idle. It counts once the current run proves to be a new process. */
  #unconfirmed: RequestInfo | null = null;
  /** The last request of the latest idle run before the current one. */
  earlier: RequestInfo | null = null;

  get isCurrentIdle(): boolean {
    return this.#sent === 'broker-lookup';
  }

  beginRun(lastRequestOfPrevious: RequestInfo): void {
    if (this.isCurrentIdle) this.#unconfirmed = lastRequestOfPrevious;
    this.#sent = 'handshakes';
  }

  recordRequest({ apiKey }: RequestInfo): void {
    const isDecided = this.#sent === 'other' && this.#unconfirmed === null;
    if (isDecided || handshakeApis.has(apiKey) || telemetryApis.has(apiKey)) return;

    // A new process must first ask for the brokers.
    if (apiKey === METADATA) this.earlier = this.#unconfirmed ?? this.earlier;
    this.#unconfirmed = null;

    if (apiKey !== METADATA) this.#sent = 'other';
    else if (this.#sent === 'handshakes') this.#sent = 'broker-lookup';
  }

  /** The current run asked for topics, or the capture lacks some of its bytes. */
  excludeCurrent(): void {
    this.#sent = 'other';
  }

  /** A connection from before the capture was open during all runs so far, so they may have been parts of one process. */
  excludeAll(): void {
    this.excludeCurrent();
    this.#unconfirmed = null;
    this.earlier = null;
  }
}
