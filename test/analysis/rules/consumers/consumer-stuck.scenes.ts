import { commits, consumerConnection, everySecond, keepsUp, reads } from '../../../helpers/consumer-lab.ts';
import { connectionOnPort, heartbeat, join, listOffsets, offsetFetch, range } from '../../../helpers/group-lab.ts';
import { batch } from '../../../helpers/traffic-lab.ts';
import type { Scene } from '../scene.ts';

const restarts = (times: number) =>
  range(times).map((n) =>
    connectionOnPort(
      `consumer-${n}`,
      n,
      join(3 * n, n + 1, `m${n}`),
      offsetFetch(3 * n + 1, 7),
      reads(3 * n + 2, { offset: 7, count: 3, highWatermark: 10 }),
    ),
  );

export const scenes: readonly Scene[] = [
  {
    code: 'consumer-stuck',
    about: 'it prefetches and seeks back; an idle consumer repeats its offset too',
    trigger: [
      consumerConnection(
        heartbeat(0),
        everySecond(10, (n) => [
          reads(n + 1, { offset: 7, count: 20, highWatermark: 51 }),
          reads(n + 1.1, { offset: 27, count: 24, highWatermark: 51 }),
        ]),
      ),
    ],
    expected:
      /^problem: Group "billing" is stuck at offset 7 in partition 0 of topic "orders".* "reader".* 10 times in 8.9 s.* 44 records.* Probably.* a record/,
    nearMiss: [consumerConnection(everySecond(10, (n) => reads(n, { offset: 7, count: 0, highWatermark: 7 })))],
  },
  {
    code: 'consumer-stuck',
    about: 'it gets past the record; not one that works through a large batch',
    trigger: [
      consumerConnection(
        everySecond(10, (n) => reads(n, { offset: 7, count: 3, highWatermark: 10 })),
        commits(11, 10),
      ),
    ],
    expected: /^notice: .* was stuck .*then moved on\. Probably the application failed on a record\.$/,
    nearMiss: [consumerConnection(everySecond(10, (n) => reads(n, { offset: n, highWatermark: 20, records: [batch(20)] })))],
  },
  {
    code: 'consumer-stuck',
    about: 'it restarts at the committed offset; not processes that each read the topic',
    trigger: range(5).map((n) =>
      connectionOnPort(
        'reader',
        n,
        join(3 * n, n + 1),
        offsetFetch(3 * n + 1, 7),
        reads(3 * n + 2, { offset: 7, count: 3, highWatermark: 10 }),
      ),
    ),
    expected: / is stuck at offset 7 .* 5 times in 12 s/,
    nearMiss: range(5).map((n) => connectionOnPort('reader', n, reads(3 * n, { offset: 7, count: 3, highWatermark: 10 }))),
  },
  {
    code: 'consumer-stuck',
    about: 'retries on one connection after another',
    trigger: range(2).map((port) =>
      connectionOnPort(
        'reader',
        port,
        everySecond(4, (n) => reads(4 * port + n, { offset: 7, count: 3, highWatermark: 10 })),
      ),
    ),
    expected: /^problem: .* 8 times in 7 s/,
    nearMiss: range(2).map((port) =>
      connectionOnPort(
        'reader',
        port,
        everySecond(4, (n) => reads(4 * port + n, { offset: 7 + port, count: 2, highWatermark: 10 })),
      ),
    ),
  },
  {
    code: 'consumer-stuck',
    about: 'each restart has a new client id; four starts are too few',
    trigger: restarts(5),
    expected: /"billing" is stuck at offset 7.* "consumer-4".* 5 times.* Probably.* soon after offset 7/,
    nearMiss: restarts(4),
  },
  {
    code: 'consumer-stuck',
    about: 'at the first record; not a cache that asks for the start and reloads',
    trigger: [
      consumerConnection(
        listOffsets(0, { timestamp: -2, offset: 0 }),
        everySecond(5, (n) => reads(2 * n + 1, { offset: 0, count: 9, highWatermark: 9 })),
      ),
    ],
    expected: /^problem: Client "reader" is stuck at offset 0/,
    nearMiss: [
      consumerConnection(
        everySecond(5, (n) => [
          listOffsets(2 * n, { timestamp: -2, offset: 0 }),
          reads(2 * n + 1, { offset: 0, count: 9, highWatermark: 9 }),
        ]),
      ),
    ],
  },
  {
    code: 'consumer-stuck',
    about: 'beside a healthy process with its client id; not three that each retry once',
    trigger: [
      consumerConnection(everySecond(5, (n) => reads(2 * n, { offset: 7, count: 3, highWatermark: 10 }))),
      connectionOnPort('reader', 1, everySecond(40, keepsUp)),
    ],
    expected: /^problem: Client "reader" was stuck at offset 7 (?!.*moved on)/,
    // The stuck process sends its last Fetch after 8 s, and stays connected.
    also: ['fetching-stopped'],
    nearMiss: range(3).map((n) =>
      connectionOnPort(
        'reader',
        n,
        reads(n, { offset: 7, count: 3, highWatermark: 10 }),
        reads(n + 6, { offset: 7, count: 3, highWatermark: 10 }),
      ),
    ),
  },
];
