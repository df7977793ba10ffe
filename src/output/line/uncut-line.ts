import { askedText, type Description, phraseText } from '../../phrases/description.ts';
import { type AlignedCell, alignedLine } from '../aligned-line.ts';
import { safeText } from '../safe-text.ts';
import { columnsOf } from '../text.ts';
import { paint, type Theme } from '../theme.ts';
import { wrapText } from '../wrap.ts';

/** The indentation of continuation lines, enough to keep the column of exchange numbers clear. */
const CONTINUED = 8;

/** The parts of a `-f line` line other than its request and response. */
export interface LineCells {
  /** The cells before the request. Optional ones are dropped where the line needs their room. */
  readonly lead: readonly (AlignedCell & { readonly isOptional: boolean })[];
  readonly askedColumn: number;
  readonly answerColumn: number;
  readonly latency: string;
  readonly width: number;
}

/**
 * The line of a config exchange, in which keys and values are never truncated. To fit, it drops, in this order: sources and other details,
 * padding, the latency, and the optional cells. Anything that still doesn't fit continues below.
 */
export function uncutLine({ lead, askedColumn, answerColumn, latency, width }: LineCells, description: Description, theme: Theme): string {
  const { api, request, response, isBad } = description;
  // Requests of other APIs often fill their column, so an arrow separates them from the response.
  const arrow = api === 'DescribeConfigs' ? '' : '→ ';
  const outcome = (asked: string, answer: string): AlignedCell[] => [
    { text: safeText(askedText(description, asked)), style: theme.type, column: askedColumn },
    { text: safeText(arrow + answer), style: isBad ? theme.bad : theme.value, column: answerColumn },
  ];
  // If the response lists its configs, the request need not repeat the keys.
  const asked = response.brief === undefined ? request.text : (request.brief ?? request.text);
  const detailed = outcome(phraseText({ ...request, text: asked }), phraseText(response));
  const brief = outcome(asked, response.brief ?? response.text);
  const latencyCell = { text: latency, style: theme.name, column: width - latency.length };
  // Padded to their columns, these cells stay aligned with those of other exchanges.
  const paddedLead = lead.map((cell, at) => padded(cell, (lead[at + 1]?.column ?? askedColumn) - 1));
  const needed = lead.filter(({ isOptional }) => !isOptional);
  const firstFitting = (...choices: readonly AlignedCell[][]) =>
    choices.reduce<string | null>((line, cells) => line ?? alignedLine(cells, 1, width), null);
  const line = firstFitting(
    [...paddedLead, ...detailed, latencyCell],
    [...paddedLead, ...brief, latencyCell],
    [...lead, ...brief, latencyCell],
    [...lead, ...brief],
    [...needed, ...brief],
  );
  if (line !== null) return line;
  const withRequest = firstFitting([...paddedLead, ...brief.slice(0, 1), latencyCell]);
  const first = withRequest ?? firstFitting([...lead, latencyCell], needed);
  return [first, ...continued(brief.slice(withRequest === null ? 0 : 1), width)].join('\n');
}

function padded(cell: AlignedCell, endColumn: number): AlignedCell {
  return cell.text === '' ? cell : { ...cell, text: cell.text + ' '.repeat(Math.max(0, endColumn - cell.column - columnsOf(cell.text))) };
}

/** The cells in one line if they fit, else each in lines of its own. */
function continued(cells: readonly AlignedCell[], width: number): string[] {
  const line = alignedLine(
    cells.map((cell) => ({ ...cell, column: CONTINUED })),
    1,
    width,
  );
  if (line !== null) return [line];
  return cells.flatMap(({ text, style }) => wrapText(text, width - CONTINUED).map((part) => ' '.repeat(CONTINUED) + paint(style, part)));
}
