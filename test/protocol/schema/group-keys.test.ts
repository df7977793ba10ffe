import test from 'ava';
import { brokerBounds, configKey, configKeys } from '../../../src/protocol/schema/config-keys.ts';
import { BROKER, GROUP } from '../../../src/protocol/schema/enums.ts';

const groupKeys = [...configKeys().keys()].flatMap((name) => configKey(GROUP, name) ?? []);

test("group keys fall back on a broker's key, but for those that GroupConfig gives no synonym", (t) => {
  t.deepEqual(
    groupKeys.filter(({ fallbacks }) => configKey(BROKER, fallbacks[0] ?? '') === undefined).map(({ name }) => name),
    [
      'errors.deadletterqueue.copy.record.enable',
      'errors.deadletterqueue.topic.name',
      'share.auto.offset.reset',
      'share.isolation.level',
      'share.renew.acknowledge.enable',
    ],
  );
});

test('group keys have the bounds that GroupConfig.validateValues checks', (t) => {
  const ranges = groupKeys.flatMap((key) => {
    const { min, max } = brokerBounds(key);
    return min || max ? `${key.name} ${min?.default ?? ''}..${max?.default ?? ''}` : [];
  });
  t.deepEqual(ranges, [
    'consumer.assignment.interval.ms 0..15000',
    'consumer.heartbeat.interval.ms 5000..15000',
    'consumer.session.timeout.ms 45000..60000',
    'share.assignment.interval.ms 0..15000',
    'share.delivery.count.limit 2..10',
    'share.heartbeat.interval.ms 5000..15000',
    'share.partition.max.record.locks 100..4000',
    'share.record.lock.duration.ms 15000..60000',
    'share.session.timeout.ms 45000..60000',
    'streams.assignment.interval.ms 0..15000',
    'streams.heartbeat.interval.ms 5000..15000',
    'streams.num.standby.replicas ..2',
    'streams.num.warmup.replicas ..20',
    'streams.session.timeout.ms 45000..60000',
    'streams.task.offset.interval.ms 15000..',
  ]);
});
