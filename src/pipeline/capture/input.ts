import type { ByteSource } from '../../base/platform/byte-source.ts';
import { bytesInMemory, type CaptureInput, inputName, inputSize, isFile, openSource } from '../../base/platform/open-source.ts';
import { KeptBytes } from './compression/kept-bytes.ts';
import { memorySource } from './memory-source.ts';

/** The bytes of a capture: a file, a buffer or a pipe. All passes over a capture should use the same object. */
export interface Input {
  readonly name: string;
  /** The size; null if it is unknown. */
  readonly bytes: number | null;
  /** Whether `open` may be called more than once. */
  readonly canReopen: boolean;
  readonly open: () => Promise<ByteSource>;
  readonly decompressed: KeptBytes;
}

export async function inputOf(given: CaptureInput | Input): Promise<Input> {
  if (typeof given === 'object' && 'canReopen' in given) return given;

  const common = { name: inputName(given), bytes: inputSize(given), decompressed: new KeptBytes() };
  const bytes = bytesInMemory(given);
  if (bytes !== null) return { ...common, canReopen: true, open: async () => memorySource([bytes], bytes.length) };
  return { ...common, canReopen: await isFile(given), open: () => openSource(given) };
}
