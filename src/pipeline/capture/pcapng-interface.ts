import { optionsIn } from './pcapng-option.ts';

/** An interface of a pcapng section, from its Interface Description Block (draft-ietf-opsawg-pcapng, section 4.2). */
export interface PcapngInterface {
  readonly linkType: number;
  /** 0 means no limit. */
  readonly snaplen: number;
  readonly unitsPerSecond: number;
  /** Seconds to add to each time. */
  readonly offsetSeconds: number;
  readonly fcsBytes: number;
}

/** Option codes of an Interface Description Block. */
const Option = { tsresol: 9, fcslen: 13, tsoffset: 14 } as const;
const OPTIONS_OFFSET = 16;

/**
 * Parses the Interface Description Block at `[start, end)`. The range includes both length fields and has at least 20 bytes. Options that
 * overrun the block or have the wrong length are ignored.
 */
export function parseInterface(view: DataView, start: number, end: number, littleEndian: boolean): PcapngInterface {
  let unitsPerSecond = 1_000_000;
  let offsetSeconds = 0;
  let fcsBytes = 0;
  for (const { code, at, length } of optionsIn(view, start + OPTIONS_OFFSET, end - 4, littleEndian)) {
    if (code === Option.tsresol && length === 1) unitsPerSecond = resolution(view.getUint8(at));
    if (code === Option.fcslen && length === 1) fcsBytes = fcsLength(view.getUint8(at));
    if (code === Option.tsoffset && length === 8) offsetSeconds = Number(view.getBigInt64(at, littleEndian));
  }
  return {
    linkType: view.getUint16(start + 8, littleEndian),
    snaplen: view.getUint32(start + 12, littleEndian),
    unitsPerSecond,
    offsetSeconds,
    fcsBytes,
  };
}

/** Converts `if_tsresol` to units per second. It is an exponent of 2 if its highest bit is set, else of 10. */
function resolution(value: number): number {
  return (value & 0x80) === 0 ? 10 ** value : 2 ** (value & 0x7f);
}

/** Converts `if_fcslen` to bytes. The draft counts bits, but many files count bytes. No frame check sequence has 8 bytes or more. */
function fcsLength(value: number): number {
  return value < 8 ? value : value / 8;
}
