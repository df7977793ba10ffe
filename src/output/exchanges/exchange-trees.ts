import { pluralize } from '../../base/text/quantities.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import type { Decoded } from '../../protocol/decode/decoded.ts';
import { firstErrorCode } from '../../protocol/decode/first-error.ts';
import { hasEncodingFault } from '../../protocol/decode/malformed.ts';
import { DESCRIBE_CONFIGS, recordApis } from '../../protocol/schema/api-keys.ts';
import { errorNames } from '../../protocol/schema/error-codes.ts';
import { ByteBuffer } from '../byte-buffer.ts';
import { hasManyConfigs } from '../tree/folded-configs.ts';
import { type TreeOptions, TreePrinter } from '../tree/tree.ts';
import { hiddenInLongTree } from './short-trees.ts';
import { INDENT, textLines } from './view.ts';

const FOLDED_CONFIGS_NOTE = 'Each config is one line of the tree below; -f tree shows all its fields.';
const SHORT_TREE_NOTE = 'The tree below is shortened; -f tree prints all of it.';
const NO_TREES_NOTE = '-f tree prints all fields of each exchange.';
/** A record takes about ten lines of a tree. */
const MAX_RECORDS = 5;

/** An exchange in the terminal view's list of exchanges, which may also get a field tree. */
export interface TreeCandidate {
  readonly decoded: DecodedExchange;
  readonly isRepeat: boolean;
  readonly hasRecordFault: boolean;
}

export interface TreeChoice {
  /** The capture is live. Each tree is then printed at once, since the list may not end for hours. */
  readonly isLive: boolean;
  /** There are no trees, except for `--hex` and `--show-records`. */
  readonly omitsTrees: boolean;
}

interface Printers {
  readonly withDescriptions: TreePrinter;
  readonly withoutDescriptions: TreePrinter;
}

/**
 * The field trees of the terminal view. That view lists the exchanges, and then prints one tree as an example for each API, version and
 * outcome (`outcomeOf`). So the trees are held back in a buffer until the list ends.
 *
 * Only trees show the bytes of `--hex` and the contents of `--show-records`, so with these options a tree follows its exchange at once.
 */
export class ExchangeTrees {
  readonly #out: ByteBuffer;
  readonly #options: TreeOptions & TreeChoice;
  readonly #held = new ByteBuffer();
  readonly #toOutput: Printers;
  readonly #toHeld: Printers;
  readonly #outcomesWithTree = new Set<string>();
  /** Field descriptions are printed only in the first trees of each API version. */
  readonly #describedVersions = new Set<string>();
  #hasNotedFolding = false;
  #omittedCount = 0;

  constructor(out: ByteBuffer, options: TreeOptions & TreeChoice) {
    this.#out = out;
    this.#options = options;
    this.#toOutput = printersFor(out, options);
    this.#toHeld = printersFor(this.#held, { ...options, maxRecords: MAX_RECORDS });
    // The held trees are printed early when they reach OUTPUT_SPILL_BYTES, which limits their memory.
    this.#held.drain = () => this.#printHeld();
  }

