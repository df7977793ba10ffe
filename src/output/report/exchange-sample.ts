import { countWhile, sumOf } from '../../base/collections.ts';
import { bytesText } from '../../base/text/quantities.ts';
import { MAX_REPORT_EXCHANGES, MAX_REPORT_POOL_BYTES } from '../../limits.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import type { Exchange, Frame } from '../../pipeline/kafka/exchange.ts';
import type { MessageSide } from '../../protocol/schema/schemas.ts';
import { Describer } from '../../wording/exchanges/describer.ts';
import type { Show } from '../../wording/exchanges/words.ts';
import type { Claim } from '../../wording/report.ts';
import { packetKey } from '../../wording/report.ts';
import { exchangeLine } from './exchange-line.ts';
import { FramePool, type PooledFrame } from './frame-pool.ts';
import { frameSubjects } from './frame-subjects.ts';
import type { ExchangeLine } from './report.ts';
import { Strata } from './strata.ts';
import { visibleFrame, withoutHugeResponse } from './visible-frame.ts';

const IDS_PER_PACKET = 0x10000;

export interface KeptExchange {
  readonly line: ExchangeLine;
  /** The request and the response, as far as the capture has them. */
  readonly frames: readonly PooledFrame[];
  readonly hasRequest: boolean;
  /** The `packetKey`s of the packets in which the exchange's frames begin and end, joined by commas. */
  readonly packets: string;
}

/**
 * Selects the exchanges for the HTML report: all of them, as long as they fit. Beyond that, the most common kinds are thinned out evenly
 * over time, so that rare APIs, errors and slow responses remain. Proofs, the exchanges that findings and changes cite as evidence, are
 * always kept.
 */
