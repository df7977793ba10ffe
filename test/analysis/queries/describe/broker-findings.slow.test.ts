import test from 'ava';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { connectionOnPort, leaders, range } from '../../../helpers/group-lab.ts';
import { captureOf } from '../../../helpers/lab.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { batch, produce } from '../../../helpers/traffic-lab.ts';
import { pageOf, textOf } from './page.ts';

test("a broker's page has the finding about the errors that it returned, and their cause", async (t) => {
  const findings = textOf(await pageOf(['broker', '1'], 'captures/incident-max-message-bytes.pcap.gz'), 'Findings');
  t.regex(findings, /✖ .*Produce failed 30 times after max\.message\.bytes .* └ .*failed 30 times with MESSAGE_TOO_LARGE/);
});

test("a broker's page lacks the finding about another broker's errors", async (t) => {
  const writes = (partition: string, errorCode: number) =>
    range(20).map((second) => produce(second + 1, { [partition]: { records: [batch(1)], errorCode } }));
  const capture = captureOf(
    { ...connectionOnPort('app', 1, leaders(0, [1, 2]), writes('orders-0', errorCodeOf('MESSAGE_TOO_LARGE'))), server: '10.0.0.1:9092' },
    { ...connectionOnPort('app', 2, writes('orders-1', 0)), server: '10.0.0.2:9092' },
  );
  const file = scratchFile(t, 'a.pcap', capture);

  t.regex(textOf(await pageOf(['broker', '1'], file), 'Findings'), /MESSAGE_TOO_LARGE/);
  t.notRegex(textOf(await pageOf(['broker', '2'], file), 'Findings'), /MESSAGE_TOO_LARGE/);
});