  isWanted(candidate: TreeCandidate): boolean {
    const { decoded, isRepeat } = candidate;
    if (this.#options.hex) return true;
    if (decoded.request === null && decoded.response === null) return false;
    if (this.#isPrintedAtOnce(decoded)) return !isRepeat;
    return !this.#options.omitsTrees && !this.#outcomesWithTree.has(outcomeOf(candidate));
  }

  /** Prints the trees of an exchange, or holds them back. The caller has printed the exchange's lines. */
  add(candidate: TreeCandidate): void {
    const { decoded } = candidate;
    if (this.#isPrintedAtOnce(decoded)) {
      this.#out.utf8('\n');
      this.#takePrinter(this.#toOutput, decoded).messages(decoded);
      return;
    }

    // If the buffer fills up in the middle of a tree, it is printed and cleared. The rest of that tree must then follow at once.
    const clearsBefore = this.#held.clears;
    this.#hold(decoded);
    this.#outcomesWithTree.add(outcomeOf(candidate));
    const isPartlyPrinted = this.#held.clears > clearsBefore;
    if (this.#options.isLive || isPartlyPrinted) this.#printHeld();
  }

  /** Counts an exchange that gets no tree. */
  omit({ request, response }: DecodedExchange): void {
    if (request !== null || response !== null) this.#omittedCount++;
  }

  /** Prints the trees that were held back, and a note about the exchanges that got no tree. */
  finish(): void {
    this.#printHeld();
    if (this.#omittedCount === 0) return;

    const others = this.#omittedCount === 1 ? 'other exchange' : pluralize(this.#omittedCount, 'other exchange');
    const hasTrees = this.#describedVersions.size + this.#outcomesWithTree.size > 0;
    const note = hasTrees ? `-f tree also prints the fields of the ${others}.` : NO_TREES_NOTE;
    this.#out.utf8(`\n${textLines(note, this.#options.theme.about, this.#options, 0, 0).join('\n')}\n`);
  }

  #isPrintedAtOnce({ exchange }: DecodedExchange): boolean {
    const { hex, showRecords = false } = this.#options;
    return hex || (showRecords && recordApis.has(exchange.apiKey));
  }

  #printHeld(): void {
    this.#out.all(this.#held.view());
    this.#out.spill();
    this.#held.clear();
  }

  #hold(decoded: DecodedExchange): void {
    const options = this.#options;
    const hidden = options.depth === null ? hiddenInLongTree(decoded) : null;
    const note = hidden === null ? this.#takeFoldingNote(decoded) : SHORT_TREE_NOTE;
    const heading = [
      ...textLines(`The fields of #${decoded.number}`, options.theme.heading, options, 0),
      ...(note === null ? [] : textLines(note, options.theme.about, options, INDENT)),
    ];

    this.#held.utf8(`\n${heading.join('\n')}\n\n`);
    this.#takePrinter(this.#toHeld, decoded).messages(decoded, hidden);
  }

  /** Returns the note for the first tree whose configs are shortened to one line each. Null for all other trees. */
  #takeFoldingNote({ response, leftOut }: DecodedExchange): string | null {
    if (this.#hasNotedFolding || response === null || !hasManyConfigs(response, leftOut?.response)) return null;
    this.#hasNotedFolding = true;
    return FOLDED_CONFIGS_NOTE;
  }

  /** Chooses the printer with field descriptions until an exchange of this API version has been printed with its response. */
  #takePrinter(printers: Printers, { exchange, response }: DecodedExchange): TreePrinter {
    const version = `${exchange.apiKey} ${exchange.apiVersion}`;
    if (this.#describedVersions.has(version)) return printers.withoutDescriptions;
    if (response !== null) this.#describedVersions.add(version);
    return printers.withDescriptions;
  }
}

function printersFor(out: ByteBuffer, given: TreeOptions): Printers {
  const options = { ...given, foldsConfigs: !given.hex };
  return { withDescriptions: new TreePrinter(out, options), withoutDescriptions: new TreePrinter(out, { ...options, about: false }) };
}

/** A key that is equal for exchanges with the same API, version and outcome. One tree stands for all exchanges with the same key. */
function outcomeOf({ decoded, hasRecordFault }: TreeCandidate): string {
  const { exchange, status, reason, request, response, forwarded } = decoded;
  // The list already shows each DescribeConfigs error with its message, so one tree is enough for all error codes.
  const error = exchange.apiKey === DESCRIBE_CONFIGS ? firstErrorName(response) !== null : firstErrorName(response);
  const faults = [hasEncodingFault(request), hasEncodingFault(response), hasRecordFault];
  const inner = forwarded?.request ? [forwarded.apiKey, forwarded.apiVersion, firstErrorName(forwarded.response)] : [];
  return [exchange.apiKey, exchange.apiVersion, status, reason, error, ...faults, ...inner].join();
}

function firstErrorName(response: Decoded | null): string | null {
  if (response === null) return null;
  const code = firstErrorCode(response);
  return code === null ? null : (errorNames.get(code) ?? 'unknown');
}
