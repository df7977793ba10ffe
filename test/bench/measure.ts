import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/** A program and its arguments. What it prints is thrown away. */
export type Command = readonly [program: string, ...words: string[]];

/** What runs of a command took, in the middle: the medians. */
export interface Cost {
  readonly wallSeconds: number;
  /** In user and system mode. */
  readonly cpuSeconds: number;
  /** The largest of all runs. */
  readonly peakMegabytes: number;
}

/** To read a machine's own certificates takes Node longer than a small capture does, whatever it is to run. */
const environment = { ...process.env, NODE_EXTRA_CA_CERTS: undefined, LC_NUMERIC: 'C', TIMEFORMAT: '%3R %3U %3S' };

/** Runs commands in turn, A B A B…, so that a machine whose speed drifts does so for all. */
export async function measure<Name extends string>(commands: Readonly<Record<Name, Command>>, runs: number): Promise<Record<Name, Cost>> {
  const names = Object.keys(commands) as Name[];
  const costs = new Map<Name, Cost[]>(names.map((name) => [name, []]));
  for (let round = 0; round < runs; round++) {
    for (const name of names) costs.get(name)?.push(await runOnce(commands[name]));
  }
  return Object.fromEntries(names.map((name) => [name, middle(costs.get(name) ?? [])])) as Record<Name, Cost>;
}

/** The middle one, or the mean of the two middle ones. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const half = sorted.length >> 1;
  return ((sorted[half] ?? Number.NaN) + (sorted[sorted.length - 1 - half] ?? Number.NaN)) / 2;
}

function middle(costs: readonly Cost[]): Cost {
  return {
    wallSeconds: median(costs.map((cost) => cost.wallSeconds)),
    cpuSeconds: median(costs.map((cost) => cost.cpuSeconds)),
    peakMegabytes: Math.max(...costs.map((cost) => cost.peakMegabytes)),
  };
}

/** GNU time reports the peak memory. The times are bash's, which has milliseconds: tcpdump needs only a few for a short capture. */
async function runOnce(command: Command): Promise<Cost> {
  const timed = ['-f', '%M', 'bash', '-c', 'time "$@" &>/dev/null </dev/null', 'bash', ...command];
  const { stderr } = await promisify(execFile)('/usr/bin/time', timed, { env: environment });
  const [wallSeconds = 0, user = 0, system = 0, peak = 0] = stderr.trim().split(/\s/).slice(-4).map(Number);
  return { wallSeconds, cpuSeconds: user + system, peakMegabytes: peak / 1000 };
}
