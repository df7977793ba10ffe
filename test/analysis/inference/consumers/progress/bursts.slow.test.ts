import test from 'ava';
import { traffic } from '../../../../../src/index.ts';
import { commits, consumerConnection } from '../../../../helpers/consumer-lab.ts';
import { connectionOnPort, range } from '../../../../helpers/group-lab.ts';
import { captureOf } from '../../../../helpers/lab.ts';
import { batch, produce } from '../../../../helpers/traffic-lab.ts';

/** A trickle, and a burst every 100 s: 10 records a second on average. */
const writtenAt = (second: number) => (second % 100 < 10 ? 91 : 1);

async function stateAfter(seconds: number, { rate, backlog }: { rate: number; backlog: number }) {
  const writes = [];
  const sentCommits = [];
  let logEnd = backlog;
  let offset = 0;
  for (const second of range(seconds)) {
    writes.push(produce(second, { 'orders-0': { baseOffset: logEnd, records: [batch(writtenAt(second))] } }));
    logEnd += writtenAt(second);
    offset = Math.min(logEnd, offset + rate);
    if (second % 5 === 0) sentCommits.push(commits(second + 0.5, offset));
  }

  const writer = { ...connectionOnPort('writer', 9, writes), client: '10.0.0.8:40000' };
  const rows = await traffic(captureOf(writer, consumerConnection(sentCommits)));
  return rows.find((row) => row.type === 'group')?.progress;
}

const cases = {
  'is too slow': { rate: 5, backlog: 0, states: ['falls-behind'] },
  'works off a backlog': { rate: 15, backlog: 20_000, states: ['catches-up'] },
  'works off each burst before the next': { rate: 15, backlog: 0, states: ['keeps-up', 'unknown'] },
};

for (const [title, consumer] of Object.entries(cases))
  test(`bursts of writes don't change the trend of a consumer that ${title}`, async (t) => {
    const states = await Promise.all(range(10).map((step) => stateAfter(602 + 10 * step, consumer)));
    t.deepEqual([...new Set(states)].sort(), consumer.states);
  });
