import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { connectionOnPort, endTxn, heartbeat, initProducerId, join } from '../../../helpers/group-lab.ts';
import type { Scene } from '../scene.ts';
import { asStatic } from './member-lab.ts';

const commitsTransaction = connectionOnPort('first-run', 0, initProducerId(1, 'pay'), endTxn(2, 'pay'));
const successor = connectionOnPort(
  'app-2',
  1,
  [join(2, 1), ...[30, 60, 90].map((at) => heartbeat(at))].map((each) => asStatic(each)),
);

export const scenes: readonly Scene[] = [
  {
    code: 'clients-fenced',
    about: 'two producers with one transactional.id',
    trigger: [
      connectionOnPort('a', 0, endTxn(3, 'pay', errorCodeOf('PRODUCER_FENCED')), initProducerId(5, 'pay')),
      connectionOnPort('b', 1, initProducerId(2, 'pay')),
    ],
    expected: /^problem: Clients "a" and "b".* transactional.id "pay".* fenced client "a" on 10.0.0.9,.* 1 request with PRODUCER_FENCED/,
    also: ['request-refused'],
    nearMiss: [
      connectionOnPort('a', 0, initProducerId(1, 'pay'), endTxn(3, 'pay', errorCodeOf('PRODUCER_FENCED'))),
      connectionOnPort('b', 1, initProducerId(2, 'ship')),
    ],
  },
  {
    code: 'clients-fenced',
    about: 'a restored job repeats a commit; not a repeated commit that is accepted',
    trigger: [commitsTransaction, connectionOnPort('second-run', 1, endTxn(32, 'pay', errorCodeOf('PRODUCER_FENCED')))],
    expected: /^notice: 1 repeated commit got PRODUCER_FENCED.* "second-run".* "pay".* "first-run".* 30 s earlier.* Probably.* checkpoint/,
    nearMiss: [commitsTransaction, connectionOnPort('second-run', 1, endTxn(32, 'pay'))],
  },
  {
    code: 'clients-fenced',
    about: 'two processes with one client id, not a restart and then a timeout',
    trigger: [
      connectionOnPort('a', 0, initProducerId(1, 'pay'), endTxn(3, 'pay', errorCodeOf('PRODUCER_FENCED'))),
      connectionOnPort('a', 1, initProducerId(2, 'pay'), endTxn(5, 'pay', errorCodeOf('PRODUCER_FENCED'))),
      connectionOnPort('a', 2, initProducerId(4, 'pay')),
    ],
    expected: /^problem:.* several instances of client "a" on 10.0.0.9.* fenced at least one/,
    also: ['request-refused'],
    nearMiss: [
      connectionOnPort('a', 0, initProducerId(1, 'pay')),
      connectionOnPort('a', 1, initProducerId(2, 'pay'), endTxn(70, 'pay', errorCodeOf('PRODUCER_FENCED'))),
    ],
  },
  {
    code: 'clients-fenced',
    about: 'a new instance replaces a static member that is still running; not one that has stopped',
    trigger: [connectionOnPort('app-1', 0, asStatic(heartbeat(3, 'old', errorCodeOf('FENCED_INSTANCE_ID')))), successor],
    expected: /^notice: Client "app-2" took over group.instance.id "pod-0" .* then used the id for 87 s without being fenced\.$/,
    also: ['request-refused'],
    nearMiss: [connectionOnPort('app-1', 0, asStatic(heartbeat(1, 'old'))), successor],
  },
  {
    code: 'clients-fenced',
    about: 'two static members with one id in one group',
    trigger: [
      connectionOnPort('a', 0, asStatic(heartbeat(3, 'old', errorCodeOf('FENCED_INSTANCE_ID'))), asStatic(join(5, 2, 'again'))),
      connectionOnPort('b', 1, asStatic(join(2, 1))),
    ],
    expected: /the same group.instance.id "pod-0" in group "billing"/,
    also: ['request-refused'],
    nearMiss: [
      connectionOnPort('a', 0, asStatic(heartbeat(3, 'old', errorCodeOf('FENCED_INSTANCE_ID')))),
      connectionOnPort('b', 1, asStatic(join(2, 1), 'shipping')),
    ],
  },
];
