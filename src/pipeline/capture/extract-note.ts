/**
 * The annotation of a packet in an extract (a capture that holds only selected exchanges): which payload bytes belong to the extract, and
 * how many bytes of the connection were left out before them. With it, the extracted frames are read without a gap, and each keeps its
 * original stream offset.
 */
export interface ExtractNote {
  /** Empty for {@link OMISSION_COMMENT} and {@link NOTHING_LEFT_OUT}. */
  readonly parts: readonly ExtractedPart[];
  /** Bytes of the opposite direction that were left out before the byte that this packet acknowledges. */
  readonly acknowledgedLeftOut: number;
}

/** Payload bytes `[start, end)` of a packet. `leftOut` counts the earlier bytes of the same direction that were left out. */
export interface ExtractedPart {
  readonly start: number;
  readonly end: number;
  readonly leftOut: number;
}

/** The note of a packet without a comment: nothing was left out of the packet, or of its connection before it. */
export const NOTHING_LEFT_OUT: ExtractNote = { parts: [], acknowledgedLeftOut: 0 };

/** A pcapng section is an extract if a comment of its header begins with this text. */
export const EXTRACT_MARK = 'Extract by kafka-dissect';

/**
 * The comment on a synthesized packet after omitted requests. Its whole payload belongs to the extract, and its sequence numbers show no
 * gap.
 */
export const OMISSION_COMMENT = 'kafka-dissect left out what the client sent before this';

const LEFT_OUT = 'Left out by kafka-dissect: ';
const PART = /(\d+) before payload bytes (\d+) to (\d+)/g;
const ACKNOWLEDGED = /(\d+) before the acknowledged byte/;

/** Formats the note as a pcapng packet comment. */
export function extractComment({ parts, acknowledgedLeftOut }: ExtractNote): string {
  const texts = parts.map(({ start, end, leftOut }) => `${leftOut} before payload bytes ${start} to ${end}`);
  return `${LEFT_OUT}${texts.join(', ')}, ${acknowledgedLeftOut} before the acknowledged byte`;
}

/** Parses the result of {@link extractComment}, or {@link OMISSION_COMMENT}. Returns null for any other comment. */
export function parseExtractComment(comment: string): ExtractNote | null {
  if (comment === OMISSION_COMMENT) return { parts: [], acknowledgedLeftOut: 0 };
  if (!comment.startsWith(LEFT_OUT)) return null;
  const parts = [...comment.matchAll(PART)].map(([, leftOut, start, end]) => ({
    start: Number(start),
    end: Number(end),
    leftOut: Number(leftOut),
  }));
  return { parts, acknowledgedLeftOut: Number(ACKNOWLEDGED.exec(comment)?.[1] ?? 0) };
}
