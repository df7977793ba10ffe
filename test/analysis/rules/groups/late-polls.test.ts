import test from 'ava';
import { analysed, findingsIn } from '../scene.ts';

// test/data/consumers/README.md says what happened in these recordings.

const findingsOf = (name: string) => findingsIn(`test/data/consumers/${name}.pcap.gz`);

for (const [name, interval, state, advice] of [
  ['hang-static-java', '10 s', { isOngoing: true }, /thread dump of client "slow23"/],
  ['hang-kip848-java', '15 s', { isOngoing: true }, /thread dump of client "worker16"/],
  ['hang-kip848-librdkafka-cured', '15 s', { hasEnded: true }, /"hang36".* stops polling again/],
  ['slow-handler-java', '12 s', { isOngoing: true }, /lower max\.poll\.records/],
] as const) {
  test(`the poll interval is the only cause in ${name}`, async (t) => {
    const causes = (await findingsOf(name)).filter(({ causedBy }) => causedBy === null);
    t.like(causes, [{ code: 'group-unsettled', severity: 'problem', ...state }]);
    t.is(causes.length, 1);
    t.true(causes[0]?.title?.includes(`" exceeded max.poll.interval.ms (${interval})`));
    t.regex(causes[0]?.advice ?? '', advice);
    t.notRegex(causes[0]?.advice ?? '', /session/);
  });
}

test('nobody took over a partition if another member saw no rebalance', async (t) => {
  const findings = await analysed('test/data/consumers/hang-static-java.pcap.gz');
  const stalls = findings.filter(({ row }) => row.code === 'consumer-stopped');
  t.like(stalls, [{ row: { isOngoing: true } }]);
  t.deepEqual(
    stalls.map(({ linked }) => linked.finding.doubt),
    [undefined],
  );
});
