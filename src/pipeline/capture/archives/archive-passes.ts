import { type ByteSource, SourceError, type SourceWarning } from '../../../base/platform/byte-source.ts';
import type { Archive, ArchivedFile } from './archive-reader.ts';

/** Idle passes kept open at their position. Files in random order need about twice the square root of their number (patience sorting). */
const MAX_IDLE_PASSES = 32;

/** One sequential read of an archive from its start. */
interface ArchivePass {
  readonly archive: Archive;
  /** The file at the current position; null after the last file, and after damage. */
  file: ArchivedFile | null;
  index: number;
  /** Receives the warnings about the open file. Null while the pass skips files. */
  warn: SourceWarning | null;
}

/**
 * Opens the files of an archive in any order, and several at once. A compressed archive can only be read forward, so each open file has its
 * own pass over the archive. When a file has been read, its pass is reused for a later file.
 */
export class ArchivePasses {
  readonly #reopen: (warn: SourceWarning) => Promise<Archive>;
  readonly #all = new Set<ArchivePass>();
  readonly #idle = new Set<ArchivePass>();
  #isClosed = false;

  constructor(reopen: (warn: SourceWarning) => Promise<Archive>) {
    this.#reopen = reopen;
  }

  /** Opens the file with that index in the archive. */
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
        // The checksum of a file in a zip archive is verified when the pass moves on to the next file.
        await advance(pass);
        return 0;
      },
      close: async () => {
        const before = state;
        state = 'closed';
        if (before === 'read') await this.#keepIdle(pass);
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

  async #begin(): Promise<ArchivePass> {
    const pass: ArchivePass = { archive: await this.#reopen((...warning) => pass.warn?.(...warning)), file: null, index: -1, warn: null };
    this.#all.add(pass);
    return pass;
  }

  async #keepIdle(pass: ArchivePass): Promise<void> {
    pass.warn = null;
    this.#idle.add(pass);
    const [oldest] = this.#idle;
    if (oldest !== undefined && this.#idle.size > MAX_IDLE_PASSES) await this.#end(oldest);
  }

  async #end(pass: ArchivePass): Promise<void> {
    this.#all.delete(pass);
    this.#idle.delete(pass);
    await pass.archive.input.close();
  }
}

/** Moves to the next file. Damage between files is ignored here: it was reported when the archive was listed. */
async function advance(pass: ArchivePass): Promise<void> {
  pass.index++;
  pass.file = null;
  try {
    pass.file = (await pass.archive.files.next()).value ?? null;
  } catch (error) {
    if (!(error instanceof SourceError)) throw error;
  }
}
