import { countText } from '../../base/text/quantities.ts';
import type { Batches } from '../../protocol/decode/records/batch-headers.ts';
import { compressionTypes } from '../../protocol/schema/enums.ts';
import { clauses } from './words.ts';

const UNCOMPRESSED = 1;

/** How the records of an exchange, or of a run of them, were batched and compressed. */
export class Batching {
  #batches = 0;
  #records = 0;
  /** Bit sets of `compressionTypes` codes: the codecs of the first exchange with records, and the codecs that appeared only later. */
  #codecs = 0;
  #laterCodecs = 0;

  /** Adds the records of one partition, which came in `batches` batches. */
  count({ records, codecs }: Batches, batches: number): void {
    this.#batches += batches;
    this.#records += records;
    this.#codecs |= codecs;
  }

  add(later: Batching): void {
    this.#batches += later.#batches;
    this.#records += later.#records;
    this.#codecs ||= later.#codecs;
    this.#laterCodecs |= later.#codecs & ~this.#codecs;
  }

  /** `lz4`, `uncompressed, later also lz4`; empty if nothing was compressed. */
  codecText(): string {
    if ((this.#codecs | this.#laterCodecs) <= UNCOMPRESSED) return '';
    return clauses(codecNames(this.#codecs), this.#laterCodecs !== 0 && `later also ${codecNames(this.#laterCodecs)}`);
  }

  /** `1 per batch`, `about 12 per batch`; empty for a single batch, and below a mean of `fewest` records. */
  sizeText(fewest: number): string {
    const mean = this.#records / this.#batches;
    if (this.#batches < 2 || mean < fewest) return '';
    return mean === 1 ? '1 per batch' : `about ${mean < 10 ? Number(mean.toFixed(1)) : countText(Math.round(mean))} per batch`;
  }
}

function codecNames(codecs: number): string {
  let names = '';
  for (let code = 0; codecs >> code !== 0; code++) {
    if (((codecs >> code) & 1) === 0) continue;
    const name = code === 0 ? 'uncompressed' : (compressionTypes.get(code)?.toLowerCase() ?? `codec ${code}`);
    names += names === '' ? name : ` and ${name}`;
  }
  return names;
}
