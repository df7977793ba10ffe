import { ordersMetadata } from '../../cluster-lab.ts';
import type { ScriptedConnection } from '../../lab.ts';
import type { Scene } from '../scene.ts';
import { NOW, onPort, writeBatch } from './producer-lab.ts';

/** Broker 1 acknowledges the offsets 5 to 7, and then broker 2 leads and appends at `baseOffset`. */
const failover = (baseOffset: number): ScriptedConnection[] => [
  onPort(1, ordersMetadata(0), writeBatch(1, 3, {}, { baseOffset: 5 })),
  {
    ...onPort(2, ordersMetadata(5, { leaderId: 2, leaderEpoch: 1 }), writeBatch(6, 1, { timestamp: NOW + 6000 }, { baseOffset })),
    server: '10.0.0.2:9092',
  },
];

export const scenes: readonly Scene[] = [
  {
    code: 'records-lost',
    about: 'the new leader reuses offsets; not if it continues the log',
    trigger: failover(5),
    script:
      /^problem: Topic "orders" lost at least 3 acknowledged records .*"writer" wrote with acks=all.* offsets 5 to 7.* broker 2.* unclean/,
    also: ['leader-changed'],
    nearMiss: failover(8),
  },
];
