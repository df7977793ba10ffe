import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { linuxTest } from '../helpers/linux.ts';
import { scratchFolder } from '../helpers/scratch.ts';

const INCIDENT = resolve('captures/incident-orders-retention.pcap.gz');

/** Programs that README.md and docs/library.md show: the blocks of JavaScript, which are TypeScript as they are. */
const programs = ['README.md', 'docs/library.md'].flatMap((page) =>
  [...readFileSync(page, 'utf8').matchAll(/```js\n([\s\S]*?)```/g)].map(([, code = ''], index) => ({ name: `${page} ${index + 1}`, code })),
);

linuxTest('the programs of the manual compile in strict mode, and print something', (t) => {
  t.true(programs.length >= 2);
  const folder = scratchFolder(t);
  mkdirSync(join(folder, 'node_modules', '@types'), { recursive: true });
  symlinkSync(resolve('.'), join(folder, 'node_modules', 'kafka-dissect'));
  symlinkSync(resolve('node_modules/@types/node'), join(folder, 'node_modules', '@types', 'node'));
  const files = programs.map(({ code }, index) => {
    writeFileSync(join(folder, `${index}.mts`), code.replace('capture.pcap', INCIDENT));
    return `${index}.mts`;
  });
  const options = ['--strict', '--module', 'nodenext', '--target', 'es2023', '--types', 'node'];
  const compiled = spawnSync(process.execPath, [resolve('node_modules/typescript/bin/tsc'), ...options, ...files], {
    cwd: folder,
    encoding: 'utf8',
  });
  t.is(compiled.stdout, '');
  for (const [index, { name }] of programs.entries()) {
    const said = execFileSync(process.execPath, [join(folder, `${index}.mjs`), INCIDENT], { encoding: 'utf8', maxBuffer: 1 << 28 });
    t.regex(said, /retention\.ms|\d{4}-\d\d-\d\dT/, name);
  }
});
