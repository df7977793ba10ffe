import { type ByteSource, SourceError, type SourceWarning } from '../../base/platform/byte-source.ts';
import type { Archive, ArchivedFile } from './archive-reader.ts';

/** Passes kept where they stopped. Files in random order need about twice the square root of their number (patience sorting). */
const MAX_IDLE_PASSES = 32;

/** One reading of an archive from its front. */
interface Pass {
  readonly archive: Archive;
  /** The file at which it stands; null behind the last one, and behind damage. */
  file: ArchivedFile | null;
  index: number;
  /** Null while it skips files. */
  warn: SourceWarning | null;
}

/**
 * Opens the files of an archive in any order, and several at once. A compressed archive can only be read forward, so each open file has a pass of its
 * own, which serves later files afterwards.
 */
export class ArchivePasses {
  readonly #reopen: (warn: SourceWarning) => Promise<Archive>;
  readonly #all = new Set<Pass>();
  readonly #idle = new Set<Pass>();
  #isClosed = false;

  constructor(reopen: (warn: SourceWarning) => Promise<Archive>) {
    this.#reopen = reopen;
  }

  /** The bytes of the file with that index. */
  async open(index: number, warn: SourceWarning): Promise<ByteSource> {
    const [nearest] = [...this.#idle].filter((pass) => pass.index <= index).sort((a, b) => b.index - a.index);
    const pass = nearest ?? (await this.#begin());
    this.#idle.delete(pass);
    if (this.#isClosed) await this.#end(pass);
    while (pass.index < index) await advance(pass);
    pass.warn = warn;
    const { file, archive } = pass;
    const inputStart = archive.input.inputBytesRead;
    let state: 'reading' | 'read' | 'closed' = 'reading';
    return {
      async read(target, start, end) {
        if (file === null) throw new SourceError('capture-unreadable', 'the archive changed while it was read');
        const bytes = await file.source.read(target, start, end);
        if (bytes > 0 || state !== 'reading') return bytes;
        state = 'read';
        // A zip archive verifies a file's checksum on leaving it.
        await advance(pass);
        return 0;
      },
      close: async () => {
        const before = state;
        state = 'closed';
        if (before === 'read') await this.#keep(pass);
        else if (before === 'reading') await this.#end(pass);
      },
      get inputBytesRead() {
        return archive.input.inputBytesRead - inputStart;
      },
      inputBytes: undefined,
    };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const pass of this.#all) await this.#end(pass);
  }

  async #begin(): Promise<Pass> {
    const pass: Pass = { archive: await this.#reopen((...warning) => pass.warn?.(...warning)), file: null, index: -1, warn: null };
    this.#all.add(pass);
    return pass;
  }

  async #keep(pass: Pass): Promise<void> {
    pass.warn = null;
    this.#idle.add(pass);
    const [oldest] = this.#idle;
    if (oldest !== undefined && this.#idle.size > MAX_IDLE_PASSES) await this.#end(oldest);
  }

  async #end(pass: Pass): Promise<void> {
    this.#all.delete(pass);
    this.#idle.delete(pass);
    await pass.archive.input.close();
  }
}

/** Damage between files was reported when the archive was listed. */
async function advance(pass: Pass): Promise<void> {
  pass.index++;
  pass.file = null;
  try {
    pass.file = (await pass.archive.files.next()).value ?? null;
  } catch (error) {
    if (!(error instanceof SourceError)) throw error;
  }
}
