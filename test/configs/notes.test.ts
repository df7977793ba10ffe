import test from 'ava';
import { caveatOf, reloadsFile } from '../../src/configs/wording/caveats.ts';
import { actionMessage, type Change, effectMessage, readBackMessage } from '../../src/configs/wording/changes.ts';
import {
  BROKER,
  DEFAULT_CONFIG,
  DYNAMIC_BROKER_CONFIG as DYNAMIC,
  DYNAMIC_TOPIC_CONFIG as OF_TOPIC,
  STATIC_BROKER_CONFIG as STATIC,
  TOPIC,
} from '../../src/protocol/schema/enums.ts';
import { literal, messageText } from '../../src/wording/message.ts';

const [broker, topic] = [
  { type: BROKER, name: '1' },
  { type: TOPIC, name: 'orders' },
];
const THROTTLE = 'leader.replication.throttled.rate';
const ELECTIONS = 'unclean.leader.election.enable';
const KEYSTORE = 'listener.name.secure.ssl.keystore.location';
const listeners = (value: string) => ({ listeners: value, 'controller.listener.names': 'CONTROLLER' });

for (const [title, resource, key, value, source, others, expected] of [
  ['a throttle in the file', broker, THROTTLE, '1', STATIC, {}, 'ignored because Apache Kafka uses this key only if it is set dynamically'],
  ['a dynamic throttle', broker, THROTTLE, '1', DYNAMIC, {}, null],
  [
    "a topic's key on a broker",
    broker,
    'retention.ms',
    null,
    STATIC,
    {},
    'ignored because it is a topic config, which brokers call log.retention.ms',
  ],
  ["a topic's key whose value a broker shows", broker, 'retention.ms', '1', STATIC, {}, null],
  ['an unknown listener', broker, KEYSTORE, 'a', STATIC, listeners('A://:1'), 'ignored because the broker has no listener of that name'],
  ['a known listener', broker, KEYSTORE, 'a', STATIC, listeners('A://:1,SECURE://:2'), null],
  ["the controllers' listener", broker, KEYSTORE.replace('secure', 'controller'), 'a', STATIC, listeners('A://:1'), null],
  ['a listener without the list of listeners', broker, KEYSTORE, 'a', STATIC, {}, null],
  [
    'a listener in capitals',
    broker,
    KEYSTORE.replace('secure', 'A'),
    'a',
    STATIC,
    listeners('A://:1'),
    "ignored because the listener's name must be in lower case",
  ],
  ['hours beside milliseconds', broker, 'log.retention.hours', '2', STATIC, { 'log.retention.ms': '5' }, 'overridden by log.retention.ms'],
  ['hours alone', broker, 'log.retention.hours', '2', STATIC, {}, null],
  [
    "a controller's key on a broker",
    broker,
    'delete.topic.enable',
    'false',
    STATIC,
    { 'process.roles': 'broker' },
    'this setting has no effect on this broker: the controller uses its own value',
  ],
  [
    'a key for auto-created topics',
    broker,
    'num.partitions',
    '3',
    STATIC,
    { 'process.roles': 'broker' },
    'applies only to auto-created topics; other new topics use the value configured on the controller',
  ],
  [
    'that key without auto-creation',
    broker,
    'num.partitions',
    '3',
    STATIC,
    { 'process.roles': 'broker', 'auto.create.topics.enable': 'false' },
    'when a client creates a topic, the controller uses its own value of this setting',
  ],
  ["a controller's key on a combined node", broker, 'delete.topic.enable', 'false', STATIC, { 'process.roles': 'broker,controller' }, null],
  [
    'retention of a compacted topic',
    topic,
    'retention.ms',
    '5',
    OF_TOPIC,
    { 'cleanup.policy': 'compact' },
    'this setting has no effect without cleanup.policy=delete',
  ],
  ['retention with both policies', topic, 'retention.ms', '5', OF_TOPIC, { 'cleanup.policy': 'compact,delete' }, null],
  ['elections at a node of unknown roles', topic, ELECTIONS, 'true', DYNAMIC, {}, 'counts only if this broker is the controller'],
  [
    'elections at a broker',
    topic,
    ELECTIONS,
    'true',
    DYNAMIC,
    { 'process.roles': 'broker' },
    'this setting has no effect on this broker: the controller uses its own value',
  ],
  ['elections at a combined node', topic, ELECTIONS, 'true', DYNAMIC, { 'process.roles': 'broker,controller' }, null],
  ['a default', topic, 'retention.ms', '5', DEFAULT_CONFIG, { 'cleanup.policy': 'compact' }, null],
] as const) {
  test(`the caveat of ${title} is: ${expected ?? 'none'}`, (t) => {
    const entries = new Map(Object.entries<string>(others).map(([name, other]) => [name, { key: name, value: other, source: STATIC }]));
    t.is(
      caveatOf(resource, { key, value, source }, (name) => entries.get(name)),
      expected,
    );
  });
}

test('only the keystore of one broker is reloaded by a write', (t) => {
  t.deepEqual(
    [reloadsFile(broker, KEYSTORE), reloadsFile({ type: BROKER, name: '' }, KEYSTORE), reloadsFile(broker, 'log.dirs')],
    [true, false, false],
  );
});

function written(key: string, from: string | null, value: string | null, effect: Change['effect'], described = value): Change {
  const op = value === null ? 'DELETE' : 'SET';
  return {
    resource: broker,
    key,
    from: { value: from, source: null, isSet: from === null ? null : true },
    to: { value: described, source: null, isSet: value !== null },
    isSecret: false,
    op,
    edit: { key, op, value },
    effect,
    evidence: ['accepted', 'described'],
  };
}

const PLACEHOLDER = ['$', '{file:a:b}'].join('');

for (const [change, expected] of [
  [written('message.max.bytes', '1048588', '2000000', 'changed'), 'changed it from 1048588 (1 MiB) to 2000000 (1.9 MiB)'],
  [written('compression.type', null, null, 'unknown'), 'deleted it'],
  [written('compression.type', 'zstd', 'zstd', 'none'), 'set it to zstd; that left this key unchanged'],
  [
    written(KEYSTORE, 'a.p12', 'a.p12', 'none'),
    'set it to "a.p12"; writing the same path makes the broker reload the file, if it was modified',
  ],
  [
    written('compression.type', 'lz4', PLACEHOLDER, 'changed', 'zstd'),
    `changed it from lz4 to zstd; the client wrote compression.type as "${PLACEHOLDER}", a placeholder that the broker resolved to zstd`,
  ],
] as const) {
  test(`a change is worded as: ${expected}`, (t) => {
    const parts = [actionMessage(change, literal('it')), effectMessage(change), readBackMessage(change)];
    t.is(parts.flatMap((part) => (part === null ? [] : messageText(part))).join('; '), expected);
  });
}
