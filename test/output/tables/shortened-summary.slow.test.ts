import test from 'ava';
import { OWN, ops, read, set, topics, week } from '../../analysis/rules/configs/config-lab.ts';
import { printed } from '../../configs/simulation/output.ts';
import { captureOf, describeAll, describeTogether, type ScriptedConnection, type ScriptedExchange } from '../../helpers/lab.ts';
import { scratchFile } from '../../helpers/scratch.ts';

const TERMINAL = { columns: 120, rows: 50 };

function client(clientId: string, host: number, script: readonly ScriptedExchange[]): ScriptedConnection {
  return { client: `10.0.1.${host}:${40_000 + host}`, script: script.map((each) => ({ ...each, clientId })) };
}

test.serial('a terminal counts the further commands of a step, and --full has them all', async (t) => {
  const names = topics(6);
  const reads = names.map((name, index) => read(1 + index / 100, { 'retention.ms': week }, OWN, name));
  const cuts = names.map((name, index) => set(5 + index / 100, 'retention.ms', '1000', name));
  const file = scratchFile(t, 'cut.pcap', captureOf(ops(...reads, ...cuts)));
  const short = await printed(['summary', file], TERMINAL);
  const full = await printed(['summary', '--full', file], TERMINAL);

  t.is(short.match(/--add-config/g)?.length, 3);
  t.regex(short, /and 3 more commands/);
  t.is(full.match(/--topic t\d --add-config retention\.ms=604800000/g)?.length, 6);
});

test.serial('beside a storm, the table of clients has the one that received the most', async (t) => {
  const poll = (at: number) => read(at, { 'retention.ms': week });
  const polls = Array.from({ length: 120 }, (_, index) => poll(1 + index / 10));
  const large = describeTogether(...topics(20).map((name) => describeAll(2, name)));
  const clients = [client('poller', 1, polls), client('one', 2, [poll(1)]), client('two', 3, [poll(1)]), client('large', 4, [large])];
  const screen = await printed(['summary', scratchFile(t, 'polls.pcap', captureOf(...clients))], TERMINAL);

  t.regex(screen, /DescribeConfigs by client.*\n.*\n.*poller.*\n.*large.*\n.*and 2 more/);
});
