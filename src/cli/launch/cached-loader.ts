import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Script } from 'node:vm';
import type { CodeCache } from './code-cache.ts';

interface LoadedFile {
  readonly source: Buffer;
  readonly script: Script;
  readonly module: { exports: unknown };
}

/**
 * Loads the CommonJS files of the bundle with their cached code. Node's own cache is made before a file runs, when V8 has compiled none
 * of its functions. This one is saved afterwards, so it also has those that were called (https://nodejs.org/api/vm.html#scriptcreatecacheddata).
 */
export class CachedLoader {
  readonly #files = new Map<string, LoadedFile>();
  readonly #folder: string;
  readonly #cache: CodeCache;
  readonly #requirePackage: NodeJS.Require;
  #wasAllCached = true;

  constructor(bundleFolder: string, cache: CodeCache, requirePackage: NodeJS.Require) {
    this.#folder = bundleFolder;
    this.#cache = cache;
    this.#requirePackage = requirePackage;
  }

  readonly require = (name: string): unknown => {
    if (!name.startsWith('./')) return this.#requirePackage(name);

    const file = this.#files.get(name) ?? this.#run(name);
    return file.module.exports;
  };

  /** A run that needed an uncached file has probably called new functions in the other files too, so it saves all of them. */
  saveNewCode(): void {
    if (this.#wasAllCached) return;

    for (const [name, { source, script }] of this.#files) this.#cache.write(name, source, script.createCachedData());
  }

  #run(name: string): LoadedFile {
    const filename = join(this.#folder, name);
    const source = readFileSync(filename);
    const cachedData = this.#cache.read(name, source);
    if (cachedData === undefined) this.#wasAllCached = false;

    const script = new Script(`(function (exports, require, module, __filename, __dirname) {${source}\n})`, { filename, cachedData });

    // It is listed before it runs, because files may require each other.
    const file = { source, script, module: { exports: {} } };
    this.#files.set(name, file);
    script.runInThisContext()(file.module.exports, this.require, file.module, filename, this.#folder);
    return file;
  }
}
