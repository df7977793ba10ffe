import test from 'ava';
import { applyReport } from '../../src/configs/levels/apply-reports.ts';
import { applyDeletion, applyOmission, applyRecord, applyRequest, applyUnconfirmedRequest } from '../../src/configs/levels/apply-writes.ts';
import type { Cause } from '../../src/configs/levels/change.ts';
import type { LevelChange, LevelReport } from '../../src/configs/levels/level.ts';
import { LevelHistory } from '../../src/configs/levels/level-history.ts';
import type { ConfigWrite, LogRecord } from '../../src/configs/messages/facts.ts';
import { ConfigServers } from '../../src/configs/messages/servers.ts';
import { type ConfigEdit, type ConfigValue, stored, UNKNOWN, UNSET } from '../../src/configs/semantics/values.ts';
import type { PacketPosition } from '../../src/pipeline/capture/packet.ts';
import { ALTER_CONFIGS, CREATE_TOPICS, INCREMENTAL_ALTER_CONFIGS } from '../../src/protocol/schema/api-keys.ts';
import { BROKER, DYNAMIC_TOPIC_CONFIG, TOPIC } from '../../src/protocol/schema/enums.ts';
import { justAfter } from '../../src/request/instants.ts';
import { Server } from '../../src/request/server.ts';

// The cases of one level's history: its facts in order, the changes that follow from them, and its state at the end. Times are seconds.
// A change takes up to 10 s to reach all brokers, and a broker that lags may report the old state for 60 s.

const topic = { type: TOPIC, name: 'orders' };
const KEY = 'cleanup.policy';
const broker1 = new Server('192.0.2.1:9092');
const broker2 = new Server('192.0.2.2:9092');
const broker3 = new Server('192.0.2.3:9092');
/** Nothing shows whether it is in the cluster of the three brokers. */
const stranger = new Server('192.0.2.9:9092');
const servers = new ConfigServers([], {
  clusterIds: new Set(),
  identify: ({ address }) => ({ id: address, name: address, nodeId: null, clusterId: null }),
  clusterOf: () => null,
  mayBeOneCluster: () => true,
  isOneCluster: (one, other) => one === other || (one !== stranger && other !== stranger),
});

type Fact = (history: LevelHistory) => void;

function at(time: number, capture = 0): PacketPosition {
  const millis = Math.round(time * 1000);
  return { capture, number: millis, seconds: Math.floor(millis / 1000), nanos: (millis % 1000) * 1e6, fine: false };
}

function request(time: number, op: ConfigEdit['op'], value: string | null, members: Partial<ConfigWrite> = {}): Cause {
  const write = { apiKey: INCREMENTAL_ALTER_CONFIGS, server: broker1, sentAt: at(time), answeredAt: at(time + 0.01), errorCode: 0 };
  return { write: { ...write, ...members } as ConfigWrite, edit: { key: KEY, op, value } };
}

/** A response. Null means that the level isn't set. */
function read(time: number, value: string | null, server = broker1, members: Partial<LevelReport> = {}): Fact {
  return (history) => applyReport(history, { state: stored(topic, value), server, at: at(time), ...members });
}

function set(time: number, value: string, members: Partial<ConfigWrite> = {}): Fact {
  return (history) => applyRequest(history, request(time, 'SET', value, members));
}

function append(time: number, value: string): Fact {
  return (history) => applyRequest(history, request(time, 'APPEND', value));
}

function setWithoutResponse(time: number, value: string): Fact {
  return (history) => applyUnconfirmedRequest(history, request(time, 'SET', value, { errorCode: null }));
}

/** An AlterConfigs that names only other keys. */
function leaveOut(time: number): Fact {
  const cause = request(time, 'REPLACE_ALL', null, { apiKey: ALTER_CONFIGS });
  return (history) => applyOmission(history, { state: UNSET, server: broker1, at: cause.write.answeredAt }, cause);
}

function logRecord(time: number, value: string, cause: Cause | null = null): Fact {
  const record = { log: { server: broker1 }, value, at: at(time), request: cause?.write ?? null, edit: cause?.edit ?? null };
  return (history) => applyRecord(history, record as LogRecord, at(time));
}

function deleteTopic(time: number): Fact {
  return (history) => applyDeletion(history, at(time));
}

const INFERRED = { isInferred: true };
const PLACEHOLDER = ['$', '{env:POLICY}'].join('');

