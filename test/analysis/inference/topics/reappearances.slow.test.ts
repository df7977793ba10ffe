import test from 'ava';
import { createTopic, deleteTopic, ordersMetadata } from '../../../helpers/cluster-lab.ts';
import type { ScriptedExchange } from '../../../helpers/lab.ts';
import { atOtherBroker, OWN, ops, read } from '../../rules/configs/config-lab.ts';
import { findingsIn } from '../../rules/scene.ts';

/** Version 6 has neither topic ids nor leader epochs. */
const listed = (at: number, state: Parameters<typeof ordersMetadata>[1] = {}) => ({ ...ordersMetadata(at, state), version: 6 });
const compacted = read(0.5, { 'cleanup.policy': 'compact' }, OWN);
const DELETED = [listed(1), deleteTopic(2)];

const codesOf = async (...script: ScriptedExchange[]) => (await findingsIn([ops(...script)])).map(({ code }) => code);

test('a topic that is listed long after its deletion is a new one, whose leader has not moved', async (t) => {
  t.deepEqual(await codesOf(...DELETED, listed(30, { leaderId: 2 })), ['topic-replaced']);
});

test('so is one that a broker lists after it has learned of the deletion, or after CreateTopics', async (t) => {
  t.deepEqual(await codesOf(...DELETED, listed(3, { errorCode: 3 }), listed(4, { leaderId: 2 })), ['topic-replaced']);
  t.deepEqual(await codesOf(...DELETED, createTopic(3), listed(4, { leaderId: 2 })), ['topic-replaced']);
});

test('a later move of the new leader is reported', async (t) => {
  t.deepEqual(await codesOf(...DELETED, listed(30, { leaderId: 2 }), listed(60, { leaderId: 3 })), ['topic-replaced', 'leader-changed']);
});

test('a broker that may lag, or that has the old id, does not show a new topic', async (t) => {
  const findings = await findingsIn([ops(...DELETED, listed(3, { errorCode: 3 })), atOtherBroker(listed(4))]);

  t.like(findings, [{ code: 'records-deleted' }]);
  t.deepEqual(await codesOf(ordersMetadata(1), deleteTopic(2), ordersMetadata(30)), ['records-deleted']);
});

test('DescribeConfigs alone shows the new topic, and what it lost', async (t) => {
  const [replaced, ...others] = await findingsIn([ops(compacted, deleteTopic(2), read(4, { 'cleanup.policy': 'delete' }))]);

  t.is(replaced?.code, 'topic-replaced');
  t.regex(replaced?.commands[0] ?? '', /--topic orders --add-config cleanup\.policy=compact$/);
  t.deepEqual(others, []);
});

test('an override that nobody read again is named, but not called lost', async (t) => {
  const [replaced] = await findingsIn([ops(compacted, ...DELETED, listed(30))]);

  t.regex(replaced?.text ?? '', /had set cleanup\.policy to compact\. No response shows whether/);
  t.deepEqual(replaced?.commands, []);
});
