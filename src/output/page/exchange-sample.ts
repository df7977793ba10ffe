import { bytesText } from '../../base/text/quantities.ts';
import { latencyMillis } from '../../contract/exchange-members.ts';
import type { Claim } from '../../contract/overview.ts';
import { MAX_PAGE_EXCHANGES, MAX_PAGE_POOL_BYTES } from '../../limits.ts';
import { Describer } from '../../phrases/describer.ts';
import type { Show } from '../../phrases/words.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import type { Exchange } from '../../pipeline/kafka/exchange.ts';
import { firstError } from '../../protocol/decode/first-error.ts';
import { auxAt, NO_ENTRY } from '../../protocol/decode/walk.ts';
import { apiNames, DESCRIBE_CONFIGS } from '../../protocol/schema/api-keys.ts';
import { errorNames } from '../../protocol/schema/error-codes.ts';
import { exchangeLine } from './exchange-line.ts';
import { FramePool, type PooledFrame } from './frame-pool.ts';
import { type ExchangeLine, packetKey } from './report.ts';
import { visibleFrame, withoutHugeResponse } from './visible-frame.ts';

export interface KeptExchange {
  readonly line: ExchangeLine;
  readonly frames: readonly [request: PooledFrame] | readonly [request: PooledFrame, response: PooledFrame];
  /** The `packetKey`s of the packets in which the exchange's frames begin and end, joined by commas. */
  readonly packets: string;
  /** From 0 to 1. The exchange stays in the sample while its rank is below its stratum's `share`. */
  readonly rank: number;
}

/** A sampling group: the exchanges with the same API, the same outcome, and the same order of magnitude of latency. */
interface Stratum {
  readonly priority: number;
  seen: number;
  share: number;
  kept: KeptExchange[];
}

/**
 * Ranks are the fractional parts of its multiples. These are evenly spread and not periodic, so they can't align with a client's polling.
 */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;
const DESCRIBE_CONFIGS_PRIORITY = 8;

/**
 * Selects the exchanges for the HTML report: all of them, as long as they fit. Beyond that, the most common kinds are thinned out evenly
 * over time, so that rare APIs, errors and slow responses remain. Proofs, the exchanges that findings and changes cite as evidence, are
 * always kept.
 */
export class ExchangeSample {
  seen = 0;
  /** The proofs by {@link packetKey}; null until the exchange is found. */
  readonly proofs = new Map<string, KeptExchange | null>();
  readonly #proofPackets = new Set<number>();
  readonly #strata = new Map<number, Stratum>();
  readonly #pool = new FramePool();
  readonly #describer: Describer;
  readonly #redact: (exchange: DecodedExchange) => DecodedExchange;
  #count = 0;

  constructor(redact = (exchange: DecodedExchange) => exchange, show?: Show) {
    this.#describer = new Describer({ show });
    this.#redact = redact;
  }

