import { NOW, onPort, writeBatch } from '../producers/producer-lab.ts';
import type { Scene } from '../scene.ts';

const twoWrites = [writeBatch(1, 3, {}), writeBatch(2, 3, { timestamp: NOW + 2000 }, { baseOffset: 3 })];

export const scenes: readonly Scene[] = [
  {
    code: 'offsets-went-back',
    about: 'the same broker reuses offsets without a restart; not if it continues the log',
    trigger: [onPort(1, ...twoWrites, writeBatch(9, 1, { timestamp: NOW + 9000 }))],
    expected:
      /^notice: The offsets of topic "orders" went back \| .* 6 records .* went back from offset 6 to 0\..* may have been deleted and created again/,
    nearMiss: [onPort(1, ...twoWrites, writeBatch(9, 1, { timestamp: NOW + 9000 }, { baseOffset: 6 }))],
  },
];
