// Starts the bundled command, with a cache of its compiled code if there is a private folder for one.

import { createRequire } from 'node:module';
import { privateCacheFolder } from './cache-folder.ts';
import { CachedLoader } from './cached-loader.ts';
import { CodeCache } from './code-cache.ts';

const MAIN = './main.cjs';
/** After a longer run, V8 may have discarded the start-up code (`--flush-bytecode`), which is what the cache is for. */
const LONGEST_SAVED_RUN_SECONDS = 5;

const require = createRequire(import.meta.url);
const cacheFolder = privateCacheFolder();

if (cacheFolder === null) require(MAIN);
else runWithCache(new CodeCache(cacheFolder, import.meta.dirname));

function runWithCache(cache: CodeCache): void {
  const loader = new CachedLoader(import.meta.dirname, cache, require);
  process.on('exit', () => {
    if (process.uptime() <= LONGEST_SAVED_RUN_SECONDS) loader.saveIfIncomplete();
  });
  loader.require(MAIN);
}
