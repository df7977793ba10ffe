import { internetSum } from './checksum.ts';

type SumFunction = (start: number, end: number) => number;

/** As much of WebAssembly as is used: its types come with those of browsers. */
interface WebAssemblyApi {
  readonly Memory: new (size: { readonly initial: number }) => { readonly buffer: ArrayBuffer };
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object, imports: object) => { readonly exports: { readonly sum: SumFunction } };
}

const PAGE_BYTES = 1 << 16;

/** `internet-sum.wat`, assembled. */
export const INTERNET_SUM =
  'AGFzbQEAAAABBwFgAn9/AX8CDwEDb3duBm1lbW9yeQIAAAMCAQAHBwEDc3VtAAAKvQIBugIDAX4BfwR7A0AgAEEgaiABTQRAIAD9AAAAIQQgAP0AABAhBSAGIAT9DP////8AAAAA/////wAAAAD9Tv3OASEGIAcgBEEg/c0B/c4BIQcgBiAF/Qz/////AAAAAP////8AAAAA/U79zgEhBiAHIAVBIP3NAf3OASEHIABBIGohAAwBCwsgBiAH/c4BIQYgBv0dACAG/R0BfCECA0AgAEEEaiABTQRAIAIgADUAAHwhAiAAQQRqIQAMAQsLIABBAmogAU0EQCACIAAzAAB8IQIgAEECaiEACyAAIAFJBEAgAiAAMQAAfCECCyACQv//A4MgAkIQiHwhAiACQv//A4MgAkIQiHwhAiACQv//A4MgAkIQiHwhAiACQv//A4MgAkIQiHwhAiACpyEDIANB/wFxQQh0IANBCHZyCw==';

/**
 * Memory whose ranges are summed where they stand, by WebAssembly's vectors: at 24 GB/s, where JavaScript gets to 2 (Node 20; `npm run bench -- --only
 * mix-64k small`, where every segment's checksum is verified). {@link internetSum} is its slow twin, and does it where WebAssembly can't.
 */
export class SummedBuffer {
  readonly bytes: Uint8Array;
  /** Over the same bytes: numbers of several bytes take half as many instructions by it. */
  readonly view: DataView;
  readonly #sum: SumFunction | null;

  /** Around `bytes`, which are summed by `sum`, or by JavaScript. */
  constructor(bytes: Uint8Array, sum: SumFunction | null = null) {
    this.bytes = bytes;
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#sum = sum;
  }

  static allocate(length: number): SummedBuffer {
    const memory = summedMemory(length);
    return memory === null
      ? new SummedBuffer(new Uint8Array(length))
      : new SummedBuffer(new Uint8Array(memory.buffer, 0, length), memory.sum);
  }

  /** The internet sum of `bytes[start, end)`: the same as {@link internetSum} gives. */
  sum(start: number, end: number): number {
    return this.#sum === null ? internetSum(this.bytes, start, end) : this.#sum(start, end);
  }
}

/**
 * Null where Node runs without WebAssembly (--jitless), the processor has no vectors that it could use, or Node may not reserve the 10 GB of
 * addresses that V8 wants around each such memory (ulimit -v), little of which is ever used.
 */
function summedMemory(length: number): { readonly buffer: ArrayBuffer; readonly sum: SumFunction } | null {
  const { WebAssembly } = globalThis as unknown as { readonly WebAssembly?: WebAssemblyApi };
  if (WebAssembly === undefined) return null;
  try {
    const memory = new WebAssembly.Memory({ initial: Math.ceil(length / PAGE_BYTES) });
    const module = new WebAssembly.Module(Buffer.from(INTERNET_SUM, 'base64'));
    return { buffer: memory.buffer, sum: new WebAssembly.Instance(module, { own: { memory } }).exports.sum };
  } catch (error) {
    if (error instanceof RangeError || (error as Error).name === 'CompileError') return null;
    throw error;
  }
}
