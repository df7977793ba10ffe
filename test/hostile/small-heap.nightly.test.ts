import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { type CrowdStep, crowd, exchangeSteps } from '../helpers/crowd.ts';
import { changed, offsetFetch, range } from '../helpers/group-lab.ts';
import { describeConfigs } from '../helpers/lab.ts';
import { longCapture } from '../helpers/long-capture.ts';
import { spawnCli } from '../helpers/run-cli.ts';
import { scratchFile, scratchFolder } from '../helpers/scratch.ts';
import { forTopics, wideCapture } from '../helpers/wide-cluster.ts';

/** The smallest heap that docs/limits.md allows. */
const HEAP_MIB = 128;
const CLIENTS = 11_000;
const MANY_CLIENTS = 30_000;

const describe = describeConfigs(0, 'topic:orders', [{ key: 'retention.ms', value: '1000', source: 1 }]);

function exchange(correlationId: number): CrowdStep {
  const [request, response] = exchangeSteps(describe, correlationId, (index) => `app-${index}`);
  return (link, index) => {
    request(link, index);
    response(link, index);
  };
}

/** Asserts that the command succeeds, and returns all that it printed. */
async function runInSmallHeap(t: ExecutionContext, words: readonly string[], capture: Uint8Array): Promise<string> {
  const environment = { NODE_OPTIONS: `--max-old-space-size=${HEAP_MIB}` };
  const { code, stdout, stderr } = await spawnCli([...words, scratchFile(t, 'a.pcapng', capture)], { environment });
  t.is(code, 0, stderr);
  return stdout + stderr;
}

for (const command of ['summary -f table', 'describe -f table', 'trace', 'report']) {
  test.serial(`${command} of ${CLIENTS} connected clients, each on its own host, names the limit`, async (t) => {
    const capture = Buffer.concat([...crowd(CLIENTS, [exchange(1), exchange(2)], CLIENTS)]);
    t.regex(await runInSmallHeap(t, command.split(' '), capture), /NODE_OPTIONS=--max-old-space-size/);
  });
}

// Most of these connections are evicted and then forgotten, and none is seen to close.
for (const command of ['report', 'summary']) {
  test.serial(`${command} keeps nothing of ${MANY_CLIENTS} clients beyond its budget`, async (t) => {
    const capture = Buffer.concat([...crowd(MANY_CLIENTS, [exchange(1), exchange(2)], MANY_CLIENTS)]);
    t.regex(await runInSmallHeap(t, [command], capture), /NODE_OPTIONS=--max-old-space-size/);
  });
}

for (const command of ['timeline', 'traffic']) {
  test.serial(`${command} of twice as many names the limit`, async (t) => {
    const capture = Buffer.concat([...crowd(2 * CLIENTS, [exchange(1)], 2 * CLIENTS)]);
    t.regex(await runInSmallHeap(t, [command], capture), /a limit was reached|NODE_OPTIONS=--max-old-space-size/);
  });
}

for (const [limit, command, wide] of [
  ['partitions', '--api all -f line', () => changed(offsetFetch(0, 0), { topics: [{ name: 'a', partitionIndexes: range(2_000_000) }] })],
  ['names', 'report', () => forTopics(describe, 200_000)],
] as const) {
  test.serial(`${command} names the limit on ${limit} in one frame, and reads the next exchange`, async (t) => {
    const text = await runInSmallHeap(t, command.split(' '), wideCapture(wide(), describe));
    t.regex(text, new RegExp(`more than \\d+ ${limit} in one frame with this heap size`));
    t.regex(text, /frames +2 requests, 2 responses$/m);
  });
}

test.serial('-w writes the exchanges that fit, and counts the others', async (t) => {
  const connections = 30_000;
  const capture = longCapture((long) => {
    for (const index of range(connections)) {
      const link = long.link(1, 1024 + index).open();
      exchange(1)(link, 0);
      link.close();
    }
  });
  const extract = join(scratchFolder(t), 'extract.pcapng');

  const text = await runInSmallHeap(t, ['-w', extract], capture);
  const written = Number(/of (\d+) exchanges written/.exec(text)?.[1]);
  t.true(text.includes(`too small to extract the last ${(connections - written).toLocaleString('en-US')} exchanges`), text);

  const { stderr } = await spawnCli(['--topic', 'none', '--verbose', extract]);
  t.regex(stderr, new RegExp(`frames +${written} requests, ${written} responses`));
});
