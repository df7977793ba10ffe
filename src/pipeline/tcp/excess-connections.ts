import { pluralize } from '../../base/text/quantities.ts';
import type { DiagnosticSink } from '../../diagnostics.ts';
import { MAX_CONNECTIONS } from '../../limits.ts';
import type { Segment } from '../net/segment.ts';
import { type FlowKey, FlowTable } from './flow-table.ts';

interface Identity {
  readonly key: FlowKey;
  readonly stream: number;
}

/** A connection whose segments the reassembler skips. */
export interface SkippedConnection extends Identity {
  chained: SkippedConnection | null;
  /** The next stage has no interest in it, so skipping it loses nothing. */
  readonly isIgnored: boolean;
}

/**
 * The connections beyond the reassembler's limit, and what was lost of them. Their endpoints are remembered, so that each is counted once,
 * and doesn't evict another connection with each of its segments.
 */
export class ExcessConnections {
  readonly #table = new FlowTable<SkippedConnection>();
  #first: Identity | null = null;
  #count = 0;
  #bytes = 0;
  /** Segments were skipped whose connections could not be remembered. */
  #hasUncounted = false;

  get size(): number {
    return this.#table.size;
  }

  find(segment: Segment): SkippedConnection | null {
    return this.#table.find(segment);
  }

  add({ key, stream }: Identity, isIgnored: boolean): SkippedConnection {
    const skipped = { key, stream, isIgnored, chained: null };
    this.#table.add(skipped);
    if (!isIgnored) this.countLoss(skipped);
    return skipped;
  }

  delete(connection: SkippedConnection): void {
    this.#table.remove(connection);
  }

  /** Counts a connection that loses its data or its state to the limit. */
  countLoss({ key, stream }: Identity): void {
    this.#first ??= { key, stream };
    this.#count++;
  }

  /** Counts a segment that is not read. `connection` is null if there was no room to remember it. */
  countSkipped(segment: Segment, connection: SkippedConnection | null): void {
    if (connection === null) this.#hasUncounted = true;
    if (!connection?.isIgnored) this.#bytes += segment.payloadLength;
  }

  /** Reports all losses in one diagnostic, which names the first connection. */
  report(diagnostics: DiagnosticSink, limit: number): void {
    const first = this.#first;
    const count = this.#count + Number(this.#hasUncounted);
    if (count === 0) return;
    const lost = `${this.#hasUncounted ? 'at least ' : ''}${pluralize(count, 'connection')}`;
    const remedy =
      limit < MAX_CONNECTIONS
        ? ' (to raise this limit, set NODE_OPTIONS=--max-old-space-size=12000 on a machine with that much memory)'
        : '';
    diagnostics.report({
      code: 'connection-evicted',
      message: `could not read ${lost} in full, because only ${pluralize(limit, 'open connection')} can be tracked${remedy}`,
      ...(first && { stream: first.stream, connection: `${first.key.endpoint(0)} → ${first.key.endpoint(1)}` }),
      count,
      bytes: this.#bytes,
    });
  }
}
