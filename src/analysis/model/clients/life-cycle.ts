import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Closing, KafkaConnection } from '../../../pipeline/kafka/exchange.ts';
import { FETCH } from '../../../protocol/schema/api-keys.ts';
import { elapsed, isAfter, isBefore } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { IdleRuns } from './idle-runs.ts';
import { discoveryApis, handshakeApis, preparingApis, workApis } from './start-up-apis.ts';

/** The admin clients that an application opens and closes while it starts follow each other within this time. */
const START_UP_GAP_MILLIS = 1000;
/**
 * Libraries close connections that were idle for longer than this (franz-go after 20 s, the Java client after 9 min). Such a close doesn't
 * mean that the process exited.
 */
const IDLE_CLOSE_MILLIS = 15_000;
/** A close after waiting longer than this for a response counts as a timeout, unless the request was a Fetch, which is a long poll. */
const TIMEOUT_MILLIS = 1000;
/** A new connection is a reconnect after at least this long without any. If the client started again, a shorter time counts too. */
const RECONNECT_MILLIS = 500;
/** No process exits and starts this quickly. segmentio/kafka-go closes all its connections when it stops reading, and opens new ones at once. */
const MIN_RESTART_MILLIS = 5;

/** A client's first new connection after it had closed all its connections. */
export interface Reconnect {
  readonly at: PacketPosition;
  readonly awayMillis: number;
  /** Only the first request after the handshakes shows this, so it may become true after the reconnect has been recorded. */
  isRestart: boolean;
}

/**
 * When a client started, reconnected, restarted and ended. No request says so, and it is inferred. Whether the client left its group is in
 * inference/connections/departures.ts.
 *
 * A process goes through up to three stages:
 * - It "starts": a client without connections opens one, and asks for the brokers ({@link discoveryApis}).
 * - It is "past bootstrap" once it sends more than handshakes, discovery, InitProducerId and telemetry ({@link preparingApis}).
 * - It has "worked" once it writes, reads or takes part in a group ({@link workApis}).
 *
 * A further start counts only after an apparent exit: the client was past bootstrap, and closed all its connections itself, neither after a
 * timeout nor because they were idle. That start is a restart, unless it is one of the {@link quickRuns}.
 */
export class LifeCycle {
  /** Its earliest and its latest exchange. */
  firstRequest: RequestInfo;
  lastRequest: RequestInfo;
  /** The client started before the capture: a connection was already open, or it used a broker without first asking for it. */
  wasRunning = false;
  restarts = 0;
  /**
   * How often the client exited without having worked, and started again within {@link START_UP_GAP_MILLIS}. That may be an admin tool in a
   * loop, so each time counts as a start. It may also be one application that uses short-lived admin clients while it starts up. So the
   * count is reset if the client goes on to work.
   */
  quickRuns = 0;
  /** The number of reconnects, which includes the restarts, and the latest of them. */
  reconnects = 0;
  lastReconnect: Reconnect | null = null;
  /** The connections on which it sent a request, and how many of them are still open. */
  connections = 0;
  openConnections = 0;
  /** The latest close of a connection. */
  lastClosing: Closing | null = null;
  /** The latest close after which the client had no connection. */
  lastDisconnect: PacketPosition | null = null;
  /** The client may have left its group unnoticed after this packet: the result of a LeaveGroup is unknown, or the capture lacks bytes. */
  mayHaveLeftAfter: PacketPosition | null = null;
  readonly idleRuns = new IdleRuns();
  #isFirstStartCaptured = false;
  /**
   * A new connection that may belong to a new process: the client's very first one, or a reconnect after what looked like an exit. The
   * requests after the handshakes decide it. Null if there is nothing to decide.
   */
  #possibleStart: 'first' | Reconnect | null = null;
  /** Since its latest start, the client has sent a request that is not in {@link preparingApis}. */
  #isPastBootstrap = false;
  /** The client has written, read or joined since its latest start. */
  #hasWorked = false;

  constructor(first: RequestInfo) {
    this.firstRequest = this.lastRequest = first;
  }

  /** The number of starts during the capture. */
  get starts(): number {
    const firstStarts = this.#isFirstStartCaptured ? 1 : 0;
    return firstStarts + this.restarts + this.quickRuns;
  }

  /** The client started during the capture, and is not yet past bootstrap. */
  get isPreparing(): boolean {
    return !this.wasRunning && !this.#isPastBootstrap;
  }

  /** How the client's last connection ended; null while it has an open connection. */
  get end(): Closing | null {
    return this.openConnections === 0 ? this.lastClosing : null;
  }

  /** The last request of the latest run in which the client asked only for the brokers, and exited; null if there was none. */
  get lastIdleRun(): RequestInfo | null {
    return this.idleRuns.isCurrentIdle && this.end?.by === 'client' ? this.lastRequest : this.idleRuns.earlier;
  }

