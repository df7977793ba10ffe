import test from 'ava';
import { describe } from '../../../../src/index.ts';
import { printed } from '../../../configs/simulation/output.ts';

const STAGES = 'test/data/configs/two-stages.pcap.gz';

for (const filter of [{}, { topic: 'prod.orders' }, { key: 'retention.*' }, { resource: 'broker:1' }]) {
  test(`nonDefault selects the last values that are not Kafka's default, with ${JSON.stringify(filter)}`, async (t) => {
    const all = await describe(STAGES, { filter });
    const selected = await describe(STAGES, { filter: { ...filter, nonDefault: true } });
    const expected = all.filter((row) => row.type === 'lastValue' && !row.isDefault);

    t.true(expected.length > 0);
    t.deepEqual(
      selected.filter(({ type }) => type !== 'history'),
      expected,
    );
  });
}

for (const [args, says, never] of [
  [[], /topic prod\.users +cleanup\.policy +compact/, /Findings/],
  [['topics'], /topic prod\.users +cleanup\.policy +compact/, /Kafka's default/],
  [['topic', 'prod.users', '--full'], /cleanup\.policy +compact/, /retention\.ms/],
  [['--key', 'retention.ms'], /259200000 \(3 days\)/, /prod\.users/],
  [['topic', 'prod.users', '--key', 'segment.ms'], /no matching key is known to have a non-default value/, /604800000/],
] as const) {
  test.serial(`describe --non-default ${args.join(' ')} lists no default`, async (t) => {
    const page = await printed(['describe', ...args, '--non-default', '-f', 'table', STAGES]);

    t.regex(page, says);
    t.notRegex(page, never);
  });
}
