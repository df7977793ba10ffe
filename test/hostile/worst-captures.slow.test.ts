import { spawn } from 'node:child_process';
import { delimiter, join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { ExecutionContext } from 'ava';
import { linuxTest } from '../helpers/linux.ts';
import { cliPath, ended } from '../helpers/run-cli.ts';
import { scratchFile, scratchFolder } from '../helpers/scratch.ts';
import { manyPartitions } from './many-partitions.ts';
import { worstCaptures, worstForAnswers } from './worst-captures.ts';

/** The limits of this file catch a leak. Each is about half above the highest peak, which here is about 250 MiB. */
const MAX_RESIDENT_KIB = 375 * 1024;
/** So that garbage doesn't count as need. The most that stays in use is about 98 MiB, for the profiles of clients with long ids. */
const HEAP_MIB = 144;
/** Seconds that a slow machine may take. */
const MAX_SECONDS = 100;

const usage = new URL('./report-usage.js', import.meta.url);

/** Each capture is written once, and read by this Node and by the executables listed in OTHER_NODES. */
const otherNodes = (process.env['OTHER_NODES'] ?? '').split(delimiter).filter(Boolean);
const allNodes = [process.execPath, ...otherNodes];

interface Run {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stderr: string;
  readonly residentKib: number;
}

async function run(node: string, words: readonly string[], flags = [`--max-old-space-size=${HEAP_MIB}`]): Promise<Run> {
  const child = spawn(node, [...flags, '--import', usage.href, cliPath, ...words], {
    stdio: ['ignore', 'ignore', 'pipe', 'pipe'],
    // Coverage costs time and memory that nobody else spends.
    env: { ...process.env, NODE_V8_COVERAGE: '' },
  });
  const timer = setTimeout(() => child.kill('SIGKILL'), MAX_SECONDS * 1000);
  const [{ code, signal, stderr }, said] = await Promise.all([ended(child), text(child.stdio[3] as NodeJS.ReadableStream)]);
  clearTimeout(timer);
  return { code, signal, stderr, residentKib: Number(said) };
}

async function assertBounded(t: ExecutionContext, args: readonly string[], exitCodes: readonly number[], nodes = allNodes): Promise<void> {
  t.timeout((MAX_SECONDS + 30) * 1000);
  for (const node of nodes) {
    const { code, signal, stderr, residentKib } = await run(node, args);
    const command = `${node}: ${args.join(' ')}`;
    t.is(signal, null, command);
    t.true(code !== null && exitCodes.includes(code), `${command}: ${stderr.slice(-2000)}`);
    t.true(residentKib > 0 && residentKib < MAX_RESIDENT_KIB, `${command}: ${Math.round(residentKib / 1024)} MiB`);
  }
}

for (const { name, title, write } of worstCaptures) {
  linuxTest.serial(`${title}: read within ${MAX_RESIDENT_KIB / 1024} MiB`, async (t) => {
    const path = join(scratchFolder(t), name);
    write(path);
    await assertBounded(t, ['-f', 'ndjson', path], [0, 1]);
    // This one has the largest tree, which must be written as it grows.
    if (name === 'tape') for (const more of [[], ['--hex']]) await assertBounded(t, ['-f', 'tree', ...more, path], [0]);
  });
}

// All commands get the same V8 flags, so `summary` shows how each Node copes with a capture. The others run on this Node,
// and take turns on the other Nodes, so that each command meets each of them.
for (const [index, { name, title, write }] of worstForAnswers.entries()) {
  const nodesInTurn = (turn: number) => [process.execPath, ...otherNodes.filter((_, at) => at === (index + turn) % otherNodes.length)];
  linuxTest.serial(`${title}: analysed within ${MAX_RESIDENT_KIB / 1024} MiB`, async (t) => {
    const path = join(scratchFolder(t), name);
    write(path);
    await assertBounded(t, ['summary', '-f', 'ndjson', path], [0]);
    await assertBounded(t, ['describe', '-f', 'table', path], [0], nodesInTurn(0));
    await assertBounded(t, ['timeline', '-f', 'ndjson', '--key', '*', path], [0], nodesInTurn(1));
    // There may be nothing to compare, which is a usage error.
    await assertBounded(t, ['diff', '-f', 'ndjson', path, path], [0, 2], nodesInTurn(2));
  });
}

linuxTest.serial('the traffic of 100,000 partitions in 50,000 topics fits in 525 MB', async (t) => {
  t.timeout(4 * MAX_SECONDS * 1000);
  const path = scratchFile(t, 'partitions.pcap', manyPartitions(50_000));
  for (const words of [['traffic'], ['traffic', '-f', 'csv', '--rows', 'lag']]) {
    const { code, stderr, residentKib } = await run(process.execPath, [...words, path], []);
    t.is(code, 0, stderr);
    t.true(residentKib > 0 && residentKib * 1024 < 525e6, `${words.join(' ')}: ${Math.round(residentKib / 1024)} MiB`);
  }
  // How much garbage lies beside the heap of `summary` depends on the version of Node.
  const { code, stderr } = await run(process.execPath, ['summary', path], ['--max-old-space-size=330']);
  t.is(code, 0, stderr);
});
