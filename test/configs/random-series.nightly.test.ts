import test, { type ExecutionContext } from 'ava';
import { scratchFile } from '../helpers/scratch.ts';
import { type Disturbances, seedsFromEnvironment, seriesOf, withHalfAppliedReads } from './simulation/series.ts';
import { minimalReport, simulatedFaults } from './simulation/simulate.ts';

// Random series of config reads and writes against a simulated cluster. test/live/README.md says how to try other seeds.

interface Scenario extends Disturbances {
  readonly name: string;
  /** Seeds that once failed. Add each new one. */
  readonly failedSeeds: readonly number[];
}

const SEEDS = [1, 2, 3, 6];
const scenarios: readonly Scenario[] = [
  {
    name: 'a healthy cluster',
    failedSeeds: [
      5, 7, 9, 11, 21, 26, 28, 49, 58, 1099, 2024, 2197, 65443788, 65443793, 152610009, 393058779, 834841367, 867589157, 867589163,
      991188247, 395633605, 395633621, 395633763, 395633877, 385752743, 385752893, 700000005, 810000318,
    ],
  },
  {
    name: 'a capture that loses packets',
    losesPackets: true,
    failedSeeds: [9, 27, 37, 45, 51, 56, 5103, 385752699, 385752734, 385752770, 810000266],
  },
  {
    name: 'a delayed broker',
    delaysBroker: true,
    failedSeeds: [13, 14, 15, 17, 24, 38, 3000004, 3000015, 385752689, 385752743, 700000045, 958372283],
  },
  {
    name: 'lost packets and a delayed broker',
    losesPackets: true,
    delaysBroker: true,
    failedSeeds: [
      5023, 5072, 5096, 385752606, 385752607, 385752676, 385752684, 385752696, 385752709, 385752789, 385752890, 385752966, 385752968,
      385752992, 810000100, 813656406, 958372283,
    ],
  },
];

for (const scenario of scenarios)
  test(`the config history of random series is true with ${scenario.name}`, async (t: ExecutionContext) => {
    const file = scratchFile(t, 'series.pcap', '');
    for (const seed of seedsFromEnvironment() ?? [...SEEDS, ...scenario.failedSeeds]) {
      const series = seriesOf(seed, scenario);
      const faults = await simulatedFaults(series, file);
      t.deepEqual(faults, [], faults[0] && `seed ${seed}, reduced to:\n${await minimalReport(series, faults[0].kind, file)}`);
    }
  });

test('a response from a broker that is applying a change shows no change of its own', async (t: ExecutionContext) => {
  const file = scratchFile(t, 'series.pcap', '');
  for (const seed of seedsFromEnvironment() ?? [...SEEDS, 7, 8, 15, 19, 21, 24, 26, 30, 44, 48, 59]) {
    const series = withHalfAppliedReads(seriesOf(seed), seed);
    const hasSynonyms = series.steps.some(({ isHalfApplied, request }) => isHalfApplied && 'keys' in request && request.includeSynonyms);
    // The terminal view judges each response as it arrives, so it needs the synonyms.
    const faults = (await simulatedFaults(series, file)).filter(({ kind }) => hasSynonyms || !kind.startsWith('closing list'));
    t.deepEqual(faults, [], faults[0] && `seed ${seed}, reduced to:\n${await minimalReport(series, faults[0].kind, file)}`);
  }
});
