import test, { type ExecutionContext } from 'ava';
import { table } from '../../../../src/analysis/queries/shared/tables/table.ts';
import { messageText } from '../../../../src/wording/message.ts';
import { changed, connectionOnPort, join, range } from '../../../helpers/group-lab.ts';
import { alter, captureOf, describeConfigs, type ScriptedConnection } from '../../../helpers/lab.ts';
import { runInProcess } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { batch, commit, fetchExchange, produce } from '../../../helpers/traffic-lab.ts';

const write = (at: number) => alter(at, `topic:t${at}`, [['compression.type', 0, 'lz4']]);

function lagging(group: string, place: string, lag: number) {
  return [
    fetchExchange(1, { [place]: { fetchOffset: 0 } }, { [place]: { highWatermark: lag } }),
    commit(2, group, { [place]: { committedOffset: 0 } }),
  ];
}

/** In each case, the rows that are shown agree in a column. `differs` says whether the omitted ones have another value. */
const cases: { command: string; title: string; words: string; connections(differs: boolean): ScriptedConnection[] }[] = [
  {
    command: 'summary',
    title: 'Config changes',
    words: 'by terraform',
    connections: (differs) => [
      connectionOnPort('terraform', 1, range(10).map(write)),
      connectionOnPort(differs ? 'ops-laptop' : 'terraform', 2, [20, 21].map(write)),
    ],
  },
  {
    command: 'summary',
    title: 'DescribeConfigs by client',
    words: 'from 10.0.0.9',
    connections: (differs) =>
      range(6).map((n) => ({
        ...connectionOnPort(
          `tool${n}`,
          n,
          range(10).map((at) => describeConfigs(10 * at + n, 'topic:orders', [])),
        ),
        client: `10.0.0.${differs && n === 5 ? 8 : 9}:${40_000 + n}`,
      })),
  },
  {
    command: 'summary',
    title: 'Rebalances',
    words: 'group billing',
    connections: (differs) =>
      range(7).map((n) => connectionOnPort('app', n, changed(join(100 * n, n + 1), { groupId: differs && n === 0 ? 'audit' : 'billing' }))),
  },
  {
    command: 'traffic',
    title: 'Consumer lag',
    words: 'topic orders',
    connections: (differs) =>
      range(22).map((n) => connectionOnPort(`app${n}`, n, lagging(`group${n}`, differs && n === 21 ? 'audit-0' : `orders-${n}`, 100 - n))),
  },
  {
    command: 'traffic',
    title: 'Producers and consumers',
    words: 'all producers use acks=all',
    connections: (differs) =>
      range(17).map((n) =>
        connectionOnPort(
          'app',
          n,
          changed(produce(n, { [`t${n}-0`]: { records: [batch(20 - n)] } }), { acks: differs && n === 16 ? 1 : -1 }),
        ),
      ),
  },
];

async function titleLine(t: ExecutionContext, command: string, title: string, connections: readonly ScriptedConnection[]) {
  const path = scratchFile(t, 'a.pcap', captureOf(...connections));
  const { stdout } = await runInProcess([command, '--no-color', path], { columns: 160, rows: 200 });
  return new RegExp(`^${title}.*`, 'm').exec(String(stdout))?.[0];
}

for (const { command, title, words, connections } of cases) {
  for (const differs of [false, true]) {
    test(`the title "${title}" ${differs ? 'lacks' : 'has'} "${words}" if an omitted row ${differs ? 'differs' : 'agrees'}`, async (t) => {
      const line = await titleLine(t, command, title, connections(differs));
      t.is(line?.includes(words), !differs, line);
    });
  }
}

test('a shortened section says that the capture lacks a value only if the omitted rows lack it too', (t) => {
  const noteOf = (lags: readonly (number | null)[]) =>
    messageText(
      table({ style: { maxRows: 2 } }, 'Groups', lags, [{ heading: 'lag', of: (lag) => lag, nounIfUnseen: 'the lag' }]).note ?? [],
    );
  t.is(noteOf([null, null, null]), "the capture doesn't show the lag");
  t.is(noteOf([null, null, 0]), '');
});
