import test from 'ava';
import { metadata } from '../../../helpers/lab.ts';
import { hour, oncall, ops, read, retention, STATIC, week } from '../../rules/configs/config-lab.ts';
import { findingsIn } from '../../rules/scene.ts';

// The brokers advertise host names, so the capture doesn't show which of them is at the address that the clients ask.

const brokers = (...nodeIds: number[]) =>
  metadata(
    0,
    nodeIds.map((id) => [id, `kafka-${id}.example`, 9092]),
  );

test('a static retention cut is a problem if the only broker advertises a host name', async (t) => {
  const findings = await findingsIn('test/data/findings/retention-cut-behind-a-host-name.pcap.gz');

  t.like(findings, [{ code: 'retention-cut', severity: 'problem' }]);
  t.regex(findings[0]?.title ?? '', /from 30 days to 1 day$/);
});

for (const [about, capture] of [
  ['one of two brokers', [ops(brokers(1, 2), retention(1, week)), oncall(retention(120, hour))]],
  ['a cluster without Metadata', [ops(retention(1, week)), oncall(retention(120, hour))]],
  ['alternating values', [ops(brokers(1, 2), retention(1, week), retention(60, hour), retention(120, week), retention(180, hour))]],
] as const)
  test(`a static retention cut that may be a disagreement has both values and says so: ${about}`, async (t) => {
    const cut = (await findingsIn(capture)).find(({ code }) => code === 'retention-cut');

    t.is(cut?.severity, 'notice');
    t.regex(cut?.title ?? '', /from 7 days to 1 hour \(or brokers differ\)$/);
    t.regex(cut?.text ?? '', /may come from different brokers/);
    t.notRegex(cut?.advice ?? '', /--alter/);
  });

for (const [code, key, from, to] of [
  ['safety-lowered', 'min.insync.replicas', '2', '1'],
  ['config-changed', 'segment.ms', week, hour],
] as const)
  test(`${code} reports a static change that may be a disagreement as a notice`, async (t) => {
    const findings = await findingsIn([ops(brokers(1, 2), read(1, { [key]: from }, STATIC)), oncall(read(120, { [key]: to }, STATIC))]);

    t.like(findings, [{ code, severity: 'notice' }]);
    t.regex(findings[0]?.text ?? '', /may come from different brokers/);
  });
