/** Runs `work`, and measures its CPU time. Unlike the elapsed time, that doesn't grow while other processes have the CPU. */
export function withCpuSeconds<Result>(work: () => Result): [result: Result, cpuSeconds: number] {
  const before = process.cpuUsage();
  const result = work();
  const { user, system } = process.cpuUsage(before);
  return [result, (user + system) / 1e6];
}
