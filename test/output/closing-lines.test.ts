import test from 'ava';
import { runCli } from '../helpers/run-cli.ts';

const SAMPLE = 'captures/incident-max-message-bytes.pcap.gz';

const headlines = [
  [['--since', '+1h'], /^kafka-dissect: found no packets in the time range$/m],
  [['--until', '2001-01-01T00:00:00Z'], /^kafka-dissect: found no packets in the time range$/m],
  [['--since', '+10s'], /^kafka-dissect: read [1-9]\d* packets, \d+ bytes, 2026-/m],
] as const;

for (const [args, headline] of headlines) {
  test.serial(`the first closing line with ${args.join(' ')}`, async (t) => t.regex((await runCli([...args, SAMPLE])).stderr, headline));
}
