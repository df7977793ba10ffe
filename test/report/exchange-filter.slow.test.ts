import test from 'ava';
import type { Report } from '../../src/output/report/report.ts';
import { exchangeFilter } from '../../src/report/exchange-filter.ts';
import { connectionOnPort } from '../helpers/group-lab.ts';
import { alter, captureOf } from '../helpers/lab.ts';
import { batch, produce } from '../helpers/traffic-lab.ts';
import { captureFile, pageOf, removeCaptures } from './incident.ts';

test.after.always(removeCaptures);

const SET = 0;

const found = (report: Report, search: string) => report.exchanges.filter(exchangeFilter(report, { search, failed: '', time: '' }));

test('a search for key=value finds exactly that value, with or without spaces', async (t) => {
  const { report } = await pageOf('captures/incident-orders-retention.pcap.gz');
  t.deepEqual(found(report, 'retention.ms=360000'), []);
  t.is(found(report, 'orders retention.ms=3600000').length, 19);
  t.is(found(report, 'orders retention.ms = 3600000').length, 19);
});

test("a search for key=value finds the whole key, and the settings in a write's row", async (t) => {
  const change = alter(1, 'broker:1', [['log.retention.ms', SET, '1209600000']]);
  const write = produce(2, { 'orders-0': { records: [batch(1)] } });
  const { report } = await pageOf(captureFile(captureOf(connectionOnPort('app', 1, change, write))));

  const counts = (...searches: string[]) => searches.map((search) => found(report, search).length);
  t.deepEqual(counts('log.retention.ms=1209600000 Alter', 'retention.ms=1209600000 Alter', 'retention.ms='), [1, 0, 0]);
  t.deepEqual(counts('acks=all', 'acks=', 'acks=al', 'cks=all'), [1, 1, 0, 0]);
});
