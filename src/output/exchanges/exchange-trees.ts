import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { firstError } from '../../protocol/decode/first-error.ts';
import { hasEncodingFault } from '../../protocol/decode/malformed.ts';
import { NO_ENTRY } from '../../protocol/decode/walk.ts';
import { DESCRIBE_CONFIGS } from '../../protocol/schema/api-keys.ts';
import { ByteBuffer } from '../byte-buffer.ts';
import { hasManyConfigs } from '../tree/folded-configs.ts';
import { type TreeOptions, TreePrinter } from '../tree/tree.ts';
import type { Comparison } from './repeats.ts';
import { allButOneResource, hasLongTree } from './short-trees.ts';
import { INDENT, textLines } from './view.ts';

const FOLDED_CONFIGS_NOTE = 'Each config is one line of the tree below; -f tree shows all its fields.';
const SHORT_TREE_NOTE = 'The tree below is shortened; -f tree prints all resources, configs and fields.';

interface Printers {
  readonly withDescriptions: TreePrinter;
  readonly withoutDescriptions: TreePrinter;
}

/**
 * The field trees of the terminal view. The list of exchanges has the values of DescribeConfigs, so that API gets only one tree for each
 * version and outcome, which is held back until the list ends. The values of other APIs are only in their trees, which are printed at once.
 */
export class ExchangeTrees {
  readonly #out: ByteBuffer;
  readonly #options: TreeOptions;
  readonly #isLive: boolean;
  readonly #held = new ByteBuffer();
  readonly #toOutput: Printers;
  readonly #toHeld: Printers;
  readonly #outcomesWithTree = new Set<string>();
  /** Field descriptions are printed only in the first trees of each API version. */
  readonly #describedVersions = new Set<string>();
  #hasNotedFolding = false;

  constructor(out: ByteBuffer, options: TreeOptions, isLive: boolean) {
    this.#out = out;
    this.#options = options;
    this.#isLive = isLive;
    this.#toOutput = printersFor(out, options);
    this.#toHeld = printersFor(this.#held, options);
    // This limits the held trees to OUTPUT_SPILL_BYTES.
    this.#held.drain = () => this.printHeld();
  }

  isWanted(decoded: DecodedExchange, { kind }: Comparison): boolean {
    if (this.#options.hex) return true;
    if (decoded.request === null && decoded.response === null) return false;
    if (decoded.exchange.apiKey !== DESCRIBE_CONFIGS) return kind === 'new';
    return !this.#outcomesWithTree.has(outcomeOf(decoded));
  }

  /** Prints the trees of an exchange, or holds them back. The caller has printed the exchange's lines. */
  add(decoded: DecodedExchange): void {
    if (decoded.exchange.apiKey !== DESCRIBE_CONFIGS || this.#options.hex) {
      this.#out.utf8('\n');
      this.#takePrinter(this.#toOutput, decoded).messages(decoded);
      return;
    }

    // If the buffer overflows within a tree, the rest of that tree must follow at once.
    const clearsBefore = this.#held.clears;
    this.#hold(decoded);
    const isPartlyPrinted = this.#held.clears > clearsBefore;
    if (this.#isLive || isPartlyPrinted) this.printHeld();
  }

  printHeld(): void {
    this.#out.all(this.#held.view());
    this.#out.spill();
    this.#held.clear();
  }

  #hold(decoded: DecodedExchange): void {
    const options = this.#options;
    const isShortened = options.depth === null && hasLongTree(decoded);
    const note = isShortened ? SHORT_TREE_NOTE : this.#takeFoldingNote(decoded);
    const heading = [
      ...textLines(`The fields of #${decoded.number}`, options.theme.heading, options, 0),
      ...(note === null ? [] : textLines(note, options.theme.about, options, INDENT)),
    ];

    this.#held.utf8(`\n${heading.join('\n')}\n\n`);
    this.#takePrinter(this.#toHeld, decoded).messages(decoded, isShortened ? allButOneResource(decoded) : null);
    this.#outcomesWithTree.add(outcomeOf(decoded));
  }

  /** The note for the first tree whose configs are folded. Null for all other trees. */
  #takeFoldingNote({ response, leftOut }: DecodedExchange): string | null {
    if (this.#hasNotedFolding || response === null || !hasManyConfigs(response, leftOut?.response)) return null;
    this.#hasNotedFolding = true;
    return FOLDED_CONFIGS_NOTE;
  }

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

/** Equal for the exchanges that share a tree. */
function outcomeOf({ exchange, status, reason, request, response }: DecodedExchange): string {
  const hasError = response !== null && firstError(response) !== NO_ENTRY;
  return [exchange.apiVersion, status, reason, hasError, hasEncodingFault(request), hasEncodingFault(response)].join();
}
