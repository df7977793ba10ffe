import { type BuildOptions, build } from 'rolldown';

// Makes what is installed of what was compiled: the command and the library in a few files, in dist/bundle. To load each of some hundred and forty
// modules takes half of the time of a small capture, and a tenth of that of a gigabyte: `npm run bench -- --only start-up mix-1500`.

// Packages stay packages.
const shared: BuildOptions = { platform: 'node', external: /^[^./]/, logLevel: 'warn' };

await build({
  ...shared,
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
    cleanDir: true,
    codeSplitting: {
      groups: [
        // What `--version` needs, too; and with all that it imports what every dissection does, which a file for each use of it would cut in thirty.
        { name: 'start', test: /cli.(exit-code|pager|plain-words|redirection|stderr|version|write-all)\.ts$/, priority: 1 },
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
