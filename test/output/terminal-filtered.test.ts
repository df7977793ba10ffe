import test from 'ava';
import { captureOf, describeConfigs, describeTogether } from '../helpers/lab.ts';
import { runInProcess } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

/** Both topics at once. Only orders has `otherValue`. */
function poll(at: number, retention: string, otherValue: string) {
  const payments = [
    { key: 'retention.ms', value: retention, source: 1 },
    { key: 'segment.ms', value: '9000', source: 1 },
  ];
  return describeTogether(
    describeConfigs(at, 'topic:payments', payments),
    describeConfigs(at, 'topic:orders', [{ key: 'segment.ms', value: otherValue, source: 1 }]),
  );
}

const SCRIPT = [poll(1, '7000', '1'), poll(20, '7000', '2'), poll(40, '7000', '3'), poll(60, '8000', '4'), poll(80, '8000', '5')];

for (const filter of ['--key retention.ms', '--topic payments', '--topic payments --key retention.ms']) {
  test.serial(`with ${filter}, a value is printed when it is first seen or changes, whatever else changes`, async (t) => {
    const file = scratchFile(t, 'a.pcap', captureOf({ script: SCRIPT }));
    const { stdout } = await runInProcess([...filter.split(' '), '--no-color', file], { columns: 120, rows: 24 });
    const [list = ''] = stdout.toString().split(/^(?:Changes seen|The fields of)/m);
    const values = list.match(/^ +retention\.ms .*/gm)?.map((line) => line.match(/\b[78]000\b/g));
    t.deepEqual(values, [['7000'], ['7000', '8000']], list);
  });
}
