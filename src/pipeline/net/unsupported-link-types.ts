import type { DiagnosticSink } from '../../diagnostics.ts';
import { type Packet, packetDiagnosticFields } from '../capture/packet.ts';
import { linkTypeText } from './link-type-names.ts';

/** Counts the packets of one link type in one capture, except the first. */
interface Skipped {
  readonly capture: number;
  /** `link type 147`, or the form of the link layer. */
  readonly what: string;
  packets: number;
  bytes: number;
}

/** Reports each unsupported link type at its first packet, and counts its further packets. */
export class UnsupportedLinkTypes {
  readonly #diagnostics: DiagnosticSink;
  readonly #skipped = new Map<string, Skipped>();

  constructor(diagnostics: DiagnosticSink) {
    this.#diagnostics = diagnostics;
  }

  /** `form` names the unsupported form of a link type that is otherwise supported. */
  count(packet: Packet, form?: string): void {
    const { capture, linkType } = packet;
    const what = form ?? `link type ${linkType}`;
    const bytes = packet.end - packet.start;
    const skipped = this.#skipped.get(`${capture} ${what}`);
    if (skipped !== undefined) {
      skipped.packets++;
      skipped.bytes += bytes;
      return;
    }
    this.#skipped.set(`${capture} ${what}`, { capture, what, packets: 0, bytes: 0 });
    this.#diagnostics.report({
      code: 'link-type-unsupported',
      message: `${form ?? `link type ${linkTypeText(linkType)}`} is not supported, its packets are skipped`,
      ...packetDiagnosticFields(packet),
      fileOffset: packet.fileOffset,
      bytes,
    });
  }

  /** Reports how many packets followed the first of each link type. */
  end(): void {
    for (const { capture, what, packets, bytes } of this.#skipped.values()) {
      if (packets === 0) continue;
      this.#diagnostics.report({
        code: 'link-type-unsupported',
        message: `more packets of ${what}`,
        capture,
        bytes,
        count: packets,
      });
    }
  }
}
