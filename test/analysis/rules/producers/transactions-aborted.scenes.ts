import { connectionOnPort } from '../../../helpers/group-lab.ts';
import { job } from '../../transaction-lab.ts';
import type { Scene } from '../scene.ts';
import { endTxns, fetchedMarkers, writtenMarkers } from './abort-lab.ts';

const code = 'transactions-aborted';
const ALL_ABORTED = 'a'.repeat(20);
const FEW_ABORTED = 'acccc'.repeat(4);

export const scenes: readonly Scene[] = [
  {
    code,
    about: 'at the coordinator, not a few aborts',
    trigger: [job(endTxns(`ccc${'a'.repeat(10)}c${'a'.repeat(10)}`))],
    expected: /^problem: 20 of 21 transactions of client "job" were aborted in 40 s \| .* with EndTxn for transactional.id "pay"/,
    nearMiss: [job(endTxns(FEW_ABORTED))],
  },
  {
    code,
    about: 'at the leader, not a few aborts',
    trigger: [connectionOnPort('broker-1-txn-marker-sender', 1, writtenMarkers(ALL_ABORTED))],
    expected: /^problem: 20 of 20 transactions of producer id 7 were aborted .* markers in partition 0 of topic "orders"/,
    nearMiss: [connectionOnPort('broker-1-txn-marker-sender', 1, writtenMarkers(FEW_ABORTED))],
  },
  {
    code,
    about: 'at the consumer, not aborts from before the capture',
    trigger: [connectionOnPort('reader', 1, fetchedMarkers(`c${ALL_ABORTED}`))],
    expected: /^problem: 20 of 20 transactions of producer id 7 were aborted .* such as client "reader", get none/,
    nearMiss: [connectionOnPort('reader', 1, fetchedMarkers(`c${ALL_ABORTED}`, { highWatermark: 84 }))],
  },
];
