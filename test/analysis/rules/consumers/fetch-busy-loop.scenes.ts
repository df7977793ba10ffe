import { consumerConnection, everySecond, reads } from '../../../helpers/consumer-lab.ts';
import { changed, range } from '../../../helpers/group-lab.ts';
import type { Scene } from '../scene.ts';

const emptyFetchesAt = (times: readonly number[]) =>
  consumerConnection(times.map((at) => changed(reads(at, { offset: 7, count: 0, highWatermark: 7 }), { minBytes: 0 })));

export const scenes: readonly Scene[] = [
  {
    code: 'fetch-busy-loop',
    about: 'empty responses at once; not as many with records',
    trigger: [
      consumerConnection(everySecond(102, (n) => changed(reads(n / 500, { offset: 7, count: 0, highWatermark: 7 }), { minBytes: 0 }))),
    ],
    expected:
      'notice: Client "reader" sent 102 Fetch requests in a busy loop | Client "reader" fetched in a busy loop and got 102 empty responses in 200 ms. The broker does not wait for records because fetch.min.bytes is 0.',
    nearMiss: [
      consumerConnection(everySecond(102, (n) => changed(reads(n / 500, { offset: n, count: 1, highWatermark: n + 1 }), { minBytes: 0 }))),
    ],
  },
  {
    code: 'fetch-busy-loop',
    about: 'slower responses within the loop count, unlike long polls after it',
    trigger: [emptyFetchesAt([...range(150).map((n) => n * 0.002 + Math.floor(n / 10) * 0.05), 2, 2.5, 3])],
    expected: /got 150 empty responses/,
    nearMiss: [emptyFetchesAt(range(150).map((n) => n * 0.05))],
  },
  {
    code: 'fetch-busy-loop',
    about: 'a server that does not wait, unlike one that holds each request',
    trigger: [consumerConnection(range(300).map((n) => reads(n * 0.02, { offset: 7, highWatermark: 7 })))],
    expected: /^notice: Broker .* answered Fetch requests without waiting for records .* allowed a wait of 500 ms/,
    nearMiss: [consumerConnection(range(300).map((n) => ({ ...reads(n * 0.51, { offset: 7, highWatermark: 7 }), takes: 0.5 })))],
  },
];
