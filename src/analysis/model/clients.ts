import { groupBy, withoutQuarter } from '../../base/collections.ts';
import { clientIdentity } from '../../contract/client-identity.ts';
import { MAX_CLIENTS } from '../../limits.ts';
import type { Client, RequestInfo } from '../../request/request-info.ts';
import { foldedId } from '../../wording/variable-parts.ts';
import { isConnected, type Limits, Store, textLength } from './bounded.ts';
import { secondsOf } from './series.ts';

/** A short-lived client may disconnect after its bootstrap, so two periods are no sign that it keeps returning. */
const MIN_REGULAR_PERIODS = 4;
/** This many ended clients of one service on a host show that each run or request gets a new id. */
const MIN_ENDED_IDS = 25;

/** The number of characters from the capture that a `RequestInfo` keeps in memory. */
export function senderTextLength({ client, principal }: RequestInfo): number {
  return textLength(client.id, principal);
}

/** Whether a client is connected, or keeps returning. */
export function isLongLived(client: Client): boolean {
  return isConnected(client) || client.connectedPeriods >= MIN_REGULAR_PERIODS;
}

/** What a full store drops: of the entries whose clients have disconnected, the quarter that has been unused longest. */
export function endedQuarter<Item>(
  limits: Limits,
  items: readonly Item[],
  latestOf: (item: Item) => { readonly request: RequestInfo },
): Set<Item> {
  const ended = items.filter((item) => !isConnected(latestOf(item).request.client) && limits.priorityOf(latestOf(item)) !== 'chosen');
  return withoutQuarter(ended, (item) => secondsOf(latestOf(item).request.answeredAt))[1];
}

/**
 * Creates exactly one object for each client, so that `===` compares clients. When there is no room for more, the further ids of a service
 * that keeps using new ones are folded into one client for each host, such as `web-<uuid>`. Its totals then stay complete.
 */
export class Clients extends Store {
  /** Whether the user's filter may select this id. Such an id is never folded. */
  isSelected: (id: string | null) => boolean = () => false;
  readonly #clients = this.map<string, Client>('clients', MAX_CLIENTS).keeping(isLongLived);
  #serial = 0;
  /** The identities of the folded clients that may be used. They are determined again when `#serial` reaches `#nextSearch`. */
  #foldable = new Set<string>();
  #nextSearch = 0;

  all(): Iterable<Client> {
    return this.#clients.values();
  }

  of(id: string | null, host: string): Client {
    return this.#clients.get(clientIdentity(id, host)) ?? this.#folded(id, host) ?? this.#ensure(id, host);
  }

  #ensure(id: string | null, host: string): Client {
    return this.#clients.ensure(clientIdentity(id, host), () => ({
      serial: this.#serial++,
      id,
      host,
      nodeId: null,
      isBootstrapped: false,
      openConnections: 0,
      connectedPeriods: 0,
    }));
  }

  #folded(id: string | null, host: string): Client | undefined {
    const isFull = this.limits.heap.isUsedUp || this.#clients.hasEvicted;
    if (!isFull || id === null || this.isSelected(id)) return undefined;
    if (this.#serial >= this.#nextSearch) this.#findFoldable();
    const folded = foldedId(id);
    if (!this.#foldable.has(clientIdentity(folded, host))) return undefined;
    this.limits.drop('client ids of further connections');
    return Object.assign(this.#ensure(folded, host), { hasUncountedPeers: true });
  }

  #findFoldable(): void {
    const ended = [...this.all()].filter((client) => !isLongLived(client));
    const services = groupBy(ended, ({ id, host }) => clientIdentity(id && foldedId(id), host));
    this.#foldable = new Set([...services].flatMap(([identity, { length }]) => (length >= MIN_ENDED_IDS ? identity : [])));
    this.#nextSearch = this.#serial + this.#clients.size / 2;
  }

  /** Call this before a query. Any store may lack some of the short-lived clients once one has dropped an entry. */
  markUncounted(hasDroppedConnections: boolean): void {
    if (!hasDroppedConnections && this.limits.dropped.size === 0) return;
    for (const client of this.all()) if (!isLongLived(client)) client.hasUncountedPeers = true;
  }
}
