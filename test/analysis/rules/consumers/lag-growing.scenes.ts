import { createTopic, deleteTopic } from '../../../helpers/cluster-lab.ts';
import { commits, commitsAll, consumerConnection, endAt, everySecond, reads, writer, writerFor } from '../../../helpers/consumer-lab.ts';
import { connectionOnPort, leaders } from '../../../helpers/group-lab.ts';
import { describeShareOffsets } from '../../../helpers/share-lab.ts';
import { topicNames } from '../../../helpers/traffic-lab.ts';
import type { Scene } from '../scene.ts';
import { otherClient } from './share-group-lab.ts';

const lagging = (lagAt: (second: number) => number, seconds = 40) => [
  writerFor(seconds),
  consumerConnection(everySecond(seconds, (n) => commits(n + 0.5, endAt(n) - lagAt(n)))),
];

const reports = (from: number, to: number) =>
  otherClient(
    'ops',
    topicNames(0, 'orders'),
    describeShareOffsets(1, { startOffset: 0, lag: from }),
    describeShareOffsets(41, { startOffset: 9, lag: to }),
  );

/** The log of the old topic ends at 5,000, and that of the new one begins at 0 after 10 s. */
const recreated = (lagAt: (second: number) => number) => [
  connectionOnPort('admin', 5, deleteTopic(9.7), createTopic(9.9)),
  consumerConnection(
    everySecond(10, (n) => [reads(n, { offset: 5000, count: 0, highWatermark: 5000 }), commits(n + 0.5, 5000)]),
    everySecond(30, (n) => [reads(n + 10, { offset: 10 * n, count: 10, highWatermark: endAt(n) }), commits(n + 10.5, endAt(n) - lagAt(n))]),
  ),
];

export const scenes: readonly Scene[] = [
  {
    code: 'lag-growing',
    about: 'in a topic that was created again, only its new offsets count',
    trigger: recreated((n) => 5 * n),
    expected: /grew from 0 to 145 records in 29 s.* producers wrote 290 records/,
    also: ['topic-replaced'],
    nearMiss: recreated(() => 0),
  },
  {
    code: 'lag-growing',
    about: 'half the speed of the producer; not the saw-tooth of rare commits',
    trigger: lagging((n) => 5 * n, 130),
    expected: /^problem: Group "billing".* "orders".* from 15 to 645 records in 2\.1 min.* commits.* wrote 1,260 records/,
    nearMiss: [writer, consumerConnection([0, 12, 24].map(commitsAll))],
  },
  {
    code: 'lag-growing',
    about: 'a short growth may be a burst',
    trigger: lagging((n) => 5 * n),
    expected: /^notice: .* from 0 to 195 records in 39 s.* too short to tell a burst of writes from a consumer that is too slow\.$/,
    nearMiss: lagging(() => 0),
  },
  {
    code: 'lag-growing',
    about: 'a short growth, but the backlog is over a minute of writes',
    trigger: [consumerConnection(everySecond(20, (n) => reads(n, { offset: 5 * n, count: 5, highWatermark: 500 + endAt(n) })))],
    expected: /^problem: .* from 510 to 605 records in 19 s/,
    nearMiss: lagging(() => 0),
  },
  {
    code: 'lag-growing',
    about: 'after a recovery, it falls behind for longer than a burst lasts',
    trigger: lagging((n) => (n <= 50 ? Math.max(0, Math.min(9 * n, 1800 - 36 * n)) : 2 * (n - 50)), 200),
    expected: /^problem: .* The lag has since risen to 298\.$/,
    nearMiss: lagging(() => 0),
  },
  {
    code: 'lag-growing',
    about: 'it catches up again; one pause is no trend',
    trigger: lagging((n) => (n <= 20 ? 5 * n : Math.max(0, 300 - 10 * n))),
    expected: /^notice: .* to 100 records in 20 s.* The lag was back at 10 after another 9 s\.$/,
    nearMiss: [writer, consumerConnection(everySecond(10, commitsAll), commits(30.5, 110), commits(31.5, 200), commitsAll(39))],
  },
  {
    code: 'lag-growing',
    about: 'a lag that falls back to a high level has not been caught up',
    trigger: [
      consumerConnection(
        everySecond(32, (n) => reads(n, { offset: n <= 20 ? 5 * n : 20 * n - 300, count: 5, highWatermark: 1000 + endAt(n) })),
      ),
    ],
    expected: /^notice: .* to 1,110 records .* The lag was back at 1,020 after another 9 s\.$/,
    nearMiss: lagging(() => 0),
  },
  {
    code: 'lag-growing',
    about: 'it catches up, and falls behind again',
    trigger: lagging((n) => (n <= 20 ? 5 * n : n < 30 ? Math.max(0, 500 - 20 * n) : 9 * (n - 30))),
    expected: /^notice: .* back at 0 after another 5 s\. The lag has since risen to 81\. .* whether the lag will fall this time too\.$/,
    nearMiss: lagging(() => 0),
  },
  {
    code: 'lag-growing',
    about: 'the capture has the commits of only some partitions',
    trigger: [...lagging((n) => 5 * n, 130), connectionOnPort('admin', 5, leaders(0, [1, 1, 1]))],
    expected: /wrote 1,260 records\. These figures cover 1 of the topic's 3 partitions\.$/,
    nearMiss: lagging(() => 0),
  },
  {
    code: 'lag-growing',
    about: 'by fetch offsets where another broker gets the commits; a large, steady lag is none',
    trigger: [consumerConnection(everySecond(130, (n) => reads(n, { offset: 5 * n, count: 5, highWatermark: endAt(n) })))],
    expected: /^problem: Client "reader" fell 655 records behind on topic "orders" .* grew from 25 to 655 records/,
    nearMiss: [consumerConnection(everySecond(20, (n) => reads(n, { offset: 10 * n, count: 10, highWatermark: 1e6 + endAt(n) })))],
  },
  {
    code: 'lag-growing',
    about: 'beside a healthy process with its client id; not a growth that is smaller than one commit',
    trigger: [
      consumerConnection(everySecond(130, (n) => reads(n, { offset: 5 * n, count: 5, highWatermark: endAt(n) }))),
      connectionOnPort(
        'reader',
        1,
        everySecond(130, (n) => reads(n + 0.2, { offset: 10 * n + (n % 2), count: 9, highWatermark: endAt(n) })),
      ),
    ],
    expected: /^problem: Client "reader" fell 655 records behind/,
    nearMiss: [writer, consumerConnection(everySecond(4, (n) => commits(10 * n + 0.5, endAt(10 * n) - 8 * n)))],
  },
  {
    code: 'lag-growing',
    about: 'the lag that a broker reports for a share group; not a small change of a large lag',
    trigger: [reports(270, 530)],
    expected: /^notice:.* share group "workers".* 270 records in partition 0 of topic "orders".* 530 after 40 s/,
    nearMiss: [reports(5000, 5260)],
  },
];
