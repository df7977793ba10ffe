/** What a section needs from the command that prints it. */
export interface SectionStyle {
  /** Formats an ISO time. */
  clock(time: string | null): string;
  /** The first sentence that `explain` has for a config. */
  explain(resourceType: number, key: string): string | null;
  /** No table gets more rows than this, so that rows which can't be shown aren't built. */
  readonly maxRows: number;
  /**
   * The terminal's width, to which lists in tables are shortened. Null in a pipe, where each row must be complete for grep. Undefined in
   * the HTML report, which uses a fixed width.
   */
  readonly width?: number | null;
  /** Findings of one kind are listed separately, and so are routine events. */
  readonly listsAllFindings?: boolean;
}

/** The reader of a report may have neither the capture nor the command, so a report's sections suggest no options. */
export function isInReport({ width }: Pick<SectionStyle, 'width'>): boolean {
  return width === undefined;
}

/** For callers that use the facts, but print no page. */
export const NO_STYLE: SectionStyle = { clock: () => '', explain: () => null, maxRows: 0 };
