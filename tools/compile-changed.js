// Compiles the files that are newer than their output in dist/, without checking types or bundling, which take most of a build's time.
// Plain JavaScript, because it runs before anything is compiled.
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative, sep } from 'node:path';
import { transformSync } from 'rolldown/utils';

const { include, exclude } = JSON.parse(readFileSync('tsconfig.json', 'utf8'));
const modified = (path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;

function sourcesIn(folder) {
  if (basename(folder) === 'node_modules' || exclude.includes(folder.replaceAll(sep, '/'))) return [];
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return sourcesIn(path);
    return path.endsWith('.ts') && !path.endsWith('.d.ts') ? [path] : [];
  });
}

function compile(source, target) {
  const typescript = { onlyRemoveTypeImports: true, rewriteImportExtensions: 'rewrite' };
  const { code, map, errors } = transformSync(source, readFileSync(source, 'utf8'), { typescript, sourcemap: true, tsconfig: false });
  if (errors.length > 0) {
    console.error(errors.map(({ message }) => message).join('\n'));
    process.exit(1);
  }
  mkdirSync(dirname(target), { recursive: true });
  writeFileSync(`${target}.map`, JSON.stringify({ ...map, sources: [relative(dirname(target), source)] }));
  writeFileSync(target, `${code}//# sourceMappingURL=${basename(target)}.map\n`);
}

for (const source of include.flatMap(sourcesIn)) {
  const target = join('dist', source.replace(/\.ts$/, '.js'));
  if (modified(source) >= modified(target)) compile(source, target);
}
