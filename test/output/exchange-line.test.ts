import test from 'ava';
import { unanswered } from '../helpers/cluster-lab.ts';
import { captureOf, cutResponse, describeConfigs, metadata, type ScriptedConnection } from '../helpers/lab.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { pageOf } from '../report/incident.ts';

const readAt = (at: number) => describeConfigs(at, 'topic:orders', [{ key: 'retention.ms', value: '1000' }]);
/** Makes the capture last 60 s. */
const monitor = { client: '10.0.0.8:40000', script: [metadata(0, []), metadata(60, [])] };

const cases: readonly (readonly [about: string, connection: ScriptedConnection, isBad: boolean])[] = [
  ['a request that is in flight at the end of the capture', { script: [unanswered(readAt(60))], closedBy: null }, false],
  ['a request that is overdue at the end of the capture', { script: [unanswered(readAt(1))], closedBy: null }, true],
  ['a response that is cut off by the end of the capture', { script: cutResponse(readAt(60), 0.8), closedBy: null }, false],
  ['a response that is cut off by the broker', { script: cutResponse(readAt(1), 0.8), closedBy: 'server' }, true],
];

for (const [about, connection, isBad] of cases) {
  test(`the report ${isBad ? 'marks' : 'does not mark'} as a failure ${about}`, async (t) => {
    const { report } = await pageOf(scratchFile(t, 'a.pcap', captureOf(monitor, connection)));
    t.is(report.exchanges.find(({ api }) => api === 'DescribeConfigs')?.isBad, isBad);
  });
}
