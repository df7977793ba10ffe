import { alternativesText } from '../base/text/quantities.ts';
import type { Message } from './message.ts';

/** A page of `describe`. It is for people, and not part of the output contract. The HTML report has its own kind of `Text`. */
export interface DescribePage<Text = Message> {
  readonly title: Text;
  /** The line below the title; may be empty. */
  readonly introduction: Text;
  /** A sentence that follows the time of the capture. */
  readonly captureNote?: Text | undefined;
  /** What the capture lacks. */
  readonly caveats?: readonly Text[];
  readonly sections: readonly Section<Text>[];
  /** The options of `describe` that lead to related pages. */
  readonly related: readonly (readonly string[])[];
}

/** A table, and the facts that don't fit its columns. */
export interface Section<Text = Message> {
  readonly title: string;
  /** Shown beside the title. A section with nothing else is just that line. */
  readonly note?: Text | undefined;
  readonly columns?: readonly SectionColumn[];
  readonly rows?: readonly SectionRow<Text>[];
  /** How many further rows and facts there are. */
  readonly omittedLines?: number;
  readonly facts?: readonly Text[];
  /** The last column holds sentences, which go beside the other cells or below them. */
  readonly prose?: boolean | 'below';
  /** Set on a section that has nothing to show: what it would list, in the plural. A page names all of these in one sentence. */
  readonly absent?: string;
  /** Set on the section of errors: whether it follows a list of findings. If so, and it is absent, its sentence must not read as if nothing were wrong. */
  readonly followsFindings?: boolean;
}

export interface SectionColumn {
  readonly heading: string;
  readonly isNumber?: boolean;
  /** A less useful column: if the terminal is too narrow, it is printed only with `--full`. */
  readonly isExtra?: boolean;
}

export interface SectionRow<Text = Message> {
  readonly cells: readonly Text[];
  readonly tone?: 'bad' | 'notable' | 'muted' | undefined;
  /** The row shows something wrong, so the pages of the subjects that it names are worth reading next. */
  readonly isAbnormal?: boolean;
}

/** The heading of the `failure` rows in tables, on pages and in the report. */
export const OTHER_FAILURES = 'Other failed requests and connections';

/** The rows of each section, unless the page is printed in full. */
export const SECTION_ROWS = 20;

/** Whether a section is left out of its page, or only named in {@link absenceText}. */
export function isBlank({ absent, rows = [], facts = [], note }: Section<readonly unknown[]>): boolean {
  return absent !== undefined || (rows.length + facts.length === 0 && !note?.length);
}

/** `No unusual errors were seen. No reads or admin changes were seen.` Errors stand apart, so that "unusual" applies only to them. */
export function absenceText(absent: readonly Pick<Section, 'absent' | 'followsFindings'>[]): string {
  const nouns = absent.flatMap((section) => section.absent?.split(' or ') ?? []);
  const errors = nouns.splice(0, absent[0]?.followsFindings === undefined ? 0 : 1);
  const start = absent[0]?.followsFindings ? 'Apart from these findings, no' : 'No';

  // Single words come first, so that "admin" doesn't seem to apply to "reads".
  const others = alternativesText(nouns.toSorted((one, other) => Number(one.includes(' ')) - Number(other.includes(' '))));
  return [...errors.map((noun) => `${start} ${noun} were seen.`), ...(others ? [`No ${others} were seen.`] : [])].join(' ');
}
