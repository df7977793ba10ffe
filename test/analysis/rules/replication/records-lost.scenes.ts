import { ordersMetadata } from '../../../helpers/cluster-lab.ts';
import type { ScriptedConnection } from '../../../helpers/lab.ts';
import { NOW, onPort, writeBatch } from '../producers/producer-lab.ts';
import type { Scene } from '../scene.ts';

/** Broker 1 acknowledges the offsets 5 to 7, and then broker 2 leads and appends at `baseOffset`. */
const failover = (baseOffset: number): ScriptedConnection[] => [
  onPort(1, ordersMetadata(0), writeBatch(1, 3, {}, { baseOffset: 5 })),
  {
    ...onPort(2, ordersMetadata(5, { leaderId: 2, leaderEpoch: 1 }), writeBatch(6, 1, { timestamp: NOW + 6000 }, { baseOffset })),
    server: '10.0.0.2:9092',
  },
];

const ACKS_1 = { acks: 1 };

/** The same leader acknowledges the offsets 5 to 7 by the topic's name, and 8 and 9 by its id. Only later does a response have both. */
const failoverAfterNameAndId = (baseOffset: number): ScriptedConnection[] => [
  onPort(1, writeBatch(1, 3, {}, { baseOffset: 5 }, ACKS_1)),
  onPort(3, { ...writeBatch(2, 2, { timestamp: NOW + 2000 }, { baseOffset: 8 }, ACKS_1), version: 13 }),
  ...failover(baseOffset).slice(1),
];

export const scenes: readonly Scene[] = [
  {
    code: 'records-lost',
    about: 'the new leader reuses offsets; not if it continues the log',
    trigger: failover(5),
    expected: /^problem: Topic "orders" lost at least 3.* broker 2.* offsets 5 to 7.* unclean.* "writer" wrote with acks=all/,
    also: ['leader-changed'],
    nearMiss: failover(8),
  },
  {
    code: 'records-lost',
    about: 'records that were written by name and by id both count',
    trigger: failoverAfterNameAndId(5),
    expected: /^problem: Topic "orders" lost at least 5 acknowledged records /,
    also: ['leader-changed'],
    nearMiss: failoverAfterNameAndId(10),
  },
];
