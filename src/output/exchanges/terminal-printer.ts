import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import type { ByteBuffer } from '../byte-buffer.ts';
import { hasManyConfigs } from '../tree/folded-configs.ts';
import { type TreeOptions, TreePrinter } from '../tree/tree.ts';
import { headingLines } from './heading.ts';
import { Paragraphs } from './paragraphs.ts';
import { RepeatRun } from './repeat-run.ts';
import { type Comparison, Repeats } from './repeats.ts';
import { resultLines } from './result-lines.ts';
import { type Change, changeOf, sameChangeLines } from './same-change.ts';
import { INDENT, textLines, type View } from './view.ts';

const FOLDED_CONFIGS_NOTE = 'Each config is one line of the tree below; -f tree shows all its fields.';
const READER_NOTE = 'This request only read the new value. To see who set it, use timeline.';
const LIVE_REPEATS_NOTE = 'Further repeats are counted until something changes.';

/**
 * The default output on a terminal: for each exchange a heading, its result, and the trees of its request and response. Trees are omitted
 * if they would add little, and a run of repeats is one line. With `hex`, every exchange is printed in full.
 */
export class TerminalPrinter {
  readonly #paragraphs: Paragraphs;
  readonly #view: View;
  readonly #isLive: boolean;
  readonly #repeats: Repeats | null;
  /** Field descriptions are printed only in the first trees of each API version. */
  readonly #trees: { readonly first: TreePrinter; readonly later: TreePrinter };
  readonly #describedApis = new Set<string>();
  #hasNotedFolding = false;
  #run: RepeatRun | null = null;
  /** The change in the last exchange that was printed with a heading. */
  #lastChange: Change | null = null;

  /** With `isLive`, the first repeat of a run is printed at once, since the run may not end for hours. */
  constructor(out: ByteBuffer, options: TreeOptions, isLive: boolean) {
    const treeOptions = { ...options, foldsConfigs: !options.hex, truncatesAbout: false };
    this.#paragraphs = new Paragraphs(out);
    this.#view = options;
    this.#isLive = isLive;
    this.#repeats = options.hex ? null : new Repeats(options.showSecrets);
    this.#trees = { first: new TreePrinter(out, treeOptions), later: new TreePrinter(out, { ...treeOptions, about: false }) };
  }

  print(decoded: DecodedExchange): void {
    const comparison: Comparison = this.#repeats?.add(decoded) ?? { kind: 'new', differences: [] };
    if (comparison.kind === 'repeat') {
      this.#addRepeat(decoded, comparison.firstNumber, comparison.hasError);
      return;
    }
    const followsRun = this.#run !== null;
    this.#endRun();
    const change = comparison.kind === 'changed' ? changeOf(decoded, comparison.differences) : null;
    if (change !== null && change.signature === this.#lastChange?.signature) {
      if (followsRun) this.#paragraphs.begin();
      this.#paragraphs.extend(sameChangeLines(change, this.#lastChange, this.#view));
      return;
    }
    this.#lastChange = change;
    this.#printExchange(decoded, comparison);
  }

  /** To be called after the last exchange. */
  finish(): void {
    this.#endRun();
  }

  #endRun(): void {
    const run = this.#run;
    this.#run = null;
    if (run !== null && !(this.#isLive && run.count === 1)) this.#paragraphs.add(run.lines());
  }

  #addRepeat(decoded: DecodedExchange, original: number, hasError: boolean): void {
    this.#run ??= new RepeatRun(decoded.number, original, this.#view);
    this.#run.add(decoded, hasError);
    if (this.#isLive && this.#run.count === 1) this.#paragraphs.add([...this.#run.lines(), ...this.#note(LIVE_REPEATS_NOTE)]);
  }

  #printExchange(decoded: DecodedExchange, comparison: Comparison): void {
    const { kind, differences } = comparison;
    const heading = headingLines(decoded, this.#view);
    const answer = resultLines(decoded, kind === 'changed' ? 'differences' : 'overrides', differences, this.#view);
    if (kind === 'same-request') answer.push(...this.#note(`Tree omitted: the same request as #${comparison.firstNumber}.`));
    if (kind === 'same-keys') answer.push(...this.#note(`Tree omitted: the same config keys as #${comparison.firstNumber}.`));
    if (differences.some(({ since }) => since.server === decoded.exchange.connection.server)) answer.push(...this.#note(READER_NOTE));
    this.#paragraphs.add([...heading, ...answer]);
    if (kind === 'new') this.#printTrees(decoded);
  }

  #printTrees(decoded: DecodedExchange): void {
    const { exchange, response, leftOut } = decoded;
    if (!this.#hasNotedFolding && this.#repeats !== null && response !== null && hasManyConfigs(response, leftOut?.response)) {
      this.#hasNotedFolding = true;
      this.#paragraphs.add(this.#note(FOLDED_CONFIGS_NOTE));
    }
    const api = `${exchange.apiKey} ${exchange.apiVersion}`;
    const trees = this.#describedApis.has(api) ? this.#trees.later : this.#trees.first;
    if (response !== null) this.#describedApis.add(api);
    this.#paragraphs.begin();
    trees.messages(decoded);
  }

  #note(text: string): string[] {
    return textLines(text, this.#view.theme.about, this.#view, INDENT);
  }
}
