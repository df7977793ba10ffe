import test from 'ava';
import { summary } from '../../../../src/index.ts';
import { consumerConnection, everySecond } from '../../../helpers/consumer-lab.ts';
import { connectionOnPort, heartbeat } from '../../../helpers/group-lab.ts';
import { captureOf } from '../../../helpers/lab.ts';
import { batch, commit, produce } from '../../../helpers/traffic-lab.ts';

/** Each round takes 5 s, and writes ten records to each partition. */
const ROUNDS = 100;

type Stall = [lastCommitRound: number, nextCommitRound: number];

function captureWithStalls(stalls: readonly Stall[]) {
  const writes = everySecond(ROUNDS, (round) => {
    const places = stalls.map((_, index) => [`orders-${index}`, { baseOffset: 10 * round, records: [batch(10)] }]);
    return produce(5 * round, Object.fromEntries(places));
  });
  const commits = everySecond(ROUNDS, (round) => {
    const offsetOf = ([from, to]: Stall) => 10 * (1 + (round > from && round < to ? from : round));
    const places = stalls.map((stall, index) => [`orders-${index}`, { committedOffset: offsetOf(stall) }]);
    return [commit(5 * round + 0.5, 'billing', Object.fromEntries(places)), heartbeat(5 * round + 0.7, 'member-1')];
  });
  return captureOf(connectionOnPort('writer', 999, writes), consumerConnection(commits));
}

const cases: Record<string, [first: Stall, second: Stall, lag: number]> = {
  coincide: [[20, 40], [20, 40], 400],
  overlap: [[20, 40], [25, 45], 350],
  'follow one another': [[20, 40], [60, 75], 200],
};

for (const [title, [first, second, lag]] of Object.entries(cases))
  test(`the lag of two stalls that ${title} is their largest sum at one time`, async (t) => {
    const rows = await summary(captureWithStalls([first, second]));
    const counts = rows.flatMap((row) => (row.type === 'finding' && row.code === 'consumer-stopped' ? row.count : []));
    t.deepEqual(counts, [lag]);
  });
