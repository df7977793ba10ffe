import { MAX_TLS_SECRETS } from '../../limits.ts';

/** The key log labels (RFC 9850, section 2) of the secrets that are needed to decrypt records. */
export type SecretLabel =
  | 'CLIENT_RANDOM'
  | 'CLIENT_HANDSHAKE_TRAFFIC_SECRET'
  | 'SERVER_HANDSHAKE_TRAFFIC_SECRET'
  | 'CLIENT_TRAFFIC_SECRET_0'
  | 'SERVER_TRAFFIC_SECRET_0';

/** The secrets of one connection; `CLIENT_RANDOM` is the master secret of TLS 1.2. */
export type ConnectionSecrets = Partial<Record<SecretLabel, Uint8Array>>;

/** The secrets of all connections, from key logs and captures. They never leave `tls/`. */
export class SecretStore {
  /** By client random, in hex; the oldest first. */
  readonly #connections = new Map<string, ConnectionSecrets>();
  /** Master secrets of TLS 1.2 by session id, as Java agents write them. */
  readonly #sessions = new Map<string, Uint8Array>();
  /** Called for each new secret, with its client random or session id. */
  onSecret: (id: string) => void = () => {};
  /** Increases with each secret that is added under a client random. */
  revision = 0;

  get size(): number {
    return this.#connections.size + this.#sessions.size;
  }

  /** `random` is the client random in lower-case hex. */
  add(label: SecretLabel, random: string, secret: Uint8Array): void {
    let secrets = this.#connections.get(random);
    if (secrets === undefined) {
      secrets = {};
      makeRoom(this.#connections);
      this.#connections.set(random, secrets);
    }
    if (secrets[label] !== undefined) return;
    secrets[label] = secret;
    this.revision++;
    this.onSecret(random);
  }

  addSession(sessionId: string, master: Uint8Array): void {
    makeRoom(this.#sessions);
    this.#sessions.set(sessionId, master);
    this.onSecret(sessionId);
  }

  of(random: string): ConnectionSecrets | null {
    return this.#connections.get(random) ?? null;
  }

  ofSession(sessionId: string): Uint8Array | null {
    return this.#sessions.get(sessionId) ?? null;
  }

  /** Newest first, since a capture is more likely to match the recent entries of a key log. */
  newestFirst(): [random: string, secrets: ConnectionSecrets][] {
    return [...this.#connections].reverse();
  }
}

function makeRoom(secrets: Map<string, unknown>): void {
  if (secrets.size < MAX_TLS_SECRETS) return;
  for (const oldest of secrets.keys()) {
    secrets.delete(oldest);
    return;
  }
}
