import { alter } from '../../../helpers/lab.ts';
import type { Scene } from '../scene.ts';
import { changing, ops, remove, retention, week } from './config-lab.ts';

const [SET, SUBTRACT] = [0, 3];

function subtractingDeleteFrom(list: string) {
  const edit = (at: number, op: number, value: string) => alter(at, 'topic:orders', [['cleanup.policy', op, value]]);
  return [ops(edit(1, SET, list), edit(2, SUBTRACT, 'delete'))];
}

export const scenes: readonly Scene[] = [
  {
    code: 'change-redundant',
    about: 'the same value in another spelling',
    trigger: changing('min.cleanable.dirty.ratio', '0.5', '.50'),
    expected:
      'notice: Writing min.cleanable.dirty.ratio of topic "orders" changed nothing | ' +
      'Client "ops" set min.cleanable.dirty.ratio of topic "orders", but nothing changed. The config already had the requested value.',
    nearMiss: changing('min.cleanable.dirty.ratio', '0.5', '0.05'),
  },
  {
    code: 'change-redundant',
    about: 'a DELETE of what was not set',
    trigger: [ops(retention(1, week), remove(2, 'retention.ms'))],
    expected:
      'notice: Writing retention.ms of topic "orders" changed nothing | ' +
      'Client "ops" deleted retention.ms of topic "orders", but nothing changed. ' +
      "There was no override to delete, so the value is still 604800000 (7 days, Kafka's default).",
    nearMiss: [ops(remove(2, 'retention.ms'))],
  },
  {
    code: 'change-redundant',
    about: 'a SUBTRACT of an item that was written with a space',
    trigger: subtractingDeleteFrom('compact, delete'),
    expected:
      'notice: An attempt to remove an item from cleanup.policy of topic "orders" changed nothing | ' +
      'Client "ops" subtracted from cleanup.policy of topic "orders", but nothing changed. ' +
      'SUBTRACT removes only an item that matches exactly, including its spaces, and there was none.',
    also: ['config-changed'],
    nearMiss: subtractingDeleteFrom('compact,delete'),
  },
];
