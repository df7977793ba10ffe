import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/** A program and its arguments. Its output is discarded. */
export type Command = readonly [program: string, ...words: string[]];

/** A command whose output is read, as in real use. The reader's time is not counted. */
export interface ReadCommand {
  readonly command: Command;
  readonly output: 'pipe' | 'terminal';
  /** The run fails unless its output has this text, so that a command which decodes nothing doesn't look fast. Null if it prints nothing. */
  readonly proof: string | null;
}

/** The resources that one run of a command used. */
export interface RunCost {
  readonly wallSeconds: number;
  /** User time plus system time. */
  readonly cpuSeconds: number;
  readonly peakMegabytes: number;
}

/** The median times and the highest peak of several runs. */
export interface Cost extends RunCost {
  /** The peak depends on when garbage is collected. */
  readonly lowestPeakMegabytes: number;
}

/** NODE_EXTRA_CA_CERTS is removed because Node loads those certificates at every start, which takes longer than a small capture. */
const environment = { ...process.env, NODE_EXTRA_CA_CERTS: undefined, PAGER: '', LC_NUMERIC: 'C', TIMEFORMAT: '%3R %3U %3S' };

/** Runs the commands alternately (A B A B…), so that a drift in the machine's speed affects all of them equally. */
export async function measure<Name extends string>(
  commands: Readonly<Record<Name, Command | ReadCommand>>,
  runs: number,
): Promise<Record<Name, Cost>> {
  const names = Object.keys(commands) as Name[];
  const costs = new Map<Name, RunCost[]>(names.map((name) => [name, []]));
  for (let round = 0; round < runs; round++) {
    for (const name of names) costs.get(name)?.push(await runOnce(commands[name]));
  }
  return Object.fromEntries(names.map((name) => [name, middle(costs.get(name) ?? [])])) as Record<Name, Cost>;
}

export type Measure = typeof measure;

/**
 * The CPU time of a command in this checkout, divided by that in another one. Both run at once on the same core, so that the machine's load
 * slows them equally. That shows a difference of a few percent, which separate runs can't.
 */
export async function pairedRatio(job: Command | ReadCommand, otherCheckout: string): Promise<number> {
  const onOneCore = ['taskset', '--cpu-list', '0'];
  const [ours, theirs] = await Promise.all([runOnce(job, '.', onOneCore), runOnce(job, otherCheckout, onOneCore)]);
  return ours.cpuSeconds / theirs.cpuSeconds;
}

export function commandOf(job: Command | ReadCommand): Command {
  return 'command' in job ? job.command : job;
}

/** Returns the middle value, or the mean of the two middle values. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const half = sorted.length >> 1;
  return ((sorted[half] ?? Number.NaN) + (sorted[sorted.length - 1 - half] ?? Number.NaN)) / 2;
}

function middle(costs: readonly RunCost[]): Cost {
  return {
    wallSeconds: median(costs.map((cost) => cost.wallSeconds)),
    cpuSeconds: median(costs.map((cost) => cost.cpuSeconds)),
    peakMegabytes: Math.max(...costs.map((cost) => cost.peakMegabytes)),
    lowestPeakMegabytes: Math.min(...costs.map((cost) => cost.peakMegabytes)),
  };
}

/**
 * GNU time reports the peak memory. The times come from bash's `time`, which has millisecond resolution. That is needed because tcpdump
 * reads a short capture in a few milliseconds.
 */
async function runOnce(job: Command | ReadCommand, checkout = '.', prefix: readonly string[] = []): Promise<RunCost> {
  const command = [...prefix, ...commandOf(job)];
  const timed = shellLine(['/usr/bin/time', '-f', '%M', 'bash', '-c', 'time "$@" 2>/dev/null </dev/null', 'bash', ...command]);
  const line = 'command' in job ? withReader(timed, job) : `${timed} >/dev/null`;

  const { stderr } = await promisify(execFile)('bash', ['-o', 'pipefail', '-c', line], { cwd: checkout, env: environment });
  const [wallSeconds = 0, user = 0, system = 0, peak = 0] = stderr.trim().split(/\s/).slice(-4).map(Number);
  return { wallSeconds, cpuSeconds: user + system, peakMegabytes: peak / 1000 };
}

/** util-linux's `script` provides the terminal. Descriptor 3 takes the times past it. */
function withReader(line: string, { output, proof }: ReadCommand): string {
  const onTerminal = `${shellLine(['script', '-qec', `stty cols 120 rows 50; ${line} 2>&3`, '/dev/null'])} 3>&2`;
  const reader = proof === null ? 'wc -c' : `LC_ALL=C ${shellLine(['grep', '-acF', '-e', proof])}`;
  return `${output === 'terminal' ? onTerminal : line} | ${reader}`;
}

function shellLine(words: readonly string[]): string {
  return words.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(' ');
}
