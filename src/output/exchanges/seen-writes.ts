import { getOrCreate } from '../../base/collections.ts';
import { sha256 } from '../../base/platform/digest.ts';
import { utf8Text } from '../../base/wire/text.ts';
import type { ConfigDifference } from '../../configs/recent/differences.ts';
import type { MemoryLimit } from '../../configs/recent/memory-limit.ts';
import { hostOf } from '../../contract/address.ts';
import { nanosBetween, type PacketTime } from '../../pipeline/capture/packet.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { Recent } from '../../protocol/decode/records/recent.ts';
import { CREATE_TOPICS, INCREMENTAL_ALTER_CONFIGS } from '../../protocol/schema/api-keys.ts';
import type { ResourceWrite } from './resource-writes.ts';

/** A broker gives up forwarding a request after 60 s (`retryTimeoutMs` of its channel to the controller, in `BrokerServer`). */
const FORWARDING_NANOS = 60e9;

interface LastWrites {
  /** The digest of the last write to each key of a resource. The key null is a write that replaced all configs. */
  readonly digests: Map<string | null, string>;
  /** How many changes of the resource responses have shown. It is part of a digest, so that a write after a change counts as new. */
  changes: number;
}

/** Remembers the writes that were printed, to recognise their copies and repeats. What it can't remember counts as new. */
export class SeenWrites {
  /** By the title of the resource. */
  readonly #last = new Map<string, LastWrites>();
  readonly #requests = Recent.ofBytes<{ readonly isForwarded: boolean; readonly at: PacketTime }>();
  readonly #failures = Recent.ofBytes<true>();
  readonly #limit: MemoryLimit;

  constructor(limit: MemoryLimit) {
    this.#limit = limit;
  }

  /**
   * - `copy`: the capture has this write twice, from the client to a broker and from there to the controller (KIP-590);
   * - `repeat`: the same client wrote the same values before, and neither a write nor a response has shown others since. A write that
   *   failed is a repeat if it has failed with the same error and message before.
   */
  add(write: ResourceWrite, decoded: DecodedExchange, isForwarded: boolean): 'new' | 'copy' | 'repeat' {
    const { apiKey, clientId, connection } = decoded.exchange;
    const content = [apiKey, clientId && utf8Text(clientId), write.title, write.edits, write.error?.name];
    if (this.#isCopy(digestOf([...content, decoded.exchange.correlationId]), decoded.exchange.request.first, isForwarded)) return 'copy';
    const identity = [...content, hostOf(connection.proxiedFor ?? connection.client), decoded.cluster?.number ?? 0];
    return write.error === null ? this.#addAccepted(write, apiKey, identity) : this.#addFailed(write, identity);
  }

  #addFailed({ title, error }: ResourceWrite, identity: readonly unknown[]): 'new' | 'repeat' {
    if (error?.kind === 'timeout') this.changed({ resource: title });
    const digest = digestOf([...identity, error]);
    const isRepeat = this.#failures.get(digest);
    this.#failures.set(digest, true);
    return isRepeat ? 'repeat' : 'new';
  }

  #addAccepted(write: ResourceWrite, apiKey: number, identity: readonly unknown[]): 'new' | 'repeat' {
    const isIncremental = apiKey === INCREMENTAL_ALTER_CONFIGS;
    const keys = isIncremental ? write.edits.map(({ key }) => key) : [null];
    if (!this.#last.has(write.title) && !this.#limit.reserve(write.title)) return 'new';
    const { digests, changes } = getOrCreate(this.#last, write.title, () => ({ digests: new Map(), changes: 0 }));
    const digest = digestOf([...identity, changes]);
    // A topic that is created again was deleted in between.
    if (apiKey !== CREATE_TOPICS && keys.length > 0 && keys.every((key) => digests.get(key) === digest)) return 'repeat';
    const stored = keys.filter((key) => digests.has(key) || this.#limit.reserve(key + digest));
    if (isIncremental) digests.delete(null);
    else digests.clear();
    for (const key of stored) digests.set(key, digest);
    return 'new';
  }

  /** A resource has changed, or may have, so the next write to it is not a repeat. */
  changed({ resource }: Pick<ConfigDifference, 'resource'>): void {
    const last = this.#last.get(resource);
    if (last !== undefined) last.changes++;
  }

  #isCopy(id: string, at: PacketTime, isForwarded: boolean): boolean {
    const other = this.#requests.get(id);
    const isCopy = other !== undefined && other.isForwarded !== isForwarded && !(Math.abs(nanosBetween(other.at, at)) > FORWARDING_NANOS);
    if (isCopy) this.#requests.delete(id);
    else this.#requests.set(id, { isForwarded, at });
    return isCopy;
  }
}

function digestOf(parts: readonly unknown[]): string {
  return sha256(Buffer.from(JSON.stringify(parts)));
}
