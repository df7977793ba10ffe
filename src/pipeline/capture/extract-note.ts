/**
 * What an extract says of a packet: which of its payload belongs to the extract, and how many bytes of the connection were left out before. By it
 * the frames that were extracted follow each other without a gap, and each keeps its place in the connection.
 */
export interface ExtractNote {
  /** None for {@link OMISSION_COMMENT} and {@link NOTHING_LEFT_OUT}. */
  readonly parts: readonly ExtractedPart[];
  /** Bytes of the other direction that were left out before the acknowledged one. */
  readonly acknowledgedLeftOut: number;
}

/** Payload bytes `[start, end)` of a packet, and the bytes of their direction that were left out before them. */
export interface ExtractedPart {
  readonly start: number;
  readonly end: number;
  readonly leftOut: number;
}

/** Of a packet without a comment: nothing was left out of it, or of its connection before it. */
export const NOTHING_LEFT_OUT: ExtractNote = { parts: [], acknowledgedLeftOut: 0 };

/** A section header's comment that begins so tells an extract from a capture. */
export const EXTRACT_MARK = 'Extract by kafka-dissect';

/** On a packet that was made anew: it belongs to the extract whole, and its numbers show no gap. */
export const OMISSION_COMMENT = 'kafka-dissect left out what the client sent before this';

const LEFT_OUT = 'Left out by kafka-dissect: ';
const PART = /(\d+) before payload bytes (\d+) to (\d+)/g;
const ACKNOWLEDGED = /(\d+) before the acknowledged byte/;

/** The note as a packet's comment. */
export function extractComment({ parts, acknowledgedLeftOut }: ExtractNote): string {
  const texts = parts.map(({ start, end, leftOut }) => `${leftOut} before payload bytes ${start} to ${end}`);
  return `${LEFT_OUT}${texts.join(', ')}, ${acknowledgedLeftOut} before the acknowledged byte`;
}

/** Reads {@link extractComment}; null where a comment says something else. */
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
