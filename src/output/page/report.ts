import type { Overview, PacketId } from '../../contract/overview.ts';
import type { SummaryRecord } from '../../contract/records.ts';
import type { PageSteps } from '../../contract/step-row.ts';
import type { DecodeError } from '../../protocol/decode/decoded.ts';

/** All that a page shows. Its strings have no control characters. */
export interface Report extends Overview, PageSteps {
  /** The captures' names, without their folders. */
  readonly files: readonly string[];
  /** What a command needs to read the same input; null where no command can, and on a redacted page. */
  readonly inputArguments: readonly string[] | null;
  readonly isRedacted: boolean;
  readonly isFiltered: boolean;
  /** Why the page doesn't cover the whole input. */
  readonly caveats: readonly string[];
  readonly record: SummaryRecord;
  /** In order of time. */
  readonly exchanges: readonly ListedExchange[];
  /** With those that there was no room for. */
  readonly exchangeCount: number;
  /** Ids of the exchanges that prove findings and marks, by {@link packetKey}. */
  readonly proofs: Readonly<Record<string, string>>;
  readonly frames: readonly StoredFrame[];
}

/** A report, and the bytes of its frames one behind the other. */
export interface PageData {
  readonly report: Report;
  readonly bytes: Uint8Array;
}

export interface ExchangeLine {
  readonly id: string;
  readonly api: string;
  readonly version: number;
  readonly time: string | null;
  readonly latencyMs: number | null;
  readonly client: string;
  readonly clientId: string | null;
  readonly server: string;
  readonly correlationId: number;
  /** The request and its result, in a few words. */
  readonly subject: string;
  readonly result: string;
  readonly isBad: boolean;
  /** The first packet of the request, and the last of the response. */
  readonly first: FilePacket;
  readonly last: FilePacket | null;
}

export type FilePacket = readonly [file: number, packet: number];

/** With indexes into the report's frames. */
export interface ListedExchange extends ExchangeLine {
  readonly request: number;
  readonly response: number | null;
}

/** What it takes to decode a frame of which only the visible bytes were kept. */
export interface FrameFacts {
  readonly apiKey: number;
  readonly version: number;
  /** What the size prefix says. */
  readonly size: number;
  /** Visible and hidden bytes together. */
  readonly length: number;
  /** In ascending order. */
  readonly hidden: readonly ByteRange[];
  /** Where decoding stopped. Without the hidden bytes it might stop elsewhere. */
  readonly error: DecodeError | null;
  /** Why the frame is shorter than its size. */
  readonly missing: string | null;
}

export type ByteRange = readonly [start: number, end: number];

export interface StoredFrame extends FrameFacts {
  /** Where its visible bytes are in {@link PageData.bytes}. */
  readonly stored: ByteRange;
}

export function packetKey({ capture, number }: PacketId): string {
  return `${capture} ${number}`;
}

/** Writes a report into the empty page. `pack` makes base64 of gzip, in which no character could end an element. */
export type FillPage = (empty: string, data: PageData, pack: (content: Uint8Array | string) => string) => string;
