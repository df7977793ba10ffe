// Simulates random histories of quotas, applies the advised commands to the true end state, and checks the result.

import test from 'ava';
import { fc, sample } from '../../helpers/seeded.ts';
import { sweep } from '../../helpers/sweep.ts';
import { findingsIn } from '../rules/scene.ts';
import { wordingFaults } from '../rules/wording.ts';
import { brokenLaws } from './quota-laws.ts';
import { type Scenario, simulate } from './quota-simulation.ts';

const SCENARIO_COUNT = 650;

const level = fc.integer({ min: 0, max: 7 });
const rate = fc.constantFrom('severe', 'mild', 'ample');
const change = fc.record({
  level,
  rate: fc.option(rate, { freq: 4 }),
  seenAs: fc.constantFrom('kafka-configs', 'kafka-configs', 'request only', 'nothing'),
});

const scenarios: fc.Arbitrary<Scenario> = fc
  .record({
    role: fc.constantFrom('producer', 'consumer'),
    bystander: fc.constantFrom('unrelated', 'same user', 'same client id'),
    isLoginCaptured: fc.constantFrom(true, true, false),
    initial: fc.array(fc.record({ level, rate }), { maxLength: 2 }),
    changes: fc.array(change, { maxLength: 2 }),
    listedAt: fc.constantFrom('never', 'start', 'end'),
    becomesIdle: fc.constantFrom(false, false, false, true),
    changesExistingQuota: fc.boolean(),
  })
  .map(({ changesExistingQuota, ...scenario }) => {
    // With random levels alone, few changes would alter or remove a quota that exists.
    const [existing] = scenario.initial;
    if (!existing || !changesExistingQuota) return scenario;
    return { ...scenario, changes: scenario.changes.map((each) => ({ ...each, level: existing.level })) };
  });

const CONSUMER = { role: 'consumer', bystander: 'unrelated', initial: [], listedAt: 'never', becomesIdle: false } as const;
/** Few seeds produce these. */
const RARE_SCENARIOS: Record<string, Scenario> = {
  'with no lag for twice as long as it then grows': {
    ...CONSUMER,
    bystander: 'same user',
    isLoginCaptured: true,
    changes: [
      { level: 2, rate: null, seenAs: 'kafka-configs' },
      { level: 3, rate: 'severe', seenAs: 'request only' },
    ],
  },
  'with a quota of an unknown user that takes precedence': {
    ...CONSUMER,
    isLoginCaptured: false,
    changes: [
      { level: 6, rate: 'mild', seenAs: 'kafka-configs' },
      { level: 1, rate: 'severe', seenAs: 'request only' },
    ],
  },
};
const randomScenarios = sweep(sample(scenarios, { numRuns: SCENARIO_COUNT, unbiased: true }).entries());

for (const [name, scenario] of [...Object.entries(RARE_SCENARIOS), ...randomScenarios])
  test.serial(`the advice on quotas holds in scenario ${name}`, async (t) => {
    const simulation = simulate(scenario);
    const findings = await findingsIn(simulation.connections);

    const faults = [...brokenLaws(scenario, simulation, findings), ...findings.flatMap(wordingFaults)];
    const said = findings.map(({ code, severity, text, advice }) => `${code} (${severity}): ${text} Do: ${advice}`);
    t.deepEqual(faults, [], [JSON.stringify(scenario), ...said].join('\n'));
  });
