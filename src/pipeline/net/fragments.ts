import type { DiagnosticSink } from '../../diagnostics.ts';
import { MAX_FRAGMENT_BYTES, MAX_FRAGMENT_SECONDS, MAX_FRAGMENTED_DATAGRAMS } from '../../limits.ts';
import { packetDiagnosticFields } from '../capture/packet.ts';
import { Datagram } from './datagram.ts';
import { Layer, layerOfIpProtocol, layerOfNextHeader } from './layer.ts';
import type { ParsedSegment } from './parsed-segment.ts';
import { layerOfUdp, TUNNEL_SIGNATURE_BYTES } from './tunnels.ts';

/** The largest datagram that fragments can make: offset and length are 16 bits (RFC 791, RFC 8200). */
const maxDatagramBytes = 65_535;
const udpProtocol = 17;

/**
 * Reassembles IPv4 and IPv6 datagrams from fragments in any order. If IPv4 fragments overlap, the first copy wins. An IPv6 datagram with
 * overlapping fragments is dropped, as its receiver does (RFC 5722).
 *
 * Complete datagrams are remembered, so that a duplicate fragment doesn't start a new datagram. Memory is bounded by
 * MAX_FRAGMENTED_DATAGRAMS, MAX_FRAGMENT_BYTES and MAX_FRAGMENT_SECONDS. Incomplete datagrams are reported when they are evicted.
 */
export class Fragments {
  readonly #diagnostics: DiagnosticSink;
  /** Keyed by addresses, protocol and identification; oldest first. */
  readonly #datagrams = new Map<string, Datagram>();
  #heldBytes = 0;

  constructor(diagnostics: DiagnosticSink) {
    this.#diagnostics = diagnostics;
  }

  /**
   * Copies the fragment that remains in `segment`. If that completes the datagram, the datagram replaces the content of `segment` (borrowed
   * until the next call), and the layer of its payload is returned.
   */
  add(segment: ParsedSegment): Layer {
    const offset = segment.fragmentOffset;
    const end = offset + segment.payloadLength;
    if (segment.payloadLength === 0) return segment.malformed('IP fragment without content');
    if (segment.moreFragments && segment.payloadLength % 8 !== 0) {
      return segment.malformed(`IP fragment of ${segment.payloadLength} bytes, no multiple of 8, that isn't the last`);
    }
    if (end > maxDatagramBytes) return segment.malformed(`IP fragment that ends at byte ${end} of its datagram`);
    this.#expire(segment);
    const datagram = this.#datagramOf(segment, end);
    if (datagram.complete || datagram.ignored) return Layer.ignored;
    if (segment.ipVersion === 6 && datagram.overlaps(segment)) {
      this.#report(datagram, 'fragments that overlap, so that its receiver dropped it (RFC 5722)');
      this.#ignore(datagram);
      return Layer.ignored;
    }
    const heldBefore = datagram.heldBytes;
    datagram.add(segment);
    this.#heldBytes += datagram.heldBytes - heldBefore;
    this.#makeRoom(datagram);
    if (offset === 0 && carriesNoTcp(segment)) this.#ignore(datagram);
    if (!datagram.complete || datagram.ignored) return Layer.ignored;
    segment.replace(datagram.bytes, datagram.capturedEnd, datagram.length, datagram.packets);
    return segment.ipVersion === 6 ? layerOfNextHeader(datagram.protocol) : layerOfIpProtocol(datagram.protocol);
  }

  /** Reports the datagrams that are still incomplete. */
  end(): void {
    for (const [key, datagram] of this.#datagrams) this.#drop(key, datagram);
  }

  /**
   * Finds or creates the fragment's datagram. A stored datagram that contradicts the fragment had the same identification by chance, and is
   * dropped.
   */
  #datagramOf(segment: ParsedSegment, end: number): Datagram {
    const key = keyOf(segment);
    const known = this.#datagrams.get(key);
    if (known !== undefined) {
      if (known.agreesWith(segment, end)) return known;
      this.#drop(key, known);
    }
    const datagram = new Datagram(segment);
    this.#datagrams.set(key, datagram);
    return datagram;
  }

  #expire(segment: ParsedSegment): void {
    for (const [key, datagram] of this.#datagrams) {
      if (!(Math.abs(segment.packet.seconds - datagram.position.seconds) > MAX_FRAGMENT_SECONDS)) return;
      this.#drop(key, datagram);
    }
  }

  #makeRoom(newest: Datagram): void {
    for (const [key, datagram] of this.#datagrams) {
      if (this.#datagrams.size <= MAX_FRAGMENTED_DATAGRAMS && this.#heldBytes <= MAX_FRAGMENT_BYTES) return;
      if (datagram !== newest) this.#drop(key, datagram);
    }
  }

  #ignore(datagram: Datagram): void {
    this.#heldBytes -= datagram.heldBytes;
    datagram.ignore();
  }

  #drop(key: string, datagram: Datagram): void {
    this.#datagrams.delete(key);
    this.#heldBytes -= datagram.heldBytes;
    if (datagram.complete || datagram.ignored) return;
    const missing = datagram.length < 0 ? 'its end never came' : `${datagram.length - datagram.receivedBytes} bytes never came`;
    this.#report(datagram, `fragments, ${missing}`);
  }

  #report(datagram: Datagram, what: string): void {
    this.#diagnostics.report({
      code: 'fragments-incomplete',
      message: `${datagram.name}: ${datagram.receivedBytes} bytes in ${what}`,
      ...packetDiagnosticFields(datagram.position),
      fileOffset: datagram.fileOffset,
      bytes: datagram.receivedBytes,
    });
  }
}

/** Whether the first fragment shows UDP that is not a tunnel. A fragment that is too short to tell may still be one. */
function carriesNoTcp(segment: ParsedSegment): boolean {
  return (
    segment.fragmentProtocol === udpProtocol && segment.payloadLength >= TUNNEL_SIGNATURE_BYTES && layerOfUdp(segment) === Layer.ignored
  );
}

/** RFC 791 tells IPv4 datagrams apart by protocol too; in IPv6 only the first fragment's next header counts (RFC 8200, section 4.5). */
function keyOf(segment: ParsedSegment): string {
  const protocol = segment.ipVersion === 4 ? segment.fragmentProtocol : 6;
  const source = `${segment.source0},${segment.source1},${segment.source2},${segment.source3}`;
  const destination = `${segment.destination0},${segment.destination1},${segment.destination2},${segment.destination3}`;
  return `${segment.ipVersion},${source},${destination},${protocol},${segment.fragmentId}`;
}
