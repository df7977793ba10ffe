import test from 'ava';
import { summary } from '../../src/index.ts';
import { runCli } from '../helpers/run-cli.ts';

const FAR = 'test/data/network/far-at-client.pcap.gz';

test('at a client 80 ms away, the broker is timed with and without the round trip', async (t) => {
  const produce = (await summary(FAR)).filter((row) => row.type === 'api').find(({ apiName }) => apiName === 'Produce');
  t.deepEqual(
    [produce?.brokerMs?.p50, produce?.atBrokerMs?.p50].map((millis) => Math.round(millis ?? 0)),
    [88, 8],
  );
});

test('show gives the round trip', async (t) => {
  const { stdout } = await runCli(['show', '9', '--api', 'Produce', '-f', 'tree', FAR]);
  t.regex(stdout, /round trip +at least 80\.\d+ ms.*\n.*from the capture point: 80\.\d+ ms/);
});
