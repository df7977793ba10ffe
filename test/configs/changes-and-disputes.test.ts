import test, { type ExecutionContext } from 'ava';
import { atOtherBroker, DEFAULT, hour, nodes, OWN, ops, retention, set, week } from '../analysis/rules/configs/config-lab.ts';
import { captureOf, type ScriptedConnection } from '../helpers/lab.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { Source } from './simulation/keys.ts';
import { printed } from './simulation/output.ts';

const day = '86400000';

/** The changes of the topic's retention, and what each broker reported if that is disputed. */
async function retentionIn(t: ExecutionContext, ...connections: ScriptedConnection[]) {
  const timeline = await printed(['timeline', '-f', 'ndjson', scratchFile(t, 'a.pcap', captureOf(...connections))]);
  const rows = timeline.split('\n').flatMap((line) => (line ? JSON.parse(line) : []));
  const history = rows.filter(({ type, resourceName }) => type === 'history' && resourceName === 'orders');

  return {
    changes: history.map(({ from, to, clientId, broker }) => [from.value, to.value, clientId, broker]),
    disputed: rows.filter(({ isDisputed }) => isDisputed).map(({ broker, value }) => `${broker}: ${value}`),
  };
}

const brokerOneOfExample = ops(
  nodes,
  retention(0.1, week),
  set(20, 'retention.ms', hour),
  retention(30, hour, OWN),
  retention(90, day, OWN),
);
const changesOfExample = [
  [week, hour, 'ops', null],
  [hour, day, null, null],
];

test.serial('the example in configs/history.ts has two changes and no dispute', async (t) => {
  const found = await retentionIn(t, brokerOneOfExample, atOtherBroker(retention(21, week)));
  t.deepEqual(found, { changes: changesOfExample, disputed: [] });
});

test.serial('the example is disputed if the second broker has the old value after 40 s', async (t) => {
  const found = await retentionIn(t, brokerOneOfExample, atOtherBroker(retention(60, week)));
  t.deepEqual(found, { changes: changesOfExample, disputed: [`1: ${week}`, `1: ${hour}`, `2: ${week}`, `1: ${day}`] });
});

test.serial("a change of one broker's own default does not explain the value of another broker", async (t) => {
  const write = set(20, 'log.retention.ms', hour, 'broker:1');
  const atBrokerOne = ops(nodes, retention(5, week, DEFAULT), write, retention(40, hour, Source.broker));

  t.deepEqual(await retentionIn(t, atBrokerOne, atOtherBroker(retention(10, week, DEFAULT))), {
    changes: [[week, hour, 'ops', '1']],
    disputed: [`1: ${week}`, `2: ${week}`, `1: ${hour}`],
  });
});

test.serial('a broker that returns to the old value shows an undo, although the other one never had the new value', async (t) => {
  const atBrokerOne = ops(nodes, retention(1, week, OWN), retention(60, week, OWN));
  const { changes } = await retentionIn(t, atBrokerOne, atOtherBroker(retention(30, hour, OWN), retention(45, week, OWN)));

  t.deepEqual(changes, [
    [week, hour, null, null],
    [hour, week, null, null],
  ]);
});
