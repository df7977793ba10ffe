import { internetSum } from './checksum.ts';

type SumFunction = (start: number, end: number) => number;

/** The part of the WebAssembly API that is used. TypeScript declares it only with the browser types. */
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
 * A buffer that computes the Internet checksum of any of its ranges in place. Captures are read into WebAssembly memory, where a short SIMD
 * loop (`internet-sum.wat`) verifies TCP checksums about ten times as fast as JavaScript. Without such memory, {@link internetSum} does
 * the work in JavaScript.
 */
export class ChecksumBuffer {
  readonly bytes: Uint8Array;
  /** A view of the same bytes. It reads multi-byte numbers with half as many instructions. */
  readonly view: DataView;
  readonly #sum: SumFunction | null;

  /** Wraps `bytes`. Without a `sum` function, checksums are computed in JavaScript. */
  constructor(bytes: Uint8Array, sum: SumFunction | null = null) {
    this.bytes = bytes;
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#sum = sum;
  }

  static allocate(length: number): ChecksumBuffer {
    const memory = allocateWasmMemory(length);
    return memory === null
      ? new ChecksumBuffer(new Uint8Array(length))
      : new ChecksumBuffer(new Uint8Array(memory.buffer, 0, length), memory.sum);
  }

  /** The Internet checksum of `bytes[start, end)`, as {@link internetSum} computes it. */
  sum(start: number, end: number): number {
    return this.#sum === null ? internetSum(this.bytes, start, end) : this.#sum(start, end);
  }
}

let compiledSum: object | null = null;

/**
 * Null if Node runs without WebAssembly (--jitless), the processor lacks the SIMD instructions, or Node may not reserve the 10 GB of
 * address space that V8 wants around each such memory (ulimit -v). Little of that space is ever used.
 */
function allocateWasmMemory(length: number): { readonly buffer: ArrayBuffer; readonly sum: SumFunction } | null {
  const { WebAssembly } = globalThis as unknown as { readonly WebAssembly?: WebAssemblyApi };
  if (WebAssembly === undefined) return null;
  try {
    const memory = new WebAssembly.Memory({ initial: Math.ceil(length / PAGE_BYTES) });
    compiledSum ??= new WebAssembly.Module(Buffer.from(INTERNET_SUM, 'base64'));
    return { buffer: memory.buffer, sum: new WebAssembly.Instance(compiledSum, { own: { memory } }).exports.sum };
  } catch (error) {
    if (error instanceof RangeError || (error as Error).name === 'CompileError') return null;
    throw error;
  }
}