const cases: readonly (readonly [title: string, facts: readonly Fact[], changes: readonly string[], lastState: string])[] = [
  // Responses alone
  ['equal responses are no change', [read(0, 'a'), read(5, 'a', broker2), read(90, 'a')], [], 'a'],
  ['another state at the same broker is a change', [read(0, 'a'), read(20, 'b')], ['a → b: changed; described'], 'b'],
  ['another state at a broker of the same cluster is a change', [read(0, 'a'), read(20, 'b', broker2)], ['a → b: changed; described'], 'b'],
  ['another state at a server of unknown cluster is no change', [read(0, 'a'), read(20, 'b', stranger)], [], 'unknown'],
  [
    'a value without a source at another broker may be of any level',
    [read(0, 'a', broker1, { state: { ...UNKNOWN, value: 'a' } }), read(20, 'b', broker2, { state: { ...UNKNOWN, value: 'b' } })],
    [],
    'a',
  ],
  [
    'a broker that lags does not undo a change',
    [read(0, 'a'), read(20, 'b'), read(21, 'a', broker2), read(22, 'b', broker2)],
    ['a → b: changed; described'],
    'b',
  ],
  [
    'a broker that keeps the old state may be stuck, or the change was undone',
    [read(0, 'a'), read(1, 'a', broker2), read(20, 'b'), read(40, 'a', broker2)],
    ['a → b: changed; described'],
    'unknown',
  ],
  [
    'a broker that has shown a change and then the old state shows a second change',
    [read(0, 'a'), read(20, 'b'), read(21, 'a')],
    ['a → b: changed; described', 'b → a: changed; described'],
    'a',
  ],

  // An accepted request
  ['a request alone has an unknown effect', [set(20, 'b')], ['unknown → b: unknown; accepted; SET'], 'b'],
  ['a request for the present value changes nothing', [read(0, 'a'), set(20, 'a')], ['a → a: none; accepted; SET'], 'a'],
  ['a response confirms a request', [read(0, 'a'), set(20, 'b'), read(21, 'b')], ['a → b: changed; accepted, described; SET'], 'b'],
  ['a broker that lags shows the state before a request', [set(20, 'b'), read(21, 'a', broker2)], ['a → b: changed; accepted; SET'], 'b'],
  [
    'the old state of a broker that lags completes the result of APPEND',
    [append(20, 'b'), read(21, 'a', broker2)],
    ['a → a,b: changed; accepted; APPEND'],
    'a,b',
  ],
  [
    'the old state after a minute proves that a request was not applied',
    [read(0, 'a'), set(20, 'b'), read(90, 'a')],
    ['a → b: not-applied; accepted; SET'],
    'a',
  ],
  [
    'the old state within a minute leaves the result in doubt',
    [read(0, 'a'), set(20, 'b'), read(40, 'a')],
    ['a → b: not-applied; accepted; SET'],
    'unknown',
  ],
  [
    'the old state at two brokers within a minute leaves no doubt',
    [read(0, 'a'), set(20, 'b'), read(40, 'a'), read(41, 'a', broker2)],
    ['a → b: not-applied; accepted; SET'],
    'a',
  ],
  [
    'a late confirmation withdraws a contradiction',
    [read(0, 'a'), set(20, 'b'), read(40, 'a'), read(45, 'b')],
    ['a → b: changed; accepted, described; SET'],
    'b',
  ],
  [
    'a server of unknown cluster neither contradicts a request nor gives its old state',
    [read(0, 'a', stranger), set(20, 'b'), read(90, 'a', stranger)],
    ['unknown → b: unknown; accepted; SET'],
    'b',
  ],
  [
    'the old state in a late response for another resource was restored',
    [read(0, 'a'), set(20, 'b'), read(90, 'a', broker1, INFERRED)],
    ['a → b: changed; accepted; SET', 'b → a: changed; described'],
    'a',
  ],
  [
    'another state within a minute of a request may be the unknown old state',
    [set(20, 'b'), read(40, 'c', broker2)],
    ['unknown → b: unknown; accepted; SET'],
    'unknown',
  ],
  [
    'the same other state at two brokers is a later change',
    [set(20, 'b'), read(40, 'c', broker2), read(41, 'c', broker3)],
    ['unknown → b: unknown; accepted; SET', 'b → c: changed; described'],
    'c',
  ],
  [
    'an unexplained state just after a request on another clock is ignored',
    [read(0, 'a'), set(20, 'b'), read(20.05, 'c', broker2, { at: at(20.05, 1) })],
    ['a → b: changed; accepted; SET'],
    'b',
  ],
  [
    'a broker may hide a key that it accepted',
    [set(20, 'b'), read(90, null, broker1, { isAbsent: true })],
    ['unknown → b: unknown; accepted; SET'],
    'b',
  ],
  [
    'a placeholder is confirmed by the value that it resolves to',
    [read(0, 'a'), set(20, PLACEHOLDER), read(40, 'b')],
    ['a → b: changed; accepted, described; SET'],
    'b',
  ],
  [
    'an unexplained state just after a request to the same broker is a change, even in another capture',
    [read(0, 'a'), set(20, 'b'), read(20.05, 'c', broker1, { at: at(20.05, 1) })],
    ['a → b: changed; accepted; SET', 'b → c: changed; described'],
    'c',
  ],
  [
    'another state at a broker that has confirmed a request is a later change',
    [set(20, 'b'), read(21, 'b'), read(40, 'c')],
    ['unknown → b: unknown; accepted, described; SET', 'b → c: changed; described'],
    'c',
  ],
  [
    'a broker that shows the old state for another resource may be stuck, if a second broker confirmed the request',
    [read(0, 'a', broker2), set(20, 'b'), read(21, 'b'), read(90, 'a', broker2, INFERRED)],
    ['a → b: changed; accepted, described; SET'],
    'unknown',
  ],

  // Several requests
  [
    'a broker that lags confirms the earlier of two requests',
    [read(0, 'a'), set(20, 'b'), set(21, 'c'), read(22, 'b', broker2)],
    ['a → b: changed; accepted, described; SET', 'b → c: changed; accepted; SET'],
    'c',
  ],
  [
    'after a quick change and its undo, the first state does not prove that the broker has applied them',
    [read(0, 'a'), set(20, 'b'), set(21, 'a'), read(22, 'a', broker2), read(23, 'b', broker2)],
    ['a → b: changed; accepted, described; SET', 'b → a: changed; accepted, described; SET'],
    'a',
  ],
  [
    'a response shows which of two concurrent requests took effect last',
    [read(0, 'a'), set(20, 'b'), set(20.005, 'c', { server: broker2 }), read(40, 'b')],
    ['a → c: changed; accepted; SET', 'c → b: changed; accepted, described; SET'],
    'b',
  ],
  [
    'a list with the appended item shows that a concurrent APPEND took effect last',
    [append(20, 'b'), set(20.005, 'c', { server: broker2 }), read(90, 'c,b')],
    ['unknown → c: unknown; accepted; SET', 'c → c,b: changed; accepted, described; APPEND'],
    'c,b',
  ],
  [
    'a list without the appended item does not reorder concurrent requests',
    [append(20, 'b'), set(20.005, 'c', { server: broker2 }), read(40, 'c'), read(90, 'd')],
    ['unknown → unknown: unknown; accepted; APPEND', 'unknown → c: unknown; accepted, described; SET', 'c → d: changed; described'],
    'd',
  ],
  [
    'an APPEND that took effect before a concurrent SET was added to the old list',
    [read(0, 'a'), set(20, 'c'), append(20.005, 'b'), read(90, 'c')],
    ['a → a,b: changed; accepted; APPEND', 'a,b → c: changed; accepted, described; SET'],
    'c',
  ],
  [
    'an APPEND that took effect after a concurrent SET was added to the list of that SET',
    [read(0, 'a'), append(20, 'b'), set(20.005, 'c'), read(90, 'c,b')],
    ['a → c: changed; accepted; SET', 'c → c,b: changed; accepted, described; APPEND'],
    'c,b',
  ],
  [
    'the order of the items shows the order of two concurrent APPENDs',
    [read(0, 'a'), append(20, 'b'), append(20.005, 'c'), read(90, 'a,c,b')],
    ['a → a,c: changed; accepted; APPEND', 'a,c → a,c,b: changed; accepted, described; APPEND'],
    'a,c,b',
  ],
  [
    'an item that returns after the result of a concurrent SET was seen is another change',
    [read(0, 'a'), append(20, 'b'), set(20.005, 'c'), read(40, 'c'), read(90, 'c,b')],
    ['a → a,b: changed; accepted; APPEND', 'a,b → c: changed; accepted, described; SET', 'c → c,b: changed; described'],
    'c,b',
  ],
  [
    'an APPEND whose result was seen is not moved after a concurrent SET',
    [read(0, 'a'), append(20, 'b'), set(20.005, 'c'), read(21, 'a,b', broker2), read(90, 'c,b')],
    ['a → a,b: changed; accepted, described; APPEND', 'a,b → c: changed; accepted; SET', 'c → c,b: changed; described'],
    'c,b',
  ],
  [
    'requests to two brokers that are 50 ms apart on two clocks may have taken effect in the other order',
    [read(0, 'a'), set(20, 'b'), set(20.05, 'c', { server: broker2, sentAt: at(20.05, 1), answeredAt: at(20.06, 1) }), read(40, 'b')],
    ['a → c: changed; accepted; SET', 'c → b: changed; accepted, described; SET'],
    'b',
  ],

  // A request without a response
  ['a request without a response puts the state in doubt', [read(0, 'a'), setWithoutResponse(20, 'b')], [], 'unknown'],
  ['a later response with the old state ends that doubt', [read(0, 'a'), setWithoutResponse(20, 'b'), read(40, 'a')], [], 'a'],
  [
    'a change is attributed to the request without a response',
    [read(0, 'a'), setWithoutResponse(20, 'b'), read(21, 'b')],
    ['a → b: changed; described; SET'],
    'b',
  ],
  [
    'a retry of that request keeps the old state',
    [read(0, 'a'), setWithoutResponse(20, 'b'), set(21, 'b')],
    ['a → b: changed; accepted; SET'],
    'b',
  ],
  [
    'another request after it has an unknown old state',
    [read(0, 'a'), setWithoutResponse(20, 'b'), set(21, 'c')],
    ['unknown → c: unknown; accepted; SET'],
    'c',
  ],
  [
    'a request without a response explains the old state better than a stuck broker',
    [read(0, 'a'), set(20, 'b'), setWithoutResponse(35, 'a'), read(40, 'a')],
    ['a → b: changed; accepted; SET', 'b → a: changed; described; SET'],
    'a',
  ],

  // AlterConfigs, the metadata log and new topics
  ['a key that AlterConfigs leaves out is not set', [leaveOut(20)], [], 'not set'],
  [
    'an override just after that shows what the request removed',
    [leaveOut(20), read(21, 'a', broker2)],
    ['a → not set: changed; accepted; RESET'],
    'not set',
  ],
  ['a record is a change', [read(0, 'a'), logRecord(20, 'b')], ['a → b: changed; metadata-log'], 'b'],
  [
    'a record and its request are one change',
    [read(0, 'a'), logRecord(20, 'b', request(20, 'SET', 'b'))],
    ['a → b: changed; accepted, metadata-log; SET'],
    'b',
  ],
  [
    'a record and a response just before it are one change',
    [read(0, 'a'), read(20, 'b'), logRecord(21, 'b')],
    ['a → b: changed; metadata-log, described'],
    'b',
  ],
  ['the same state after a deletion is no change', [read(0, 'a'), deleteTopic(20), read(40, 'a')], [], 'a'],
  [
    'another state after a deletion is of a new topic',
    [read(0, 'a'), deleteTopic(20), read(21, 'b')],
    ['a → b: changed; described; CREATE'],
    'b',
  ],
  [
    'a server may create a topic and ignore its config',
    [set(20, 'b', { apiKey: CREATE_TOPICS }), read(90, null)],
    ['unknown → b: not-applied; accepted; CREATE'],
    'not set',
  ],
];

