import test from 'ava';
import { pageOf, textOf } from './page.ts';

// The broker's properties file has log.retention.hours=2, which applies again after a dynamic log.retention.ms is deleted.
const CAPTURE = 'test/data/findings/default-deleted-file-returns.pcap.gz';

test("--full adds the defaults to a broker's page, but no static value under the key of a deleted config", async (t) => {
  const configs = textOf(await pageOf(['broker', '1', '--full'], CAPTURE, null), 'Configs');
  t.regex(configs, / log\.local\.retention\.ms -2 /);
  t.regex(configs, / log\.retention\.hours 2 static/);
  t.notRegex(configs, / log\.retention\.ms 7200000/);
});
