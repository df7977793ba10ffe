import { everySecond, writes } from '../../../helpers/consumer-lab.ts';
import { connectionOnPort } from '../../../helpers/group-lab.ts';
import { timeAt } from '../../../helpers/lab.ts';
import type { Scene } from '../scene.ts';

function delayed(ageAt: (second: number) => number, takes: number, clientId = 'writer', seconds = 20) {
  return [
    connectionOnPort(
      clientId,
      0,
      everySecond(seconds, (n) => ({ ...writes(n, 10 * n, { timestamp: Date.parse(timeAt(n)) - 1000 * ageAt(n) }), takes })),
    ),
  ];
}

/** Sends a batch at each of these seconds, with the age that is given for it. */
function sentAt(ages: Readonly<Record<number, number>>) {
  const script = Object.entries(ages).map(([second, age], index) => ({
    ...writes(Number(second), 10 * index, { timestamp: Date.parse(timeAt(Number(second))) - 1000 * age }),
    takes: 2,
  }));
  return [connectionOnPort('writer', 0, script)];
}

const risesAfter100 = (second: number) => Math.max((second % 2) / 5, (second - 100) / 2);

export const scenes: readonly Scene[] = [
  {
    code: 'producer-backlog',
    about: 'records wait longer and longer; not a clock that is off',
    trigger: delayed((n) => n / 2, 0.9),
    expected:
      /^problem: .* \| Client "writer" built up a backlog\. The age of the records when they were sent grew by 9.5 s within 19 s\.$/,
    nearMiss: delayed(() => 60, 0.9),
  },
  {
    code: 'producer-backlog',
    about: 'it clears; an idle producer that copies event times has none',
    trigger: delayed((n) => (n < 15 ? n / 2 : 0), 0.9),
    expected: /^problem: .*The backlog cleared 1 s after its peak\.$/,
    nearMiss: delayed((n) => n / 2, 0.002),
  },
  {
    code: 'producer-backlog',
    about: 'not in Kafka Streams, which copies the timestamps of its input',
    trigger: delayed((n) => n / 2, 0.9, 'stats-producer'),
    expected: /^problem: /,
    nearMiss: delayed((n) => n / 2, 0.9, 'stats-StreamThread-1-producer'),
  },
  {
    code: 'producer-backlog',
    about: 'the waits before the rise do not count',
    trigger: delayed(risesAfter100, 0.9, 'writer', 120),
    expected: /^problem: /,
    nearMiss: delayed(risesAfter100, 0.2, 'writer', 120),
  },
  {
    code: 'producer-backlog',
    about: 'it has not cleared if it builds up again',
    trigger: delayed((n) => (n < 13 ? n / 2 : 0.8 * (n - 13)), 0.9),
    expected: /grew by 6 s within 12 s\.$/,
    nearMiss: delayed(() => 0, 0.9),
  },
  {
    code: 'producer-backlog',
    about: 'it sends rarely, and each wait is longer; not a single pause',
    trigger: sentAt({ 0: 0.1, 3: 0.2, 7: 4, 16: 9 }),
    expected: /grew by 8\.8 s within 13 s\.$/,
    nearMiss: sentAt({ 0: 0.1, 3: 0.2, 7: 0.3, 16: 9 }),
  },
];
