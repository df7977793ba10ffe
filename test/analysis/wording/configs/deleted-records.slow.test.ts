import test from 'ava';
import { deleteTopic, exchange } from '../../../helpers/cluster-lab.ts';
import type { ScriptedExchange } from '../../../helpers/lab.ts';
import { batch, fetchExchange, produce, topicNames, topicsOf } from '../../../helpers/traffic-lab.ts';
import { hour, OWN, oncall, ops, read, retention, set, week } from '../../rules/configs/config-lab.ts';
import { findingsIn } from '../../rules/scene.ts';

const KEY = 'retention.ms';
const CUT = [retention(1, week, OWN), set(100, KEY, '1000')];
const UNDO = set(200, KEY, week);

const written = (at: number, logStartOffset: number, more = {}) =>
  produce(at, { 'orders-0': { records: [batch(1)], baseOffset: 1000 + at, logStartOffset, ...more } });
const fetched = (at: number, logStartOffset: number, more = {}) =>
  fetchExchange(at, { 'orders-0': {} }, { 'orders-0': { highWatermark: 1000, logStartOffset } }, more);

function listed(at: number, offset: number): ScriptedExchange {
  const request = { replicaId: -1, isolationLevel: 0, topics: topicsOf({ 'orders-0': { timestamp: -2, currentLeaderEpoch: -1 } }) };
  return exchange(at, 'ListOffsets', 5, request, { topics: topicsOf({ 'orders-0': { timestamp: -1, offset, leaderEpoch: 0 } }) });
}

function recordsDeleted(at: number, offset: number): ScriptedExchange {
  const topics = topicsOf({ 'orders-0': { offset, lowWatermark: offset } });
  return exchange(at, 'DeleteRecords', 1, { topics, timeoutMs: 1000 }, { topics });
}

/** The text of the first retention-cut. */
async function cutText(writes: readonly ScriptedExchange[], traffic: readonly ScriptedExchange[]): Promise<string> {
  const findings = await findingsIn([ops(...writes), oncall(...traffic)]);
  return findings.find(({ code }) => code === 'retention-cut')?.text ?? 'no cut';
}

const MOVES: Readonly<Record<string, readonly ScriptedExchange[]>> = {
  'Produce responses': [written(99, 10), written(150, 60)],
  'a Produce and a ListOffsets response': [written(99, 10), listed(150, 60)],
  'a name and a topic id': [topicNames(2, 'orders'), written(99, 10), fetched(150, 60, { version: 13 })],
  'a refused Produce': [written(99, 10), written(150, 60, { errorCode: 59 })],
  'two moves': [fetched(99, 10), fetched(120, 30), fetched(150, 60)],
  'a move before DeleteRecords': [fetched(99, 10), fetched(120, 60), recordsDeleted(130, 80)],
};

for (const [name, traffic] of Object.entries(MOVES)) {
  test(`a cut counts the deleted records from ${name}`, async (t) => {
    t.regex(await cutText([...CUT, UNDO], traffic), /\. 50 records were deleted: .* from 10 to 60\. Client "ops" undid/);
  });
}

const UNRELATED: Readonly<Record<string, readonly ScriptedExchange[]>> = {
  'a log start that stays': [written(99, 10), written(150, 10)],
  'a move before the cut': [written(50, 10), written(99, 60), written(150, 60)],
  'a move after the undo': [written(99, 10), written(202, 10), written(205, 60)],
  'a move by DeleteRecords': [written(99, 10), recordsDeleted(120, 60), written(150, 60)],
  'a move that a Fetch showed before the response to DeleteRecords': [written(99, 10), fetched(119, 60), recordsDeleted(120, 60)],
  'a move in a later topic of the same name': [written(99, 10), deleteTopic(110), written(130, 0), written(150, 60)],
};

for (const [name, traffic] of Object.entries(UNRELATED)) {
  test(`a cut claims no loss from ${name}`, async (t) => {
    const text = await cutText([...CUT, UNDO], traffic);

    t.regex(text, /cut retention\.ms/);
    t.notRegex(text, /\d records were deleted/);
  });
}

test('a move that may lie outside the cut is reported with that doubt', async (t) => {
  t.regex(
    await cutText([...CUT, UNDO], [written(5, 10), written(900, 60)]),
    /50 records were deleted.*does not show whether the new value/,
  );
});

test('a loss mentions that retention was deleting records anyway', async (t) => {
  t.regex(await cutText(CUT, [written(50, 5), written(99, 10), written(150, 60)]), /50 records were deleted.*may have expired anyway/);
});

test('the offsets of a compacted topic are an upper bound', async (t) => {
  const writes = [read(1, { [KEY]: week, 'cleanup.policy': 'compact,delete' }, OWN), set(100, KEY, '1000')];
  t.regex(await cutText(writes, [written(99, 10), written(150, 60)]), /Up to 50 records were deleted/);
});

test('a large deletion keeps its time among many small ones', async (t) => {
  const later = Array.from({ length: 40 }, (_, index) => written(300 + index, 511 + index));
  t.regex(await cutText([...CUT, UNDO], [written(99, 10), written(150, 510), written(250, 510), ...later]), /\. 500 records were deleted/);
});

test('the cut of a default counts only the topics that inherit it', async (t) => {
  const cut = [read(2, { 'log.retention.ms': week }, 3, 'broker:'), set(100, 'log.retention.ms', hour, 'broker:')];
  const traffic = [written(99, 10), written(150, 60)];

  t.regex(await cutText([retention(1, week, 3), ...cut], traffic), /50 records were deleted: .* from 10 to 60\. Brokers delete/);
  t.regex(await cutText(cut, traffic), /50 records were deleted.*does not show whether the new value/);
  t.regex(await cutText([retention(1, week, OWN), ...cut], traffic), /\(1 hour\)\. Brokers delete/);
});

test('without the old value, only an emptied log shows that a change was a cut', async (t) => {
  const write = [set(100, KEY, '1000')];

  t.regex(await cutText(write, [fetched(99, 10), fetched(150, 1000)]), /990 records were deleted/);
  t.is(await cutText(write, [fetched(99, 10), fetched(150, 60)]), 'no cut');
});

test('an outcome names the client that restored the old value after another one had overwritten the cut', async (t) => {
  t.regex(
    await cutText([...CUT, set(110, KEY, hour)], [UNDO]),
    /"ops" overwrote the change 10 s later\. Client "oncall" restored the old value/,
  );
});
