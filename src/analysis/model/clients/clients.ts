import { groupBy, withoutQuarter } from '../../../base/collections.ts';
import { clientIdentity } from '../../../contract/client-identity.ts';
import { MAX_CLIENTS } from '../../../limits.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import { foldedId } from '../../../wording/variable-parts.ts';
import { Store, textLength } from '../memory/bounded.ts';
import { isConnected } from '../memory/bounded-map.ts';
import type { Limits } from '../memory/store-limits.ts';
import type { TemporaryChanges } from '../memory/temporary-changes.ts';
import { secondsOf } from '../statistics/series.ts';

/**
 * A client "keeps returning" once it has gone from no open connection to one this many times. Even a short-lived client may do that twice:
 * once to bootstrap, and once for its work.
 */
const MIN_CONNECTED_PERIODS = 4;
/** If this many clients of a host have gone, and their ids differ only in a variable part, their service keeps making up new ids. */
const MIN_ENDED_IDS = 25;

/** The number of characters from the capture that a `RequestInfo` keeps in memory. */
export function senderTextLength({ client, principal }: RequestInfo): number {
  return textLength(client.id, principal);
}

/** Whether a client is connected, or keeps returning. */
export function isLongLived(client: Client): boolean {
  return isConnected(client) || client.connectedPeriods >= MIN_CONNECTED_PERIODS;
}

/**
 * Selects what a full store drops: of the items whose clients have disconnected, the quarter that has been unused longest. Items that match
 * the user's filter (priority `chosen`) are never dropped.
 */
export function oldestEndedQuarter<Item>(
  limits: Limits,
  items: readonly Item[],
  latestOf: (item: Item) => { readonly request: RequestInfo },
): Set<Item> {
  const ended = items.filter((item) => !isConnected(latestOf(item).request.client) && limits.priorityOf(latestOf(item)) !== 'chosen');
  const [, dropped] = withoutQuarter(ended, (item) => secondsOf(latestOf(item).request.answeredAt));
  return dropped;
}

/**
 * Creates exactly one object for each client, so that `===` compares clients.
 *
 * Some services use a new client id for each run or request. Once memory is short, their further ids are "folded": the variable part is
 * replaced, as in `web-<uuid>`, and all such ids of a host count as one client. The totals of the service then stay complete.
 */
export class Clients extends Store {
  /** Whether the user's filter may select this id. Such an id is never folded. */
  isSelected: (id: string | null) => boolean = () => false;
  readonly #clients = this.map<string, Client>('clients', MAX_CLIENTS).keepWhile(isLongLived);
  #createdCount = 0;
  /** The services whose ids may be folded, each as the `clientIdentity` of its folded id and its host. */
  #foldableServices = new Set<string>();
  /** The `#createdCount` at which `#foldableServices` is updated next. Updates are spaced out because each one reads all clients. */
  #nextUpdateAtCount = 0;

  all(): Iterable<Client> {
    return this.#clients.values();
  }

  /** Finds or creates the client with an id on a host. */
  ensure(id: string | null, host: string): Client {
    return this.#clients.get(clientIdentity(id, host)) ?? this.#tryToFold(id, host) ?? this.#ensureExactId(id, host);
  }

  /** Like {@link ensure}, for the sender of a pending request. */
  preview(id: string | null, host: string, changes: TemporaryChanges): Client {
    const unusedSerial = this.#createdCount + this.#clients.size;
    return changes.ensure(this.#clients, clientIdentity(id, host), () => ({ ...newClient(unusedSerial, id, host), openConnections: 1 }));
  }

  #ensureExactId(id: string | null, host: string): Client {
    return this.#clients.ensure(clientIdentity(id, host), () => newClient(this.#createdCount++, id, host));
  }

  /** The folded client that stands for a new id; undefined if the id should get a client of its own. */
  #tryToFold(id: string | null, host: string): Client | undefined {
    const isFull = this.limits.heap.isUsedUp || this.#clients.hasEvicted;
    if (!isFull || id === null || this.isSelected(id)) return undefined;

    if (this.#createdCount >= this.#nextUpdateAtCount) this.#updateFoldable();
    const folded = foldedId(id);
    if (!this.#foldableServices.has(clientIdentity(folded, host))) return undefined;

    this.limits.countDropped('client ids of further connections');
    const client = this.#ensureExactId(folded, host);
    // This object stands for several clients, so a count of clients that includes it is only a lower bound.
    client.hasUncountedPeers = true;
    return client;
  }

  #updateFoldable(): void {
    const ended = [...this.all()].filter((client) => !isLongLived(client));
    const services = groupBy(ended, ({ id, host }) => clientIdentity(id && foldedId(id), host));

    this.#foldableServices = new Set();
    for (const [identity, endedClients] of services) {
      if (endedClients.length >= MIN_ENDED_IDS) this.#foldableServices.add(identity);
    }
    this.#nextUpdateAtCount = this.#createdCount + this.#clients.size / 2;
  }

  /** If anything was dropped at a limit, marks the short-lived clients, because their number may be too low. Call this before a query. */
  markUncounted(hasDroppedConnections: boolean): void {
    if (!hasDroppedConnections && this.limits.dropped.size === 0) return;
    for (const client of this.all()) if (!isLongLived(client)) client.hasUncountedPeers = true;
  }
}

function newClient(serial: number, id: string | null, host: string): Client {
  return { serial, id, host, nodeId: null, isBootstrapped: false, openConnections: 0, connectedPeriods: 0 };
}
