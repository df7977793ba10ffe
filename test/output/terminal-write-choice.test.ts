import test from 'ava';
import { errorCodeOf } from '../helpers/error-codes.ts';
import { alter, deleteTopics, describeConfigs, replaceAll, type ScriptedExchange } from '../helpers/lab.ts';
import { inTurn, screenOf } from './terminal-screen.ts';

const [SET, DELETE, APPEND] = [0, 1, 2];
const [ON_TOPIC, ON_BROKER, FOR_BROKERS, DEFAULT, LOGGER] = [1, 2, 3, 5, 6];
const REFUSED = { errorCode: errorCodeOf('POLICY_VIOLATION') };

const set = (resource: string, key: string, value = '1', more = {}) => alter(0, resource, [[key, SET, value]], more);
const remove = (resource: string, key: string) => alter(0, resource, [[key, DELETE, null]]);
const read = (resource: string, key: string, value: string, source: number) => describeConfigs(0, resource, [{ key, value, source }]);

// biome-ignore format: a table
const filters: readonly (readonly [args: string, about: string, write: ScriptedExchange, isListed: boolean])[] = [
  ['--topic a', "one broker's default", set('broker:1', 'log.retention.ms'), true],
  ['--topic a', 'a key that topics do not inherit', set('broker:', 'num.io.threads'), false],
  ['--topic a', 'another topic', replaceAll(0, 'topic:b', {}), false],
  ['--topic a --key retention.ms', 'an AlterConfigs of all brokers', replaceAll(0, 'broker:', { 'num.io.threads': '8' }), true],
  ['--topic a --error any', 'a refused default', set('broker:', 'log.retention.ms', '1', REFUSED), true],
  ['--topic a --error any', 'an accepted default', set('broker:', 'log.retention.ms'), false],
  ['--resource broker:1', 'all brokers', set('broker:', 'num.io.threads'), true],
  ['--resource broker:1', 'another broker', set('broker:2', 'log.retention.ms'), false],
  ['--key max.message.*', 'a default with another name', set('broker:', 'message.max.bytes'), true],
  ['--key log.retention.hours', 'a finer unit', set('broker:', 'log.retention.ms'), true],
  ['--key listener.name.a.max.connections', 'the key of all listeners', set('broker:', 'max.connections'), true],
  ['--key num.io.threads', 'a deleted topic', deleteTopics(0, { a: 0 }), false],
  ['--key retention.ms', 'an empty AlterConfigs', replaceAll(0, 'topic:a', {}), true],
  ['--key retention.ms', 'another key', set('topic:a', 'segment.ms'), false],
  ['--key retention.ms', 'the root logger', set('logger:1', 'root', 'WARN'), false],
  ['--key kafka.server.KafkaApis', 'a parent logger', set('logger:1', 'kafka', 'WARN'), true],
];

for (const [args, about, write, isListed] of filters) {
  test.serial(`${args} ${isListed ? 'lists' : 'hides'} the write of ${about}`, async (t) => {
    const screen = await screenOf(t, inTurn([write]), args.split(' '));
    t.is(/^\d\d:\d\d:\d\d /m.test(screen), isListed, screen);
  });
}

const retention = (value: string, source = ON_TOPIC) => read('topic:a', 'retention.ms', value, source);
const setRetention = (value: string, more = {}) => set('topic:a', 'retention.ms', value, more);
const setDefault = set('broker:', 'log.retention.ms');

// biome-ignore format: a table
const reads: readonly (readonly [about: string, script: readonly ScriptedExchange[], marks: number])[] = [
  ['the old value, twice', [retention('2'), setRetention('1'), retention('2'), retention('2')], 1],
  ['the old value, after a read of another key', [setRetention('1'), read('topic:a', 'flush.ms', '1', ON_TOPIC), retention('2')], 1],
  ['the written value, and later another', [setRetention('1'), retention('1'), retention('2')], 0],
  ['the written value as a default', [setRetention('1'), retention('1', DEFAULT)], 0],
  ['a deleted override', [retention('2'), remove('topic:a', 'retention.ms'), retention('2')], 1],
  ['an omitted override', [retention('2'), replaceAll(0, 'topic:a', {}), retention('2')], 1],
  ['the default after a deletion', [remove('topic:a', 'retention.ms'), retention('2', DEFAULT)], 0],
  ['an override of a topic that was created again', [deleteTopics(0, { a: 0 }), retention('2')], 0],
  ['a list without the appended item', [alter(0, 'topic:a', [['cleanup.policy', APPEND, 'compact']]), read('topic:a', 'cleanup.policy', 'delete', DEFAULT)], 1],
  ['the old value after a refusal', [setRetention('1', REFUSED), retention('2')], 0],
  ['the old value after a validation', [setRetention('1', { validateOnly: true }), retention('2')], 0],
  ['the value of a write that timed out', [setRetention('1'), setRetention('2', { errorCode: errorCodeOf('REQUEST_TIMED_OUT') }), retention('2')], 0],
  ["a topic's old default", [setDefault, retention('2', DEFAULT)], 1],
  ["a broker's old default", [setDefault, read('broker:1', 'log.retention.ms', '2', FOR_BROKERS)], 1],
  ['overrides of a new default', [setDefault, retention('2'), retention('2', ON_BROKER)], 0],
  ['no new default for all brokers', [setDefault, describeConfigs(0, 'broker:', [])], 1],
  ['a resolved placeholder', [set('broker:1', 'log.retention.ms', `\${env:MS}`), read('broker:1', 'log.retention.ms', '2', ON_BROKER)], 0],
  ['a logger that was reset', [remove('logger:1', 'kafka'), read('logger:1', 'kafka', 'INFO', LOGGER)], 0],
];

for (const [about, script, marks] of reads) {
  test.serial(`a response with ${about} is ${marks === 0 ? 'not marked' : 'marked once'} as not confirming a write`, async (t) => {
    const screen = await screenOf(t, inTurn(script));
    t.is(screen.split('not confirmed').length - 1, marks, screen);
  });
}

test.serial('a read that was sent before the write was acknowledged is not marked', async (t) => {
  const writer = { client: '10.0.0.8:40000', script: [{ ...setRetention('1'), at: 1, takes: 2 }] };
  const reader = { client: '10.0.0.9:40000', script: [{ ...retention('2'), at: 2, takes: 2 }] };
  t.notRegex(await screenOf(t, [writer, reader]), /not confirmed/);
});
