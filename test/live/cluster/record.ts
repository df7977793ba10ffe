import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { execute } from '../../helpers/tool-cache.ts';
import { Cluster } from './cluster.ts';
import { Recording } from './recording.ts';
import { situations } from './situations.ts';

const [folder, ...names] = process.argv.slice(2);
if (folder === undefined || names.some((name) => !(name in situations)))
  throw new Error(`usage: record.js FOLDER [${Object.keys(situations).join(' | ')}]..`);
mkdirSync(folder, { recursive: true });

const cluster = new Cluster();
const goClients = join(cluster.folder, 'clients');
execute('go', ['build', '-buildvcs=false', '-o', goClients], { cwd: 'test/live/cluster/go' });
await cluster.start();
for (const [name, play] of Object.entries(situations)) {
  if (names.length > 0 && !names.includes(name)) continue;
  console.log(name);
  const recording = new Recording(cluster, goClients);
  await recording.admin('setup', 'await-isr');
  await recording.admin('setup', 'elect-leaders');
  await play(recording);
  await recording.save(join(folder, name));
}
process.exit();