export class ExchangeSample {
  seen = 0;
  /** The proofs by {@link packetKey}; null until the exchange is found. */
  readonly proofs = new Map<string, KeptExchange | null>();
  /** The packet numbers of the proofs, sorted. */
  #proofPackets: readonly number[] = [];
  readonly #pool = new FramePool();
  readonly #sampled = new Strata<KeptExchange>(({ frames }) => {
    for (const frame of frames) this.#pool.release(frame);
  });
  /** The exchanges that a first pass chose, each by its {@link keyOf}. */
  readonly #previewed = new Strata<number>();
  #chosen: ReadonlySet<number> | null = null;
  /** The greatest difference of packet numbers within one exchange, by API key. */
  readonly #longestSpans = new Map<number, number>();
  /** The first packets of exchanges that are never skipped: the chosen ones, and those that span two files and so have no known length. */
  readonly #neededPackets = new Set<number>();
  readonly #describer: Describer;
  readonly #redact: (exchange: DecodedExchange) => DecodedExchange;
  readonly #show: Show;

  constructor(redact = (exchange: DecodedExchange) => exchange, show: Show = (_, value) => value) {
    this.#describer = new Describer({ show });
    this.#redact = redact;
    this.#show = show;
  }

  /** For the first of two passes: only chooses exchanges, which takes much less time than to keep them and drop most of them later. */
  preview(decoded: DecodedExchange): void {
    this.seen++;
    this.#previewed.offer(decoded, keyOf);
    this.#previewed.shrinkTo(MAX_REPORT_EXCHANGES);
    const { apiKey, first } = decoded.exchange;
    const span = spanOf(decoded.exchange);
    if (span === Number.POSITIVE_INFINITY && this.#neededPackets.size < MAX_REPORT_EXCHANGES) this.#neededPackets.add(first.number);
    else if (span > (this.#longestSpans.get(apiKey) ?? 0)) this.#longestSpans.set(apiKey, span);
  }

  /** After {@link prove}: whether the sample has no use for the exchange that begins in a packet. A proof may cite its response. */
  skips(first: PacketPosition, apiKey: number): boolean {
    if (this.#previewed.size === 0 || this.#neededPackets.has(first.number)) return false;
    return !this.#hasProofNear(first, this.#longestSpans.get(apiKey) ?? 0);
  }

  /** Keeps the exchange if it is a proof or belongs to the sample. */
  exchange(decoded: DecodedExchange): void {
    if (this.#previewed.size === 0) this.seen++;
    let kept: KeptExchange | undefined;
    if (this.#isProof(decoded.exchange) && this.#pool.bytes <= MAX_REPORT_POOL_BYTES) {
      kept = this.#keep(decoded);
      this.#pin(kept);
    }
    if (this.#isChosen(decoded)) this.#sampled.offer(decoded, () => (kept ? retained(kept) : this.#keep(decoded)));
    this.#fit(MAX_REPORT_EXCHANGES, MAX_REPORT_POOL_BYTES);
  }

  /** Marks as proofs the exchanges that have a frame beginning or ending in a claim's packet. Applies to kept and to future exchanges. */
  prove(claims: readonly Pick<Claim, 'at'>[]): void {
    const packets = claims.flatMap(({ at }) => at ?? []);
    for (const packet of packets) this.proofs.set(packetKey(packet), null);
    this.#proofPackets = [...this.#proofPackets, ...packets.map(({ number }) => number)].sort((one, other) => one - other);
    for (const key of this.#previewed.items()) this.#neededPackets.add(Math.floor(key / IDS_PER_PACKET));
    for (const kept of this.all()) this.#pin(kept);
  }

  /** Reduces the sample to the fraction `share` of its size. Returns false if only proofs are left. */
  shrink(share: number): boolean {
    if (this.#sampled.size === 0) return false;
    this.#fit(this.#sampled.size * share, this.#pool.bytes * share);
    return true;
  }

  all(): KeptExchange[] {
    const sampled = this.#sampled.items();
    const proofs = new Map([...this.proofs.values()].flatMap((proof) => (proof === null ? [] : [[proof.line.id, proof] as const])));
    for (const { line } of sampled) proofs.delete(line.id);
    return [...sampled, ...proofs.values()];
  }

  #isChosen(decoded: DecodedExchange): boolean {
    if (this.#previewed.size === 0) return true;
    this.#chosen ??= new Set(this.#previewed.items());
    return this.#chosen.has(keyOf(decoded));
  }

  #isProof(exchange: Exchange): boolean {
    return packetsOf(exchange).some((packet) => this.#hasProofNear(packet, 0) && this.proofs.has(packetKey(packet)));
  }

  /** Whether some proof is within `span` packets of this one. Only packet numbers are compared, not their files. */
  #hasProofNear({ number }: PacketPosition, span: number): boolean {
    const next = this.#proofPackets[countWhile(this.#proofPackets, (each) => each < number - span)];
    return next !== undefined && next <= number + span;
  }

  /** If several exchanges share a packet, a failed one is preferred as the proof. */
  #pin(kept: KeptExchange): void {
    for (const key of kept.packets.split(',')) {
      const proof = this.proofs.get(key);
      if (proof === null || (proof?.line.isBad === false && kept.line.isBad)) this.proofs.set(key, kept);
    }
  }

  #keep(decoded: DecodedExchange): KeptExchange {
    const cut = withoutHugeResponse(decoded);
    const shown = this.#redact(cut);
    const line = exchangeLine(shown, this.#describer.describe(cut));
    const { request, response } = shown.exchange;
    const pooled = (side: MessageSide, frame: Frame) =>
      this.#pool.add(visibleFrame(shown, side, frame), frameSubjects(cut, side, this.#show));
    const frames = request === null ? [] : [pooled('request', request)];
    if (response !== null) frames.push(pooled('response', response));

    return {
      line: cut === decoded ? line : { ...line, result: bytesText(decoded.exchange.response?.size ?? 0) },
      frames,
      hasRequest: request !== null,
      packets: packetsOf(shown.exchange).map(packetKey).join(),
    };
  }

  #fit(maxCount: number, maxBytes: number): void {
    this.#sampled.shrinkTo(maxCount);
    while (this.#sampled.size > 0 && this.#pool.bytes > maxBytes)
      this.#sampled.halveHeaviest(({ frames }) => sumOf(frames, ({ text, refCount }) => text.length / refCount));
  }
}

/** Tells exchanges apart well enough: if two share a key, the sample only gets one more. */
function keyOf({ exchange: { first, correlationId } }: DecodedExchange): number {
  return first.number * IDS_PER_PACKET + (correlationId & (IDS_PER_PACKET - 1));
}

function spanOf({ first, request, response }: Exchange): number {
  return Math.max(distance(first, request?.last), distance(first, response?.first), distance(first, response?.last));
}

function distance(one: PacketPosition, other: PacketPosition | null = null): number {
  if (other === null) return 0;
  return other.capture === one.capture ? Math.abs(other.number - one.number) : Number.POSITIVE_INFINITY;
}

/** Counts a second use of the frames, so that those of a proof still count as pooled when the sample drops the exchange. */
function retained(kept: KeptExchange): KeptExchange {
  for (const frame of kept.frames) frame.refCount++;
  return kept;
}

function packetsOf({ first, request, response }: Exchange): PacketPosition[] {
  return [first, request?.last ?? null, response?.first ?? null, response?.last ?? null].filter((packet) => packet !== null);
}
