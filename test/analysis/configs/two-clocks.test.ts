import test from 'ava';
import { timeline } from '../../../src/index.ts';
import { alter, captureOf, describeConfigs, metadata, type ScriptedExchange } from '../../helpers/lab.ts';

const KEY = 'retention.ms';
const brokers = metadata(0, [
  [1, '10.0.0.1', 9092],
  [2, '10.0.0.2', 9092],
]);
const read = (at: number, value: string) => describeConfigs(at, 'topic:orders', [{ key: KEY, value, source: 1 }]);
const write = (at: number, value: string) => alter(at, 'topic:orders', [[KEY, 0, value]]);
const atBroker = (id: number, ...script: ScriptedExchange[]) => ({
  client: `10.0.0.9:${id}0000`,
  server: `10.0.0.${id}:9092`,
  script: [brokers, ...script],
});

const writes = atBroker(2, write(1, '1000'), write(2, '2000'), write(3, '3000'));

async function valuesIn(...captures: Uint8Array[]) {
  return (await timeline(captures)).flatMap((row) => (row.type === 'history' ? [row.to.value] : []));
}

test('a read within the clock error of a write in another capture does not undo that write', async (t) => {
  // Each read precedes a write, but its clock is 50 ms ahead. The value 1500 was written through a third broker.
  const reads = atBroker(1, read(0.5, '500'), read(2.04, '1500'), read(3.04, '2000'), read(4, '3000'));
  t.deepEqual(await valuesIn(captureOf(reads), captureOf(writes)), ['1000', '2000', '3000']);
});

test('a value that is read within the clock error is a change once it is read again, or if there is one clock', async (t) => {
  const reads = [read(0.5, '500'), read(3.04, '3500')];
  const expected = ['1000', '2000', '3000', '3500'];
  t.deepEqual(await valuesIn(captureOf(atBroker(1, ...reads, read(30, '3500'))), captureOf(writes)), expected);
  t.deepEqual(await valuesIn(captureOf(atBroker(1, ...reads), writes)), expected);
});

test('if a read within the clock error is the last one, the write is marked as in conflict with it', async (t) => {
  const rows = await timeline([captureOf(atBroker(1, read(0.5, '500'), read(3.04, '3500'))), captureOf(writes)]);
  t.like(
    rows.findLast((row) => row.type === 'history'),
    { to: { value: '3000' }, conflictingRead: { value: '3500' } },
  );
});
