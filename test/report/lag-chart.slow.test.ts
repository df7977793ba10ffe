import test from 'ava';
import { maxOf } from '../../src/base/collections.ts';
import type { Report } from '../../src/output/report/report.ts';
import { connectionOnPort, listOffsets, offsetFetch, range } from '../helpers/group-lab.ts';
import { captureOf } from '../helpers/lab.ts';
import { captureFile, pageOf, removeCaptures } from './incident.ts';

test.after.always(removeCaptures);

const STALE_COMMITS = 'test/data/lag/stale-commits.pcap.gz';
const LATEST = -1;

const lagsOf = ({ charts }: Report) => charts.find(({ kind }) => kind === 'lag')?.series[0]?.values ?? [];
const peakOf = (report: Report) => maxOf(lagsOf(report), (lag) => lag ?? 0);

test('the chart has a lag that lasted for only a part of an interval, and the table of rates has the lag at the end', async (t) => {
  // The last stale commit leaves a lag of 151, and one more record is written before the next commit.
  const { report } = await pageOf(STALE_COMMITS);
  t.is(peakOf(report), 152);
  t.is(lagsOf(report).at(-1), 152);
  t.is(report.topics[0]?.consumers[0]?.lag.at(-1), 77);
});

test('the peak is that of the selected time, including the lag at its start', async (t) => {
  const peakIn = async (...options: string[]) => peakOf((await pageOf(...options, STALE_COMMITS)).report);
  t.is(await peakIn('--since', '01:45:01', '--until', '01:45:02'), 1);
  t.is(await peakIn('--since', '01:45:03'), 152);
});

test("a monitoring tool's new log end is not compared with the committed offset of its previous poll", async (t) => {
  const polls = range(10).flatMap((poll) => [
    listOffsets(10 * poll + 0.2, { timestamp: LATEST, offset: 1000 * poll + 5 }),
    offsetFetch(10 * poll + 0.3, 1000 * poll),
  ]);
  t.is(peakOf((await pageOf(captureFile(captureOf(connectionOnPort('exporter', 1, polls))))).report), 5);
});