  exchange(decoded: DecodedExchange): void {
    this.seen++;
    const isProof = packetsOf(decoded.exchange).some((packet) => this.#isWanted(packet)) && this.#pool.bytes <= MAX_PAGE_POOL_BYTES;
    const stratum = this.#stratumOf(decoded);
    const rank = (stratum.seen++ * GOLDEN_RATIO) % 1;
    const isSampled = rank < stratum.share;
    if (!isProof && !isSampled) return;
    const cut = withoutHugeResponse(decoded);
    const shown = this.#redact(cut);
    let line = exchangeLine(shown, this.#describer.describe(cut));
    if (cut !== decoded) line = { ...line, result: bytesText(decoded.exchange.response?.size ?? 0) };
    if (isProof) this.#pin(this.#keep(shown, line, 0));
    if (isSampled) {
      stratum.kept.push(this.#keep(shown, line, rank));
      this.#count++;
    }
    this.#fit(MAX_PAGE_EXCHANGES, MAX_PAGE_POOL_BYTES);
  }

  /** Marks as proofs the exchanges that have a frame beginning or ending in a claim's packet. Applies to kept and to future exchanges. */
  prove(claims: readonly Claim[]): void {
    for (const packet of claims.flatMap(({ at }) => at ?? [])) {
      this.proofs.set(packetKey(packet), null);
      this.#proofPackets.add(packet.number);
    }
    for (const kept of this.all()) this.#pin(kept);
  }

  /** Reduces the sample to the fraction `share` of its size. Returns false if only proofs are left. */
  shrink(share: number): boolean {
    if (this.#count === 0) return false;
    this.#fit(this.#count * share, this.#pool.bytes * share);
    return true;
  }

  all(): KeptExchange[] {
    const sampled = [...this.#strata.values()].flatMap(({ kept }) => kept);
    const proofs = new Map([...this.proofs.values()].flatMap((proof) => (proof === null ? [] : [[proof.line.id, proof] as const])));
    for (const { line } of sampled) proofs.delete(line.id);
    return [...sampled, ...proofs.values()];
  }

  #isWanted(packet: PacketPosition): boolean {
    return this.#proofPackets.has(packet.number) && this.proofs.has(packetKey(packet));
  }

  /** If several exchanges share a packet, a failed one is preferred as the proof. */
  #pin(kept: KeptExchange): void {
    for (const key of kept.packets.split(',')) {
      const proof = this.proofs.get(key);
      if (proof === null || (proof?.line.isBad === false && kept.line.isBad)) this.proofs.set(key, kept);
    }
  }

  #stratumOf({ exchange, response, reason }: DecodedExchange): Stratum {
    const entry = response === null ? NO_ENTRY : firstError(response);
    const code = response === null || entry === NO_ENTRY ? 0 : auxAt(response, entry);
    // Unknown APIs and error codes share a stratum, which bounds the number of strata. Error codes begin at -1.
    const api = apiNames.has(exchange.apiKey) ? exchange.apiKey + 1 : 0;
    const outcome = reason === null && errorNames.has(code) ? code + 2 : 0;
    const magnitude = Math.min(9, Math.floor(Math.log10(Math.max(1, latencyMillis(exchange) ?? 0))));
    const key = (api * 1000 + outcome) * 10 + magnitude;
    let stratum = this.#strata.get(key);
    if (stratum === undefined) {
      stratum = { priority: exchange.apiKey === DESCRIBE_CONFIGS ? DESCRIBE_CONFIGS_PRIORITY : 1, seen: 0, share: 1, kept: [] };
      this.#strata.set(key, stratum);
    }
    return stratum;
  }

  #keep(decoded: DecodedExchange, line: ExchangeLine, rank: number): KeptExchange {
    const { request, response } = decoded.exchange;
    const first = this.#pool.add(visibleFrame(decoded, 'request', request));
    return {
      line,
      frames: response === null ? [first] : [first, this.#pool.add(visibleFrame(decoded, 'response', response))],
      packets: packetsOf(decoded.exchange).map(packetKey).join(),
      rank,
    };
  }

  #fit(maxCount: number, maxBytes: number): void {
    while (this.#count > maxCount) this.#thinLargest(({ kept, priority }) => kept.length / priority);
    while (this.#count > 0 && this.#pool.bytes > maxBytes) this.#thinLargest(bytesOf);
  }

  #thinLargest(sizeOf: (stratum: Stratum) => number): void {
    const sizes = Array.from(this.#strata.values(), (stratum) => ({ stratum, size: sizeOf(stratum) }));
    const { stratum } = sizes.reduce((one, other) => (other.size > one.size ? other : one));
    stratum.share = stratum.kept.length > 1 ? stratum.share / 2 : 0;
    for (const { frames, rank } of stratum.kept) {
      if (rank < stratum.share) continue;
      this.#count--;
      for (const frame of frames) this.#pool.release(frame);
    }
    stratum.kept = stratum.kept.filter(({ rank }) => rank < stratum.share);
  }
}

function bytesOf({ kept }: Stratum): number {
  return kept.flatMap(({ frames }) => frames).reduce((sum, { text, refCount }) => sum + text.length / refCount, 0);
}

function packetsOf({ request, response }: Exchange): PacketPosition[] {
  return [request.first, request.last, response?.first ?? null, response?.last ?? null].filter((packet) => packet !== null);
}
