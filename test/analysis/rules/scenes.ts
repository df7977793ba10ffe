import { brokerScenes } from './broker-scenes.ts';
import { configScenes } from './config-scenes.ts';
import { connectionScenes } from './connection-scenes.ts';
import { errorScenes } from './error-scenes.ts';
import { groupScenes } from './group-scenes.ts';
import { networkScenes } from './network-scenes.ts';
import { producerScenes } from './producer-scenes.ts';
import { shareScenes } from './share-scenes.ts';
import { trafficScenes } from './traffic-scenes.ts';
import { transactionScenes } from './transaction-scenes.ts';

export const scenes = [
  ...brokerScenes,
  ...connectionScenes,
  ...networkScenes,
  ...errorScenes,
  ...configScenes,
  ...groupScenes,
  ...trafficScenes,
  ...shareScenes,
  ...producerScenes,
  ...transactionScenes,
];
