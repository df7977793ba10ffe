import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import type { ByteBuffer } from '../byte-buffer.ts';
import { headingLines } from './heading.ts';
import { Paragraphs } from './paragraphs.ts';
import { resultLines } from './result-lines.ts';
import type { View } from './view.ts';

/** `-f configs` on a terminal: a heading for each exchange, and a table of all configs for each of its resources. */
export class ConfigTablePrinter {
  readonly #paragraphs: Paragraphs;
  readonly #view: View;

  constructor(out: ByteBuffer, view: View) {
    this.#paragraphs = new Paragraphs(out);
    this.#view = view;
  }

  print(decoded: DecodedExchange): void {
    this.#paragraphs.add([...headingLines(decoded, this.#view), ...resultLines(decoded, 'all', [], this.#view)]);
  }
}
