import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import type { KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import type { Scope } from '../scope/scope.ts';

/** What `trace` shows, according to `--api` and the user's other filter options. */
export class TraceFilter {
  readonly #scope: Scope;
  readonly #apis: ReadonlySet<number> | 'all';

  constructor(scope: Scope, apis: ReadonlySet<number> | 'all') {
    this.#scope = scope;
    this.#apis = apis;
  }

  /** What `--api` and the filter leave of an exchange. */
  selectedPart(decoded: DecodedExchange): DecodedExchange | null {
    if (this.#apis !== 'all' && !this.#apis.has(decoded.exchange.apiKey)) return null;
    const { filter } = this.#scope;
    return filter === null ? decoded : filter.apply(decoded);
  }

  /** Whether the filter selects this connection as a whole: it tests only who connects and when, and the connection passes. */
  selectsWholeConnection(connection: KafkaConnection, clientId: string | null): boolean {
    if (this.#apis !== 'all') return false;
    const { filter } = this.#scope;
    if (filter === null) return true;

    const testsBodyOrOutcome = !filter.isHeadOnly;
    if (testsBodyOrOutcome || filter.head.choosesRequests) return false;

    const matchesPrincipal = filter.head.principal?.(connection.principal ?? null) ?? true;
    return matchesPrincipal && this.selectsClient(connection, clientId);
  }

  selectsClient(connection: KafkaConnection, clientId: string | null): boolean {
    const { filter } = this.#scope;
    if (filter === null) return true;
    return filter.admitsConnection(connection) && (filter.head.clientId?.(clientId) ?? true);
  }

  isInWindow(at: PacketPosition): boolean {
    return this.#scope.filter?.window?.has(at, this.#scope.start) ?? true;
  }
}
