import { setTimeout as sleep } from 'node:timers/promises';
import test from 'ava';
import { captureOf, describeConfigs } from '../helpers/lab.ts';
import { ended, spawnCli, startCli } from '../helpers/run-cli.ts';

// Node's `spawn` connects standard input with a socket.

const input = captureOf({ script: [describeConfigs(0, 'topic:orders', [{ key: 'retention.ms', value: '1' }])] });

test('a capture is read from a socket without -, also if it comes late', async (t) => {
  const child = startCli(['--rows', 'config']);
  await sleep(500);
  child.stdin?.end(input);
  t.like(JSON.parse((await ended(child)).stdout), { resourceName: 'orders', key: 'retention.ms', value: '1' });
});

test('a name is a subject if a socket has the capture', async (t) => {
  const { code, stdout } = await spawnCli(['describe', 'orders'], { input });
  t.is(code, 0);
  t.regex(stdout, /retention\.ms/);
});

test('a socket that ends without a byte, or stays silent, is no capture', async (t) => {
  for (const { code, stderr } of await Promise.all([spawnCli([]), ended(startCli([]))])) {
    t.is(code, 2);
    t.regex(stderr, /no capture given/);
  }
});
