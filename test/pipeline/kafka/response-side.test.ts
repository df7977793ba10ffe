import test from 'ava';
import { captureOf } from '../../helpers/lab.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { batch, fetchExchange } from '../../helpers/traffic-lab.ts';

test('the records of a Fetch response are counted although it is larger than --max-frame', async (t) => {
  // The second batch lies beyond the first TCP segment, which is kept even of a frame that is too large.
  const records = [batch(4, { valueBytes: 20_000 }), batch(3, { offset: 4 })];
  const fetch = fetchExchange(1, {}, { 'orders-0': { records } });
  const path = scratchFile(t, 'fetch.pcap', captureOf({ script: [fetch] }));

  const { stdout } = await runCli(['traffic', '--max-frame', '1000', path]);
  t.regex(stdout, /"type":"flow".*"records":7,/);
});
