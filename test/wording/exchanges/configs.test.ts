import test from 'ava';
import { alter, captureOf, describeAll } from '../../helpers/lab.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';

const SET = 0;

test('a line names a config once it was written, although equal responses came before', async (t) => {
  const poll = (second: number) => describeAll(second, 'topic:orders', [{ key: 'retention.ms', value: '604800000', source: 5 }]);
  const write = alter(4, 'topic:audit', [['retention.ms', SET, '1000']]);
  const capture = scratchFile(t, 'polls.pcap', captureOf({ script: [poll(1), poll(2), poll(3), write, poll(5), poll(6)] }));

  const { stdout } = await runCli(['--api', 'all', '--format', 'line', capture]);
  const polls = stdout.split('\n').filter((line) => line.includes('topic orders'));
  t.deepEqual(
    polls.map((line) => line.includes('retention.ms=604800000')),
    [false, false, false, true, true],
  );
});
