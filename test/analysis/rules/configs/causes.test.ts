// Config changes as the cause of other findings, and what is advised at the end of the capture.

import test from 'ava';
import type { FindingCode } from '../../../../src/contract/findings.ts';
import { ordersMetadata } from '../../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { changed, connectionOnPort, epoch, heartbeat, join, leave } from '../../../helpers/group-lab.ts';
import { alter, type ScriptedConnection, type ScriptedExchange } from '../../../helpers/lab.ts';
import { ACCEPT, INVALID_RECORD_STATE, RELEASE, RENEW, shareAcknowledge, shareFetch, worker } from '../../../helpers/share-lab.ts';
import { batch, produce } from '../../../helpers/traffic-lab.ts';
import { shop, TOO_FEW_REPLICAS, write } from '../requests/request-lab.ts';
import { findingsIn } from '../scene.ts';
import { OWN, ops, read, SET, set } from './config-lab.ts';

const GROUP_OVERRIDE = 8;
const GZIP = 1;
const INVALID_RECORD = errorCodeOf('INVALID_RECORD');

/** The first finding with this code, and the codes of all. */
async function found(code: FindingCode, ...connections: ScriptedConnection[]) {
  const rows = await findingsIn(connections);
  const {
    cause = null,
    probableCause = null,
    advice = null,
    commands = [],
    hasEnded = false,
    title = '',
    text = '',
  } = rows.find((row) => row.code === code) ?? {};
  return { cause, probableCause, advice: advice ?? '', commands, hasEnded, title, text, codes: rows.map((row) => row.code) };
}

const setCommand = (group: string, setting: string) =>
  `kafka-configs --bootstrap-server BROKER --alter --group ${group} --add-config ${setting}`;

/** Changes a known value of a group's config at second 0.5. */
const changingGroup = (group: string, key: string, from: string, to: string, ...later: ScriptedExchange[]) =>
  ops(read(0, { [key]: from }, GROUP_OVERRIDE, `group:${group}`), set(0.5, key, to, `group:${group}`), ...later);

const DECOMPRESSED = 'max.decompressed.message.bytes';
const invalid = (at: number, attributes: number, errorMessage: string | null = null) =>
  produce(at, { 'orders-0': { records: [batch(1, { attributes })], errorCode: INVALID_RECORD, errorMessage } });

test('a lowered limit on decompressed records explains only compressed batches without another reason', async (t) => {
  const lowering = ops(set(2, DECOMPRESSED, '1000'));
  const isBlamed = async (refusal: ScriptedExchange) =>
    (await found('change-broke-requests', lowering, shop(write(1), refusal))).cause !== null;

  t.true(await isBlamed(invalid(3, GZIP)));
  t.false(await isBlamed(invalid(3, 0)));
  t.false(await isBlamed(invalid(3, GZIP, 'Compacted topic cannot accept message without key')));
});

test('a low limit on decompressed records is the probable cause, if it was set before the capture', async (t) => {
  const configs = ops(read(0, { [DECOMPRESSED]: '1000', 'cleanup.policy': 'delete' }, OWN));
  const { probableCause, advice } = await found('records-refused', configs, shop(invalid(3, GZIP)));

  t.regex(probableCause ?? '', /max\.decompressed\.message\.bytes/);
  t.notRegex(advice, /\bkey\b/);
});

test('record keys are advised only if the topic may be compacted', async (t) => {
  const adviceWith = async (policy: string) =>
    (await found('records-refused', ops(read(0, { 'cleanup.policy': policy }, OWN)), shop(invalid(3, 0)))).advice;

  t.notRegex(await adviceWith('delete'), /\bkey\b/);
  t.regex(await adviceWith('compact,delete'), /\bkey\b/);
});

const LOCK = 'share.record.lock.duration.ms';
const acquires = (at: number, deliveryCount = 1) => shareFetch(at, { acquires: { from: 0, to: 9, deliveryCount } });
const acknowledges = (at: number, type: number, acknowledgeErrorCode = 0) =>
  shareAcknowledge(at, { acknowledges: { from: 0, to: 9, types: [type] }, acknowledgeErrorCode });
/** Its locks last 15 s. */
const slowWorker = (seconds: number) => worker(1, acquires(1), acknowledges(1 + seconds, ACCEPT, INVALID_RECORD_STATE));

test('a shortened lock is the cause of expiries that the old one would have prevented', async (t) => {
  const { cause, commands, codes } = await found('lock-expired', changingGroup('workers', LOCK, '30000', '15000'), slowWorker(20));

  t.regex(cause ?? '', /"ops" changed share\.record\.lock\.duration\.ms/);
  t.deepEqual(commands, [setCommand('workers', `${LOCK}=30000`)]);
  t.false(codes.includes('config-changed'));
});

