import test from 'ava';
import { summary } from '../../../../src/index.ts';
import { describeAll, inOrderOfTime, type ScriptedConnection, timeAt } from '../../../helpers/lab.ts';
import { pcapFile } from '../../../helpers/packets.ts';
import { type PlainRecord, topicRecord } from '../../../helpers/record-batch.ts';
import { shifted } from '../../../live/twins.ts';
import { fetched } from '../../configs/metadata-log-lab.ts';

const TOPIC_ID = 7;
const FETCHED_AT = 60;

const int32 = (value: number) => [0, 0, 0, value];
const nodes = (...ids: number[]) => [ids.length + 1, ...ids.flatMap(int32)];

/** A PartitionRecord of version 0: partition 0 has the replicas 1 and 2, and only its leader 1 is in sync. */
const underReplicated: PlainRecord = {
  key: null,
  value: Buffer.from([
    ...[1, 3, 0, ...int32(0), ...Buffer.alloc(16, TOPIC_ID)],
    ...[...nodes(1, 2), ...nodes(1), ...nodes(), ...nodes()],
    ...[...int32(1), ...int32(0), ...int32(0), 0],
  ]),
};

/** Both captures have this connection, so their clocks can be aligned. */
const shared: ScriptedConnection = { client: '10.0.0.7:41000', script: [1, 30, 90].map((at) => describeAll(at, 'topic:payments')) };

for (const { title, ageSeconds, offsetSeconds, isApplied } of [
  { title: 'a new record counts if the clock of its capture is right', ageSeconds: 0, offsetSeconds: 0, isApplied: true },
  { title: 'a new record counts if the clock of its capture is ahead', ageSeconds: 0, offsetSeconds: 8, isApplied: true },
  { title: 'a new record counts if the clock of its capture is behind', ageSeconds: 0, offsetSeconds: -8, isApplied: true },
  { title: 'a record that is old by both clocks does not count', ageSeconds: 30, offsetSeconds: 8, isApplied: false },
]) {
  test(`metadata log in one of two captures: ${title}`, async (t) => {
    const fetch = fetched(FETCHED_AT, 'raft-client-2', [3, FETCHED_AT - ageSeconds, topicRecord('orders', TOPIC_ID), underReplicated]);
    const withLog = shifted(inOrderOfTime([shared, { client: '10.0.0.2:42000', script: [fetch] }]), offsetSeconds);

    const rows = await summary([pcapFile(inOrderOfTime([shared])), pcapFile(withLog)]);
    const times = rows.flatMap((row) => (row.type === 'finding' && row.code === 'isr-shrunk' ? [row.firstTime?.slice(0, 19)] : []));
    t.deepEqual(times, isApplied ? [timeAt(FETCHED_AT + offsetSeconds).slice(0, 19)] : []);
  });
}