for (const [title, facts, changes, lastState] of cases) {
  test(`history of a level: ${title}`, (t) => {
    const history = new LevelHistory(topic, KEY, servers);
    t.deepEqual(outcomeOf(history, facts), { changes, lastState });
  });
}

test('history of a level: a replication throttle that a broker does not list is in doubt', (t) => {
  const history = new LevelHistory({ type: BROKER, name: '1' }, 'leader.replication.throttled.rate', servers);
  t.is(outcomeOf(history, [set(20, '1000'), read(90, null, broker1, { isAbsent: true })]).lastState, 'unknown');
});

for (const [title, members, isInferred] of [
  ['is not inferred if two responses state it', {}, false],
  ['is inferred if the new state is from a response for another resource', INFERRED, true],
  ['is inferred if the new value has no source', { state: { ...UNKNOWN, value: 'b' } }, true],
] as const) {
  test(`history of a level: a change ${title}`, (t) => {
    const history = new LevelHistory(topic, KEY, servers);
    for (const fact of [read(0, 'a'), read(20, 'b', broker1, members)]) fact(history);
    t.like(history.finish(DYNAMIC_TOPIC_CONFIG).changes, [{ isInferred }]);
  });
}

function outcomeOf(history: LevelHistory, facts: readonly Fact[]) {
  for (const fact of facts) fact(history);
  const level = history.finish(DYNAMIC_TOPIC_CONFIG);
  return { changes: level.changes.map(changeText), lastState: stateText(level.at(justAfter(at(1000)))) };
}

function changeText({ from, to, effect, evidence, op }: LevelChange): string {
  return [`${stateText(from)} → ${stateText(to)}: ${effect}`, evidence.join(', '), ...(op ? [op] : [])].join('; ');
}

function stateText({ value, isSet }: ConfigValue): string {
  return isSet === false ? 'not set' : (value ?? 'unknown');
}
