import { MemoryLimit } from '../../configs/recent/memory-limit.ts';
import { MAX_REPEAT_BYTES } from '../../limits.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import type { ByteBuffer } from '../byte-buffer.ts';
import { configCount, hasManyConfigs } from '../tree/folded-configs.ts';
import { type TreeOptions, TreePrinter } from '../tree/tree.ts';
import { headingLines } from './heading.ts';
import { ListedInherited } from './many-topics.ts';
import { Paragraphs } from './paragraphs.ts';
import { RepeatRun } from './repeat-run.ts';
import { type Comparison, PrintedExchanges } from './repeats.ts';
import { resultLines } from './result-lines.ts';
import { type Change, changeOf, sameChangeLines } from './same-change.ts';
import { SeenChanges } from './seen-changes.ts';
import { INDENT, textLines } from './view.ts';

/** More than a few brokers or fifty topics have. The tree of such a response would bury the exchanges after it. */
const MAX_TREE_CONFIGS = 2000;
const FOLDED_CONFIGS_NOTE = 'Each config is one line of the tree below; -f tree shows all its fields.';
const READER_NOTE = 'This request did not make the change. To see who did, run kafka-dissect timeline.';
const OTHER_CLUSTER_NOTE = 'Earlier in the capture, this address led to another cluster.';
const LIVE_REPEATS_NOTE = 'Further repeats are counted until something changes.';
const LIMIT_NOTE =
  'The memory limit for comparing responses is reached. From here on, some changes may not be marked; timeline finds them.';
const INCOMPLETE_NOTE = 'A memory limit was reached, so there may be more changes than are marked.';

export interface TerminalOptions extends TreeOptions {
  /** The first repeat of a run is printed at once, since the run may not end for hours. */
  readonly isLive: boolean;
  /** `-f configs`: all configs with their synonyms, and no trees. */
  readonly listsAll: boolean;
}

/**
 * The output on a terminal: for each exchange a heading, its result, and the trees of its request and response. Trees are omitted if they
 * would add little, and a run of repeats is one line. The changes are listed again at the end. With `hex`, every exchange is printed in full.
 */
export class TerminalPrinter {
  readonly #paragraphs: Paragraphs;
  readonly #view: TerminalOptions;
  readonly #limit = new MemoryLimit(MAX_REPEAT_BYTES);
  readonly #repeats: PrintedExchanges;
  readonly #changes = new SeenChanges(this.#limit);
  readonly #inherited = new ListedInherited(this.#limit);
  /** Field descriptions are printed only in the first trees of each API version. */
  readonly #trees: { readonly first: TreePrinter; readonly later: TreePrinter };
  readonly #describedApis = new Set<string>();
  #hasNotedFolding = false;
  #hasNotedLimit = false;
  #run: RepeatRun | null = null;
  /** The change in the last exchange that was printed with a heading. */
  #lastChange: Change | null = null;

  constructor(out: ByteBuffer, options: TerminalOptions) {
    const treeOptions = { ...options, foldsConfigs: !options.hex, truncatesAbout: false };
    this.#paragraphs = new Paragraphs(out);
    this.#view = options;
    this.#repeats = new PrintedExchanges(options.showSecrets, this.#limit);
    this.#trees = { first: new TreePrinter(out, treeOptions), later: new TreePrinter(out, { ...treeOptions, about: false }) };
  }

  /** Whether printing the exchange would show a changed config, a new error or the end of one. */
  hasNews(decoded: DecodedExchange): boolean {
    return this.#repeats.hasNews(decoded);
  }

  print(decoded: DecodedExchange): void {
    const comparison = this.#repeats.add(decoded);
    this.#changes.add(comparison.differences, decoded);
    this.#print(decoded, this.#view.hex ? { ...comparison, kind: 'new' } : comparison);
    if (!this.#limit.isReached || this.#hasNotedLimit) return;
    this.#hasNotedLimit = true;
    this.#endRun();
    this.#paragraphs.add(textLines(LIMIT_NOTE, this.#view.theme.code, this.#view, 0, 0));
  }

  #print(decoded: DecodedExchange, comparison: Comparison): void {
    if (comparison.kind === 'repeat') {
      this.#addRepeat(decoded, comparison);
      return;
    }
    const followsRun = this.#run !== null;
    this.#endRun();
    const change = comparison.kind === 'changed' ? changeOf(decoded, comparison) : null;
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
    for (const lines of this.#changes.paragraphs(this.#view)) this.#paragraphs.add(lines);
    if (this.#limit.isReached) this.#paragraphs.add(textLines(INCOMPLETE_NOTE, this.#view.theme.code, this.#view, 0, 0));
  }

  #endRun(): void {
    const run = this.#run;
    this.#run = null;
    if (run !== null && !(this.#view.isLive && run.count === 1)) this.#paragraphs.add(run.lines());
  }

  #addRepeat(decoded: DecodedExchange, { firstNumber, hasError, isNewServer }: Extract<Comparison, { kind: 'repeat' }>): void {
    const newServer = isNewServer ? decoded.exchange.connection.server : null;
    if (this.#run?.newServer !== newServer) this.#endRun();
    this.#run ??= new RepeatRun(decoded.number, firstNumber, newServer, this.#view);
    this.#run.add(decoded, hasError);
    if (this.#view.isLive && this.#run.count === 1) this.#paragraphs.add([...this.#run.lines(), ...this.#note(LIVE_REPEATS_NOTE)]);
  }

  #printExchange(decoded: DecodedExchange, comparison: Comparison): void {
    const { kind, differences } = comparison;
    const { listsAll } = this.#view;
    const heading = headingLines(decoded, this.#view);
    const listing = kind === 'changed' ? 'differences' : listsAll ? 'all' : 'overrides';
    const answer = resultLines(decoded, listing, comparison, this.#view, this.#inherited);
    const isTooLong = kind === 'new' && !listsAll && this.#hasLongTree(decoded);
    const notes = [
      kind === 'same-request' && !listsAll && `Tree omitted: the same request as #${comparison.firstNumber}.`,
      kind === 'same-keys' && !listsAll && `Tree omitted: the same config keys as #${comparison.firstNumber}.`,
      isTooLong && 'Tree omitted: it is very long. -f tree prints it.',
      decoded.cluster?.isFirstAtAddress === false && OTHER_CLUSTER_NOTE,
      differences.some((difference) => difference.kind === 'change') && READER_NOTE,
    ];
    this.#paragraphs.add([...heading, ...answer, ...notes.flatMap((note) => (note ? this.#note(note) : []))]);
    if (kind === 'new' && !listsAll && !isTooLong) this.#printTrees(decoded);
  }

  #hasLongTree({ response, leftOut }: DecodedExchange): boolean {
    if (response === null || this.#view.hex || this.#view.depth !== null) return false;
    return configCount(response, leftOut?.response) > MAX_TREE_CONFIGS;
  }

  #printTrees(decoded: DecodedExchange): void {
    const { exchange, response, leftOut } = decoded;
    if (!this.#hasNotedFolding && !this.#view.hex && response !== null && hasManyConfigs(response, leftOut?.response)) {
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
