import { readdirSync, readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { join, resolve } from 'node:path';
import { type BuildOptions, build, type Plugin } from 'rolldown';
import { writeRecordSchemas } from './record-schemas.ts';

// Makes what is installed of what was compiled: the command and the library in a few files, in dist/bundle. To load each of some hundred and forty
// modules takes half of the time of a small capture, and a tenth of that of a gigabyte: `npm run bench -- --only start-up mix-1500`.

const PACKAGE = /^(?:node:)?[\w@][\w/.-]*$/;
const shared: BuildOptions = { platform: 'node', external: PACKAGE, logLevel: 'warn' };

/** yargs measures text only for its own help, which is not used, and string-width takes longer to load than all of yargs. */
const lateStringWidth: Plugin = {
  name: 'late-string-width',
  resolveId: (source) => (source === 'string-width' ? '\0string-width' : null),
  load: (id) =>
    id === '\0string-width'
      ? `export { stringWidth as default } from ${JSON.stringify(resolve('src/base/platform/string-width.ts'))};`
      : null,
};

/** Writes the licence of each package that is in the bundle. */
const licenses: Plugin = {
  name: 'licenses',
  generateBundle() {
    const folders = new Set([...this.getModuleIds()].flatMap((id) => /^.*node_modules[/\\](?:@[^/\\]+.)?[^/\\]+/.exec(id) ?? []));
    const texts = [...folders].map((folder) => {
      const { name, version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as { name: string; version: string };
      const file = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each)) ?? this.error(`${name} has no licence file`);
      return `${name} ${version}\n\n${readFileSync(join(folder, file), 'utf8').trim()}\n`;
    });
    this.emitFile({ type: 'asset', fileName: 'LICENSES.txt', source: [...new Set(texts)].sort().join('\n\n') });
  },
};

writeRecordSchemas();
await build({
  ...shared,
  // Every run needs yargs, which loads five times as fast from one file.
  external: (id, importer = '') => PACKAGE.test(id) && !/^yargs\b/.test(id) && (!importer.includes('node_modules') || isBuiltin(id)),
  plugins: [lateStringWidth, licenses],
  // Only yargs' config files, which aren't used, need these. `process.cwd()` throws in a folder that was deleted.
  transform: { define: { 'import.meta.resolve': 'require.resolve', 'process.cwd': '(() => __dirname)' } },
  input: 'src/cli/main.ts',
  output: {
    // CommonJS, as are packages loaded from it: Node's loader of ES modules takes longer to begin than `--version` takes besides.
    format: 'cjs',
    dynamicImportInCjs: false,
    // Where `src/cli/version.ts` ends up, package.json must be three folders above.
    dir: 'dist/bundle/cli',
    entryFileNames: '[name].cjs',
    chunkFileNames: '[name].cjs',
    sourcemap: true,
    comments: false,
    cleanDir: true,
    codeSplitting: {
      groups: [
        // What `--version` needs, too; and with all that it imports what every dissection does, which a file for each use of it would cut in thirty.
        { name: 'start', test: /cli.(execute|io.process-streams|arguments.command-line)\.ts$/, priority: 1 },
        { name: 'run', test: /cli.commands.dissect\.ts$/ },
      ],
    },
  },
});
await build({
  ...shared,
  input: 'src/index.ts',
  output: { dir: 'dist/bundle/library', chunkFileNames: '[name].js', sourcemap: true, cleanDir: true },
});
