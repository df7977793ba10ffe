import type { Software } from '../../../contract/profile-row.ts';
import { MAX_CLIENTS } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import { senderTextLength } from '../clients/clients.ts';
import { Store, UNREPORTED } from '../memory/bounded.ts';

/** The logins of one client with one software, user and mechanism that one server accepted. */
export interface AcceptedLogin {
  /** The first of these logins. */
  readonly request: RequestInfo;
  readonly user: string | null;
  readonly mechanism: string | null;
  readonly software: Software | null;
  last: PacketPosition;
  /** The first of these logins after any login of the client had been refused; null if there is none. */
  firstAfterRefusal: PacketPosition | null;
}

/** Accepted logins, for comparison with rejected ones. No rule concludes anything from a missing entry, so evictions aren't reported. */
export class AcceptedLogins extends Store {
  readonly #accepted = this.map<string, AcceptedLogin>(UNREPORTED, MAX_CLIENTS, ({ request }) => senderTextLength(request));
  readonly #refusedClients = new WeakSet<Client>();

  recordRefusal(client: Client): void {
    this.#refusedClients.add(client);
  }

  recordLogin(request: RequestInfo, user: string | null, mechanism: string | null, software: Software | null): void {
    const key = JSON.stringify([request.client.serial, request.server, user, mechanism, software]);
    const login = this.#accepted.ensure(key, () => ({
      request,
      user,
      mechanism,
      software,
      last: request.answeredAt,
      firstAfterRefusal: null,
    }));
    login.last = request.answeredAt;
    if (this.#refusedClients.has(request.client)) login.firstAfterRefusal ??= request.answeredAt;
  }

  all(): Iterable<AcceptedLogin> {
    return this.#accepted.values();
  }
}