test('a shortened lock is not blamed for a member that was slower than the old lock too, or that hangs', async (t) => {
  const shortening = changingGroup('workers', LOCK, '30000', '15000');
  const tooSlow = await found('lock-expired', shortening, slowWorker(40));
  const hanging = await found('lock-expired', shortening, worker(1, acquires(1)), worker(2, acquires(17, 2)));

  t.like(tooSlow, { cause: null, probableCause: null, commands: [setCommand('workers', `${LOCK}=60000`)] });
  t.like(hanging, { cause: null, probableCause: null, commands: [] });
  t.true(tooSlow.codes.includes('config-changed'));
});

test('a lock that was set below the default is only the probable cause, if its old value is unknown', async (t) => {
  const { cause, probableCause, commands } = await found('lock-expired', ops(set(0.5, LOCK, '15000', 'group:workers')), slowWorker(20));

  t.deepEqual(commands, [setCommand('workers', `${LOCK}=60000`)]);
  t.is(cause, null);
  t.regex(probableCause ?? '', /"ops" set share\.record\.lock\.duration\.ms/);
});

test('a lock that was restored or raised later gets no command', async (t) => {
  const longer = set(30, LOCK, '30000', 'group:workers');
  const restored = await found('lock-expired', changingGroup('workers', LOCK, '30000', '15000', longer), slowWorker(20));
  const raised = await found('lock-expired', ops(longer), slowWorker(20));

  t.truthy(restored.cause);
  t.deepEqual([restored.commands, raised.commands], [[], []]);
  t.regex(raised.advice, /later raised to 30 s/);
});

test('disabling the renewal of locks is the cause of their expiry', async (t) => {
  const key = 'share.renew.acknowledge.enable';
  const members = [worker(1, acquires(1), acknowledges(5, RENEW, INVALID_RECORD_STATE)), worker(2, acquires(17, 2))];
  const { cause, commands } = await found('lock-expired', changingGroup('workers', key, 'true', 'false'), ...members);

  t.regex(cause ?? '', /"ops" changed share\.renew/);
  t.deepEqual(commands, [setCommand('workers', `${key}=true`)]);
});

test('a lowered delivery limit is the cause of discarded records, unlike a raised one', async (t) => {
  const key = 'share.delivery.count.limit';
  const releasing = worker(1, acquires(1, 3), acknowledges(2, RELEASE));
  const lowered = await found('delivery-limit-reached', changingGroup('workers', key, '5', '3'), releasing);
  const raised = await found('delivery-limit-reached', changingGroup('workers', key, '2', '3'), releasing);

  t.regex(lowered.cause ?? '', /"ops" changed share\.delivery\.count\.limit/);
  t.deepEqual(lowered.commands, [setCommand('workers', `${key}=5`)]);
  t.like(raised, { cause: null, commands: [] });
  t.true(raised.codes.includes('delivery-limit-reached'));
});

const SESSION = 'consumer.session.timeout.ms';
const joins = epoch(1, { from: 0, to: 1, partitions: [0] });
const member = (...script: ScriptedExchange[]) => connectionOnPort('app', 1, script);

test('a shortened session timeout is the cause of a removal that the old one would have prevented', async (t) => {
  const shortening = changingGroup('billing', SESSION, '60000', '45000');
  const silentFor = (seconds: number) =>
    member(joins, changed(epoch(1 + seconds, { from: 1, to: 1 }), {}, { errorCode: errorCodeOf('UNKNOWN_MEMBER_ID') }));
  const brief = await found('group-unsettled', shortening, silentFor(50));
  const long = await found('group-unsettled', shortening, silentFor(70));

  t.regex(brief.cause ?? '', /"ops" changed consumer\.session\.timeout\.ms/);
  t.deepEqual(brief.commands, [setCommand('billing', `${SESSION}=60000`)]);
  t.regex(long.title, /^Session timeout \(45 s\) expired/);
  t.notRegex(long.text, /"ops"/);
});

const classicMember = member(join(1, 1), heartbeat(4), heartbeat(7));
const newMember = member(joins, epoch(6, { from: 1, to: 1 }));
const groupConfigCases: readonly (readonly [about: string, key: string, members: ScriptedConnection[], isIgnored: boolean])[] = [
  ['classic members', SESSION, [classicMember], true],
  ['classic members', 'streams.session.timeout.ms', [classicMember], true],
  ['members of the consumer protocol', 'share.session.timeout.ms', [newMember], true],
  ['members of the consumer protocol', SESSION, [newMember], false],
  [
    'members of both protocols',
    SESSION,
    [connectionOnPort('old', 2, [join(1, 1, 'member-2'), heartbeat(7, 'member-2')]), newMember],
    false,
  ],
  ['classic members that had left', SESSION, [member(join(1, 1), leave(2))], false],
  ['a refused classic member', SESSION, [member(heartbeat(7, 'member-1', errorCodeOf('UNKNOWN_MEMBER_ID')))], false],
  ['no members', SESSION, [], false],
];

