import { createTopic, deleteTopic, exchange, OK } from '../../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import type { ScriptedConnection } from '../../../helpers/lab.ts';
import { adminRequest, ops } from '../requests/request-lab.ts';
import type { Scene } from '../scene.ts';

/** An AlterClientQuotas request for two users. The response lists the entries in the reverse order of the request. */
function twoQuotas(errorCode: number): ScriptedConnection {
  const entry = (entityName: string, code: number) => ({
    entity: [{ entityType: 'user', entityName }],
    ops: [{ key: 'request_percentage', value: 5, remove: false }],
    ...OK,
    errorCode: code,
  });
  const entries = [entry('ann', 42), entry('bob', errorCode)];
  return ops(exchange(2, 'AlterClientQuotas', 1, { entries }, { entries: entries.toReversed() }));
}

export const scenes: readonly Scene[] = [
  {
    code: 'cluster-changed',
    about: 'a trial that ends with other configs',
    trigger: [ops(createTopic(1, { 'retention.ms': '1000' }), deleteTopic(2), createTopic(3, { 'retention.ms': '2000' }))],
    expected:
      'notice: Topic "orders" was deleted and created again | Client "ops" deleted topic "orders", and created it again 1 s later. The records of the old topic are gone. In the new topic, retention.ms went from 1000 (1 s) to 2000 (2 s).',
    nearMiss: [ops(createTopic(1), deleteTopic(2), createTopic(3))],
  },
  {
    code: 'cluster-changed',
    about: 'more partitions, unless only validated',
    trigger: [adminRequest('CreatePartitions', 3)],
    expected: 'notice: Partitions were added to topic "orders" | Client "ops" increased topic "orders" to 12 partitions.',
    nearMiss: [adminRequest('CreatePartitions', 3, 0, { validateOnly: true })],
  },
  {
    code: 'cluster-changed',
    about: 'null replicas cancel a reassignment',
    trigger: [adminRequest('AlterPartitionReassignments', 0)],
    expected: 'notice: The reassignment of topic "orders" was cancelled | Client "ops" cancelled the reassignment of topic "orders".',
    nearMiss: [adminRequest('AlterPartitionReassignments', 0, errorCodeOf('NO_REASSIGNMENT_IN_PROGRESS'))],
  },
  {
    code: 'cluster-changed',
    about: 'deleted offsets',
    trigger: [adminRequest('OffsetDelete', 0)],
    expected:
      'notice: The offsets of group "billing" were deleted | Client "ops" deleted the offsets of group "billing" in topic "orders".',
    nearMiss: [adminRequest('OffsetDelete', 0, errorCodeOf('GROUP_SUBSCRIBED_TO_TOPIC'))],
  },
  {
    code: 'cluster-changed',
    about: 'a deleted group',
    trigger: [adminRequest('DeleteGroups', 2)],
    expected: 'notice: Group "billing" was deleted | Client "ops" deleted group "billing".',
    nearMiss: [adminRequest('DeleteGroups', 2, errorCodeOf('NON_EMPTY_GROUP'))],
  },
  {
    code: 'cluster-changed',
    about: 'quotas are matched by entity, not by position',
    trigger: [twoQuotas(0)],
    expected:
      'notice: Quota request_percentage was set for user "bob" | ' +
      'Client "ops" set the quota request_percentage of user "bob" to 5 percent of a thread. ' +
      'No further change was seen before the capture ended less than 1 s later.',
    also: ['request-refused'],
    nearMiss: [twoQuotas(errorCodeOf('INVALID_REQUEST'))],
  },
];
