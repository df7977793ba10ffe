import test from 'ava';
import { describeAll, metadata } from '../../helpers/lab.ts';
import { findingsIn } from '../rules/scene.ts';

const STATIC_BROKER_CONFIG = 4;

async function adviceIn(clusterId: string, key: string, values: readonly string[]): Promise<string> {
  const reads = values.map((value, index) => describeAll(1 + 60 * index, 'broker:1', [{ key, value, source: STATIC_BROKER_CONFIG }]));
  const findings = await findingsIn([{ script: [metadata(0, [[1, '10.0.0.1', 9092]], clusterId), ...reads] }]);
  return findings.map(({ advice }) => advice).join(' ');
}

for (const [key, ...values] of [
  ['log.retention.ms', '604800000', '3600000'],
  ['min.insync.replicas', '2', '1'],
] as const) {
  test(`a static change of ${key} is undone in the properties file, except on Redpanda`, async (t) => {
    t.regex(await adviceIn('cluster-a', key, values), /properties file/);

    const advice = await adviceIn('redpanda.5b1c', key, values);
    t.regex(advice, /Redpanda's cluster configuration/);
    t.notRegex(advice, /properties file|restart/);
  });
}
