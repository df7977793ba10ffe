import test from 'ava';
import { request, response } from '../helpers/kafka-script.ts';
import { captureOf, type Raw } from '../helpers/lab.ts';
import { runInProcess } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

const script = [1, 2, 3].flatMap((id): Raw[] => [
  { from: 'client', at: id, bytes: request({ apiKey: 32, version: 5, correlationId: id }, [0, 1, 0]) },
  { from: 'server', at: id, bytes: response(id, [0, 1, 0]) },
]);
const ADVICE = /knows DescribeConfigs up to version 4; an update may help/g;

test('the default view names the known versions once, and has one line for each exchange of an unknown version', async (t) => {
  const { stdout, stderr } = await runInProcess([scratchFile(t, 'v5.pcap', captureOf({ script }))], { columns: 100, rows: 24 });
  t.is(stdout.toString().match(ADVICE)?.length, 1);
  t.is(stdout.toString().match(/no schema/g)?.length, 3);
  t.is(stderr.toString().match(ADVICE)?.length, 1, 'stderr is no terminal, so it has the diagnostic');
});