for (const [about, key, members, isIgnored] of groupConfigCases) {
  test(`${key} of a group with ${about} is ${isIgnored ? '' : 'not '}reported as ignored`, async (t) => {
    const { codes } = await found('change-without-effect', ops(set(5, key, '60000', 'group:billing')), ...members);

    t.is(codes.includes('change-without-effect'), isIgnored);
    t.is(codes.includes('config-changed'), !isIgnored);
  });
}

const MIN_ISR = 'min.insync.replicas';
const refusedUntil5 = shop(write(1, TOO_FEW_REPLICAS), write(4, TOO_FEW_REPLICAS), write(6), write(20));

test('refused writes show that min.insync.replicas=1 lowered an unknown value', async (t) => {
  const { codes, commands, hasEnded } = await found('records-refused', ops(set(5, MIN_ISR, '1')), refusedUntil5);

  t.deepEqual(codes, ['records-refused', 'safety-lowered']);
  t.deepEqual(commands, [`kafka-configs --bootstrap-server BROKER --alter --topic orders --add-config ${MIN_ISR}=2`]);
  t.true(hasEnded);
});

test('min.insync.replicas that was raised again gets no command', async (t) => {
  const rows = await findingsIn([ops(set(5, MIN_ISR, '1'), set(15, MIN_ISR, '2')), refusedUntil5]);
  t.deepEqual(
    rows.flatMap(({ commands }) => commands),
    [],
  );
});

test('min.insync.replicas=2 is known to be lower only if the refusing ISR had two replicas', async (t) => {
  const isLowered = async (...before: ScriptedExchange[]) =>
    (await found('safety-lowered', ops(...before, set(5, MIN_ISR, '2')), refusedUntil5)).codes.includes('safety-lowered');

  t.true(await isLowered(ordersMetadata(0, { isrNodes: [1, 2] })));
  t.false(await isLowered(ordersMetadata(0, { isrNodes: [1] })));
  t.false(await isLowered());
});

test('a topic does not fall below a min.insync.replicas that is raised later', async (t) => {
  const shortIsr = (at: number) => ordersMetadata(at, { isrNodes: [1] });
  const refused = shop(write(1), write(6, TOO_FEW_REPLICAS));
  const raisedLater = await found('isr-shrunk', ops(shortIsr(0), set(2, MIN_ISR, '2')), refused);
  const raisedBefore = await found('isr-shrunk', ops(set(2, MIN_ISR, '2'), shortIsr(5)), refused);

  t.regex(raisedLater.title, /under-replicated/);
  t.regex(raisedBefore.title, /fell below/);
});

test('invalid configs that the broker refuses for different reasons each have their message', async (t) => {
  const refusal = (at: number, errorMessage: string) => {
    const scripted = alter(at, 'group:workers', [[LOCK, SET, '1']]);
    const result = { errorCode: errorCodeOf('INVALID_CONFIG'), errorMessage, resourceType: 32, resourceName: 'workers' };
    return changed(scripted, {}, { responses: [result] });
  };
  const rows = await findingsIn([ops(refusal(1, 'too low'), refusal(2, 'unknown name'))]);

  t.deepEqual(
    rows.map(({ cause }) => cause?.match(/"(.*)"/)?.[1]),
    ['too low', 'unknown name'],
  );
});

test('failures after a change have ended only once a comparable request succeeds', async (t) => {
  const raise = set(2, MIN_ISR, '2');
  const undo = set(5, MIN_ISR, '1');
  const outcome = (changes: ScriptedExchange[], ...later: ScriptedExchange[]) =>
    found('change-broke-requests', ops(...changes), shop(write(1), write(3, TOO_FEW_REPLICAS), ...later));

  t.like(await outcome([raise, undo]), { hasEnded: false, commands: [] });
  t.like(await outcome([raise, undo], write(6)), { hasEnded: true, commands: [] });
  t.like(await outcome([raise], write(6)), { hasEnded: true, commands: [] });
});

test('an accepted batch ends INVALID_RECORD only after its cause was removed', async (t) => {
  const lowering = set(2, DECOMPRESSED, '1000');
  const hasEnded = async (...changes: ScriptedExchange[]) =>
    (await found('change-broke-requests', ops(...changes), shop(write(1), invalid(3, GZIP), write(6)))).hasEnded;

  t.false(await hasEnded(lowering));
  t.true(await hasEnded(lowering, set(5, DECOMPRESSED, '1000000')));
});

test('MESSAGE_TOO_LARGE has ended only once a batch as large as the largest refused one is accepted', async (t) => {
  const sends = (at: number, valueBytes: number, errorCode = 0) =>
    produce(at, { 'orders-0': { records: [batch(1, { valueBytes })], errorCode } });
  const refusals = [sends(1, 2000, errorCodeOf('MESSAGE_TOO_LARGE')), sends(2, 5000, errorCodeOf('MESSAGE_TOO_LARGE'))];

  t.like(await found('records-refused', shop(...refusals, sends(3, 2000))), { hasEnded: false });
  t.like(await found('records-refused', shop(...refusals, sends(3, 5000))), { hasEnded: true });
});
