import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { ExecutionContext } from 'ava';
import { build } from 'rolldown';
import { linuxTest } from '../helpers/linux.ts';
import { scratchFolder } from '../helpers/scratch.ts';

const INCIDENT = resolve('captures/incident-orders-retention.pcap.gz');

/** Programs that README.md and docs/library.md show: the blocks of JavaScript, which are TypeScript as they are. */
const programs = ['README.md', 'docs/library.md'].flatMap((page) =>
  [...readFileSync(page, 'utf8').matchAll(/```js\n([\s\S]*?)```/g)].map(([, code = ''], index) => ({ name: `${page} ${index + 1}`, code })),
);

const uploadServer = programs.find(({ code }) => code.includes('createServer'));

/** A folder in which the package is installed. */
function userProject(t: ExecutionContext): string {
  const folder = scratchFolder(t);
  mkdirSync(join(folder, 'node_modules', '@types'), { recursive: true });
  symlinkSync(resolve('.'), join(folder, 'node_modules', 'kafka-dissect'));
  symlinkSync(resolve('node_modules/@types/node'), join(folder, 'node_modules', '@types', 'node'));
  return folder;
}

linuxTest('the programs of the manual compile in strict mode, and print something', (t) => {
  t.true(programs.length >= 2);
  const folder = userProject(t);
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
    if (name === uploadServer?.name) continue;
    const said = execFileSync(process.execPath, [join(folder, `${index}.mjs`), INCIDENT], { encoding: 'utf8', maxBuffer: 1 << 28 });
    t.regex(said, /retention\.ms|\d{4}-\d\d-\d\dT/, name);
  }
});

linuxTest("the manual's server answers an upload, whether or not it is a capture", async (t) => {
  const path = join(userProject(t), 'server.mjs');
  writeFileSync(path, uploadServer?.code ?? '');
  const { server } = await import(path);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => server.close().closeAllConnections());
  const post = (body: Buffer<ArrayBuffer> | string) => fetch(`http://127.0.0.1:${server.address().port}`, { method: 'POST', body });

  const refused = await post('Only some lines of text.\n'.repeat(200_000));
  t.is(refused.status, 400);
  t.regex(await refused.text(), /^CaptureError: /);

  const accepted = await post(readFileSync(INCIDENT));
  t.regex(await accepted.text(), /"code":"retention-cut"/);
});

linuxTest('the library works in a CommonJS bundle', async (t) => {
  const folder = userProject(t);
  const program = "import { summary } from 'kafka-dissect'; summary(process.argv[2]).then((rows) => console.log(JSON.stringify(rows)));";
  writeFileSync(join(folder, 'app.mjs'), program);

  const dir = scratchFolder(t);
  await build({ input: join(folder, 'app.mjs'), platform: 'node', logLevel: 'silent', output: { dir, format: 'cjs' } });
  t.regex(execFileSync(process.execPath, [join(dir, 'app.js'), INCIDENT], { encoding: 'utf8' }), /"code":"retention-cut"/);
});
