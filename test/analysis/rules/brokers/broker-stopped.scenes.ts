import { connectionFrom, exchange, ordersMetadata } from '../../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { idOf } from '../../../helpers/traffic-lab.ts';
import type { Scene } from '../scene.ts';
import { BROKER_3, follower, heldBack, monitor, write } from './broker-lab.ts';

const closedAt = (at: number, closedBy: 'client' | 'server' = 'server') =>
  ['a', 'b', 'c'].map((id) => connectionFrom(id, [ordersMetadata(at - 5)], { server: BROKER_3, closedBy, closedAt: at }));
const refusedAt = (at: number) => connectionFrom('a', [], { server: BROKER_3, syn: 'refused', closedAt: at });
const servedAt = (...times: number[]) =>
  connectionFrom(
    'a',
    times.map((at) => ordersMetadata(at)),
    { server: BROKER_3 },
  );
const heartbeat = (wantShutDown: boolean) =>
  connectionFrom(
    '3',
    [
      exchange(
        8,
        'BrokerHeartbeat',
        0,
        { brokerId: 3, brokerEpoch: 1, currentMetadataOffset: 1, wantFence: false, wantShutDown },
        { isCaughtUp: true, isFenced: false, shouldShutDown: wantShutDown },
      ),
    ],
    { server: '10.0.0.7:9093' },
  );
const registration = connectionFrom(
  '3',
  [
    exchange(
      40,
      'BrokerRegistration',
      0,
      { brokerId: 3, clusterId: 'cluster-a', incarnationId: idOf('3'), listeners: [], features: [], rack: null },
      { brokerEpoch: 2 },
    ),
  ],
  { server: '10.0.0.7:9093' },
);
const stoppedTwice = [monitor, ...closedAt(10), refusedAt(11), ...closedAt(30), refusedAt(31), servedAt(40)];

export const scenes: readonly Scene[] = [
  {
    code: 'broker-stopped',
    about: 'closes all connections and refuses the next, unlike one that goes on accepting',
    trigger: [monitor, ...closedAt(10), refusedAt(12), servedAt(20)],
    expected: /^problem: Broker 3 stopped, .* \(10.0.0.3:9092\) closed all .* 1 connection attempt failed.* back within 10 s/,
    nearMiss: [monitor, ...closedAt(10), servedAt(12)],
  },
  {
    code: 'broker-stopped',
    about: 'stays down, unlike one that keeps a connection',
    trigger: [monitor, ...closedAt(10), refusedAt(12)],
    expected: /^problem: .* The capture does not show the broker coming back\.$/,
    nearMiss: [monitor, ...closedAt(10), refusedAt(12), servedAt(4, 30)],
  },
  {
    code: 'broker-stopped',
    about: 'is not called gone if it registers with the controller again',
    trigger: [monitor, ...closedAt(10), refusedAt(12), registration],
    expected: /^problem: .* 1 connection attempt failed\.$/,
    nearMiss: [monitor, registration],
  },
  {
    code: 'broker-stopped',
    about: 'a second and shorter stop does not hide the first, and clients that leave are none',
    trigger: stoppedTwice,
    expected: /^problem: .* was back within 15 s\.$/,
    nearMiss: [monitor, ...closedAt(10, 'client')],
  },
  {
    code: 'broker-stopped',
    about: 'a second and longer stop is reported too',
    trigger: [...stoppedTwice.slice(0, -1), servedAt(55)],
    expected: /^problem: .* was back within 25 s\.$/,
    nearMiss: [monitor, refusedAt(31), servedAt(55)],
  },
  {
    code: 'broker-stopped',
    about: 'a controlled shutdown is a notice',
    trigger: [monitor, heartbeat(true), ...closedAt(10), refusedAt(12), servedAt(20)],
    expected: /^notice: Broker 3 .* controlled shutdown\. The broker was back within 12 s\.$/,
    nearMiss: [monitor, heartbeat(false)],
  },
  {
    code: 'broker-stopped',
    about: "the handover shows without the controller's traffic",
    trigger: [
      monitor,
      connectionFrom('shop', [write(8, { errorCode: errorCodeOf('NOT_LEADER_OR_FOLLOWER') })], { server: BROKER_3 }),
      ...closedAt(10),
      refusedAt(12),
    ],
    expected: /^notice: Broker 3 .* controlled shutdown/,
    nearMiss: [monitor, connectionFrom('shop', [write(8, { errorCode: errorCodeOf('NOT_LEADER_OR_FOLLOWER') })], { server: BROKER_3 })],
  },
  {
    code: 'broker-stopped',
    about: 'seen from its leader, unlike a follower that leaves without holding anything up',
    trigger: [monitor, follower([1, 3, 5], {}), heldBack],
    expected: /^problem: Broker 3 .* stopped fetching as a follower .* One Produce request of client "shop" waited 10 s/,
    also: ['answers-slow'],
    nearMiss: [monitor, follower([1, 3, 5], {}), connectionFrom('shop', [write(6)])],
  },
];
