import type { ScriptedExchange } from '../helpers/lab.ts';
import type { Partition } from './partition.ts';

/** The time between two requests in a tick. A response takes half as long. */
const REQUEST_SPACING_SECONDS = 0.002;

export interface Connection {
  readonly host: number;
  readonly broker: number;
  readonly clientId: string;
  readonly script: ScriptedExchange[];
  closedAt: number | null;
  closedBy: 'client' | 'server';
}

/** What one exchange reveals about a partition to whoever captures it. */
export interface Evidence {
  readonly at: number;
  readonly host: number;
  readonly broker: number;
  readonly partition: Partition;
  /** `offset` is the log end for `produce` and `fetch`, and otherwise the committed offset. */
  readonly kind: 'produce' | 'fetch' | 'commit' | 'assignment';
  readonly offset: number;
}

/** The clock, and a record of everything that is sent to the brokers. */
export class Network {
  readonly connections: Connection[] = [];
  readonly evidence: Evidence[] = [];
  /** The start of the current tick. */
  now = 0;
  #lastSentAt = 0;

  advanceTo(time: number): void {
    this.now = time;
    this.#lastSentAt = time;
  }

  connect(host: number, clientId: string, broker = 1): Connection {
    const connection: Connection = { host, broker, clientId, script: [], closedAt: null, closedBy: 'client' };
    this.connections.push(connection);
    return connection;
  }

  /** Sends the exchange now, whatever its own time. The broker answers at once, or just before `heldUntil`. */
  send({ script, clientId }: Connection, exchange: ScriptedExchange, heldUntil: number | null = null): void {
    const at = this.#takeTime();
    const takes = heldUntil === null ? REQUEST_SPACING_SECONDS / 2 : heldUntil - at - REQUEST_SPACING_SECONDS;
    script.push({ ...exchange, at, takes, clientId, correlationId: script.length + 1 });
  }

  /** Answers the connection's last request, which was sent without a response. */
  respond({ script }: Connection, response: ScriptedExchange['response']): void {
    const pending = script.pop();
    if (pending?.response !== null) throw new Error('no request is waiting for a response');
    script.push({ ...pending, response, takes: this.#takeTime() - pending.at });
  }

  close(connection: Connection, by: Connection['closedBy'] = 'client'): void {
    connection.closedBy = by;
    connection.closedAt = this.#takeTime();
  }

  /** Notes what the last exchange reveals. */
  reveal({ host, broker }: Connection, kind: Evidence['kind'], partitions: readonly Partition[]): void {
    for (const partition of partitions) {
      const offset = kind === 'produce' || kind === 'fetch' ? partition.logEnd : partition.committed;
      this.evidence.push({ at: this.#lastSentAt, host, broker, partition, kind, offset });
    }
  }

  #takeTime(): number {
    this.#lastSentAt += REQUEST_SPACING_SECONDS;
    return this.#lastSentAt;
  }
}