  recordConnection({ fromStart, opened }: KafkaConnection): void {
    if (!fromStart) this.#recordConnectionFromBeforeCapture();
    else if (this.connections === 0) this.#possibleStart = 'first';
    else if (opened !== undefined) this.#detectReconnect(opened);

    this.connections++;
    this.openConnections++;
  }

  #recordConnectionFromBeforeCapture(): void {
    this.wasRunning = true;
    this.#possibleStart = null;
    this.idleRuns.excludeAll();
    // A newer connection may have been mistaken for the client's start, because connections are recorded only at their first exchange.
    const hasClosedConnection = this.lastClosing !== null;
    if (!hasClosedConnection) this.#isFirstStartCaptured = false;
  }

  /** Records a reconnect if the client had closed all its connections before it opened this one. */
  #detectReconnect(openedAt: PacketPosition): void {
    const { end } = this;
    if (end?.by !== 'client' || isBefore(openedAt, end.at)) return;

    const reconnect = { at: openedAt, awayMillis: elapsed(end.at, openedAt), isRestart: false };
    if (reconnect.awayMillis >= RECONNECT_MILLIS) this.#countReconnect(reconnect);

    const followsExit = reconnect.awayMillis >= MIN_RESTART_MILLIS && this.#isExit(end);
    if (!followsExit) return;

    this.idleRuns.beginRun(this.lastRequest);
    if (this.#isPastBootstrap) this.#possibleStart = reconnect;
  }

  recordRequest(request: RequestInfo): void {
    const { apiKey } = request;
    if (isAfter(request.answeredAt, this.lastRequest.answeredAt)) this.lastRequest = request;
    if (isBefore(request.sentAt, this.firstRequest.sentAt)) this.firstRequest = request;
    this.idleRuns.recordRequest(request);

    if (!this.#hasWorked && workApis.has(apiKey)) {
      this.#hasWorked = true;
      this.quickRuns = 0;
    }

    if (handshakeApis.has(apiKey)) return;
    if (this.#possibleStart !== null) this.#decidePossibleStart(this.#possibleStart, apiKey);
    else if (!this.#isPastBootstrap) this.#recordRunningProcess(apiKey);
  }

  /** Decides from a request after the handshakes whether the client is a new process, which must begin by asking for the brokers. */
  #decidePossibleStart(start: 'first' | Reconnect, apiKey: number): void {
    const asksForBrokers = discoveryApis.has(apiKey);
    // Any broker can serve InitProducerId and telemetry, so a new process may send these before it asks for the brokers.
    const isInconclusive = preparingApis.has(apiKey) && !asksForBrokers;
    if (isInconclusive) return;

    this.#possibleStart = null;
    if (asksForBrokers) this.#countStart(start);
    else this.#recordRunningProcess(apiKey);
  }

  /** Records a request that is not a start. If no start was seen before it either, the process is older than the capture. */
  #recordRunningProcess(apiKey: number): void {
    if (!this.#isFirstStartCaptured) this.wasRunning = true;
    if (!preparingApis.has(apiKey)) this.#isPastBootstrap = true;
  }

  recordClose(closing: Closing): void {
    if (this.lastClosing === null || isAfter(closing.at, this.lastClosing.at)) this.lastClosing = closing;
    this.openConnections--;
    if (this.openConnections === 0) this.lastDisconnect = this.lastClosing.at;
  }

  recordPossibleLeave(): void {
    this.mayHaveLeftAfter = this.lastRequest.answeredAt;
  }

  #countStart(start: 'first' | Reconnect): void {
    if (start === 'first') this.#isFirstStartCaptured = true;
    else this.#countRestartOrQuickRun(start);

    // The new process goes through the stages again.
    this.#isPastBootstrap = false;
    this.#hasWorked = false;
  }

  #countRestartOrQuickRun(reconnect: Reconnect): void {
    reconnect.isRestart = this.#hasWorked || reconnect.awayMillis >= START_UP_GAP_MILLIS;
    if (reconnect.isRestart) this.restarts++;
    else this.quickRuns++;
    this.#countReconnect(reconnect);
  }

  /** A reconnect counts once, even if it is passed again when it turns out to be a start. */
  #countReconnect(reconnect: Reconnect): void {
    if (reconnect !== this.lastReconnect) this.reconnects++;
    this.lastReconnect = reconnect;
  }

  /** Whether the client's close of its last connection looks like the exit of its process, or like the end of its bootstrap. */
  #isExit({ at }: Closing): boolean {
    const { apiKey, responseState, answeredAt } = this.lastRequest;
    const lacksResponse = responseState !== 'answered' && responseState !== 'not-expected';
    // Without a response, `answeredAt` is the time of the request.
    const quietMillis = elapsed(answeredAt, at);
    const isTimeout = lacksResponse && apiKey !== FETCH && quietMillis > TIMEOUT_MILLIS;
    const isIdleClose = quietMillis > IDLE_CLOSE_MILLIS;
    return !isTimeout && !isIdleClose;
  }
}
