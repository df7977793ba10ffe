import test from 'ava';
import { findingsIn } from '../analysis/rules/scene.ts';
import { simulatedConsumer, type Window, type Workload } from '../helpers/burst-lab.ts';
import { fc } from '../helpers/seeded.ts';

// Wherever a capture begins and ends, a consumer that works off its bursts has no problem, and one that is too slow or stuck is reported.

const CAPACITY = 10;
const RUNS = { numRuns: 25 };

const windowsOf = (seconds: { min: number; max: number }) =>
  fc
    .record({ from: fc.nat(300), length: fc.integer(seconds), isAtOneBroker: fc.boolean() })
    .map(({ from, length, isAtOneBroker }): Window => ({ from, to: from + length, isAtOneBroker }));

async function verdictsOn(workload: Workload, window: Window): Promise<string[]> {
  const findings = await findingsIn(simulatedConsumer(workload, window));
  return findings.map(({ code, severity, text }) => `${text.includes('too short to tell') ? 'possible problem' : severity} ${code}`);
}

/** A record a second for each partition, and `rate` in the bursts. The consumer catches up 30 s before the next one. */
function healthyBursts(seconds: number, rate: number, prefetches: boolean): Workload {
  const backlog = seconds * (2 * rate - CAPACITY);
  const period = seconds + Math.ceil(backlog / (CAPACITY - 2)) + 30;
  return { writtenAt: (second) => ((second + period - 20) % period < seconds ? rate : 1), capacity: CAPACITY, prefetches };
}

const workloads = {
  waves: fc.tuple(fc.integer({ min: 5, max: 90 }), fc.integer({ min: 6, max: 9 }), fc.boolean()),
  'bulk loads': fc.tuple(fc.integer({ min: 1, max: 3 }), fc.integer({ min: 100, max: 500 }), fc.boolean()),
};

for (const [name, bursts] of Object.entries(workloads))
  test(`${name} that the consumer works off are no problem`, async (t) => {
    const property = fc.property(bursts, windowsOf({ min: 30, max: 400 }), async (burst, window) => {
      const problems = (await verdictsOn(healthyBursts(...burst), window)).filter((verdict) => verdict.startsWith('problem'));
      if (problems.length > 0) throw new Error(problems.join());
    });
    await t.notThrowsAsync(fc.assert(property, RUNS));
  });

for (const [seconds, verdicts] of [
  [{ min: 60, max: 140 }, ['possible problem lag-growing', 'problem lag-growing']],
  [{ min: 150, max: 400 }, ['problem lag-growing']],
] as const)
  test(`${seconds.min} to ${seconds.max} s of a consumer that is too slow give: ${verdicts.join(' or ')}`, async (t) => {
    const property = fc.property(fc.integer({ min: 7, max: 15 }), windowsOf(seconds), async (rate, window) => {
      const found = await verdictsOn({ writtenAt: () => rate, capacity: CAPACITY, prefetches: true }, window);
      if (!verdicts.some((verdict) => verdict === found.join())) throw new Error(found.join());
    });
    await t.notThrowsAsync(fc.assert(property, RUNS));
  });

test('a partition that is fetched but stays stuck is a problem, also between bursts and at one broker', async (t) => {
  const property = fc.property(workloads.waves, windowsOf({ min: 150, max: 300 }), async ([seconds, rate], window) => {
    const found = await verdictsOn({ ...healthyBursts(seconds, rate, true), stuckFrom: window.from + 30 }, window);
    if (!found.includes('problem consumer-stuck')) throw new Error(found.join());
  });
  await t.notThrowsAsync(fc.assert(property, RUNS));
});
