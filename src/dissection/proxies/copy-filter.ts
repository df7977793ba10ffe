import type { DiagnosticSink } from '../../diagnostics.ts';
import { copyPosition, type PacketPosition, packetDiagnosticFields } from '../../pipeline/capture/packet.ts';
import type { Call, ConnectionName, Exchange, KafkaConnection, Original, TrafficSink } from '../../pipeline/kafka/exchange.ts';
import type { DissectOptions } from '../interfaces.ts';

type Options = Pick<DissectOptions, 'filter' | 'observer' | 'showsCopies'>;

/**
 * Leaves out and counts the copies: the exchanges that the capture has a second time, on the other side of a proxy or NAT. Unless copies
 * are asked for, the printer and the observer (the analysis) get each exchange once: the original, or the copy if the filter rejects the
 * original's connection. A call is an exchange of which only the headers were read.
 */
export class CopyFilter {
  readonly #options: Options;
  readonly #skipsCopies: boolean;
  /**
   * For each connection whose last call was a copy, that call's original. Gaps in the TCP stream and SASL tokens are not compared between
   * connections, so they are treated like the call before them: if that call was left out as a copy, so are they.
   */
  readonly #lastOriginals = new WeakMap<KafkaConnection, Original>();
  #copyCount = 0;
  /** `#copyCount` without the copies whose original the capture has lost. Only these exchanges are really in the capture twice. */
  #doubledCount = 0;
  #firstCopyAt: PacketPosition | null = null;
  /** Why the first copy is in the capture, for the diagnostic. */
  #reason = '';

  constructor(options: Options) {
    this.#options = options;
    this.#skipsCopies = !(options.showsCopies ?? options.observer?.wantsDuplicates);
  }

  /** Whether to leave out traffic on `connection` because the same traffic on `original` is passed on. False if there is no original. */
  leavesOut(connection: KafkaConnection, original: ConnectionName | undefined): boolean {
    if (original === undefined || !this.#skipsCopies) return false;
    return this.#options.filter?.admitsConnection?.({ ...connection, ...original }) ?? true;
  }

  /** A sink that passes the traffic of connections to the observer, except the traffic of copies; null if there is no observer. */
  get traffic(): TrafficSink | null {
    const { observer } = this.#options;
    if (observer === undefined) return null;

    const isObserved = (connection: KafkaConnection) =>
      !this.leavesOut(connection, connection.beforeNat ?? this.#lastOriginals.get(connection));
    return {
      request: (connection, head, first) => observer.request(connection, head, first),
      call: (call) => observer.call(call),
      gap: (connection) => isObserved(connection) && observer.gap(connection),
      token: (connection, ...token) => isObserved(connection) && observer.token(connection, ...token),
      tlsExpected: (connection, at) => isObserved(connection) && observer.tlsExpected?.(connection, at),
      notKafka: (connection, ...found) => isObserved(connection) && observer.notKafka(connection, ...found),
    };
  }

  /** Passes a call to the observer, unless it is left out as a copy. `isPostponed`: `observer.request` has not yet been called for it. */
  passCall(call: Call, isPostponed: boolean): void {
    const { observer } = this.#options;
    const { connection, duplicateOf, first } = call;
    if (observer === undefined) return;

    if (duplicateOf !== undefined) this.#lastOriginals.set(connection, duplicateOf);
    else if (isPostponed) this.#lastOriginals.delete(connection);

    if (duplicateOf !== undefined && this.leavesOut(connection, duplicateOf)) {
      this.#count(connection, duplicateOf, first);
      if (duplicateOf.cause === 'proxy') observer.forwarded?.(call, duplicateOf);
      return;
    }

    if (isPostponed) observer.request(connection, { ...call, bytes: call.requestBytes }, first);
    observer.call(call);
  }

  /** Whether to print an exchange that passed the filter. Counts the copies for {@link report}. */
  countAndAdmit({ connection, duplicateOf, first, request }: Exchange): boolean {
    if (duplicateOf === undefined) return true;

    const isLeftOut = this.leavesOut(connection, duplicateOf);
    // With an observer, `passCall` has counted the copies that are left out, except responses without a request, which have no call.
    const wasCountedAsCall = this.#options.observer !== undefined && request !== null;
    if (!this.#skipsCopies || (isLeftOut && !wasCountedAsCall)) this.#count(connection, duplicateOf, first);
    return !isLeftOut;
  }

  #count(connection: KafkaConnection, original: Original, first: PacketPosition): void {
    this.#copyCount++;
    if (original.isLost) return;

    this.#doubledCount++;
    if (this.#doubledCount > 1) return;

    this.#firstCopyAt = copyPosition(first);
    this.#reason = reasonText(connection, original);
  }

  /** The number of exchanges that were left out as copies. */
  get skipped(): number {
    return this.#skipsCopies ? this.#copyCount : 0;
  }

  /** Reports how many exchanges are in the capture twice. */
  report(diagnostics: DiagnosticSink): void {
    if (this.#firstCopyAt === null) return;

    const exchanges = this.#doubledCount === 1 ? '1 exchange is' : `${this.#doubledCount} exchanges are`;
    diagnostics.report({
      // Despite its name, this code covers proxies as well as NAT.
      code: 'exchanges-translated',
      message: `${exchanges} there twice, ${this.#reason}; ${this.#skipsCopies ? 'each counts once' : 'the copies are included'}`,
      ...packetDiagnosticFields(this.#firstCopyAt),
    });
  }
}

function reasonText({ client, server }: ConnectionName, original: Original): string {
  if (original.cause === 'proxy') return proxyText(original.server, server);
  if (original.cause === 'sidecar-response') return proxyText(server, original.server);

  const addresses = [
    ...(original.client === client ? [] : [`${original.client} and ${client} are one client`]),
    ...(original.server === server ? [] : [`${original.server} and ${server} are one server`]),
  ];
  const translation = addresses.join(', ') || `${client} → ${server} has two sets of sequence numbers`;
  return `before and after address translation (NAT): ${translation}`;
}

function proxyText(listener: string, broker: string): string {
  return `on both sides of a proxy: ${listener === broker ? 'a sidecar' : listener} forwards to ${broker}`;
}
