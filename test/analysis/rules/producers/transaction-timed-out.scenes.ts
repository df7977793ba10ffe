import { connectionOnPort } from '../../../helpers/group-lab.ts';
import { abort, add, CONCURRENT, commit, FENCED, INVALID_STATE, init, job, OLD_EPOCH, read, write } from '../../transaction-lab.ts';
import type { Scene } from '../scene.ts';

const code = 'transaction-timed-out';

export const scenes: readonly Scene[] = [
  {
    code,
    about: 'transactions v2 with the marker in a Fetch, not a marker before the timeout',
    trigger: [
      job(init(0), write(1, { baseOffset: 0 }), commit(25, { producerEpoch: 0, errorCode: INVALID_STATE })),
      connectionOnPort('reader', 1, read(14, 0)),
    ],
    expected:
      'problem: A transaction of client "job" ran past the timeout of 10 s | ' +
      'The transaction of client "job" (transactional.id "pay") got no commit or abort from the client for 24 s, and transaction.timeout.ms was 10 s. ' +
      'The capture shows nothing added to it in its last 24 s. The coordinator aborted the transaction, with 3 records in topic "orders". ' +
      'That is why EndTxn then failed with INVALID_TXN_STATE.',
    also: ['request-refused'],
    nearMiss: [
      job(init(0), write(1, { baseOffset: 0 }), commit(25, { producerEpoch: 0, errorCode: INVALID_STATE })),
      connectionOnPort('reader', 1, read(4, 0)),
    ],
  },
  {
    code,
    about: 'transactions v1, not without the InitProducerId',
    trigger: [job(init(0), add(1), write(1.5, { baseOffset: 0 }), add(25, FENCED))],
    expected: /^problem: .* s\. AddPartitionsToTxn then failed with PRODUCER_FENCED\. Probably the coordinator aborted the transaction/,
    also: ['request-refused'],
    nearMiss: [job(add(1), write(1.5, { baseOffset: 0 }), add(25, FENCED))],
  },
  {
    code,
    about: 'a producer that keeps writing, not one whose transaction is younger than the timeout',
    trigger: [
      job(
        init(0),
        write(1, { baseOffset: 0 }),
        write(9, { baseOffset: 3 }),
        write(15, { baseOffset: 6 }),
        write(18, { baseOffset: 9, producerEpoch: 0, errorCode: OLD_EPOCH }),
      ),
    ],
    expected:
      /for 17 s, .* was 10 s\. Produce then failed with INVALID_PRODUCER_EPOCH\. Probably the coordinator aborted the transaction, with 9 records/,
    also: ['records-refused'],
    nearMiss: [
      job(
        init(0),
        write(1, { baseOffset: 0 }),
        commit(9),
        write(15, { baseOffset: 4 }),
        write(18, { baseOffset: 7, producerEpoch: 0, errorCode: OLD_EPOCH }),
      ),
    ],
  },
  {
    code,
    about: 'a second instance after the timeout, not one that finds the transaction open',
    trigger: [
      job(init(0), write(1, { baseOffset: 0 }), commit(30, { producerEpoch: 0, errorCode: FENCED })),
      connectionOnPort('other', 1, init(28)),
    ],
    expected: /^problem: .* EndTxn then failed with PRODUCER_FENCED\. Probably the coordinator aborted/,
    also: ['request-refused'],
    nearMiss: [
      job(init(0), write(1, { baseOffset: 0 }), commit(30, { producerEpoch: 0, errorCode: FENCED })),
      connectionOnPort('other', 1, init(12, CONCURRENT), init(13)),
    ],
  },
  {
    code,
    about: 'a producer that never returns, not one that aborts late by itself',
    trigger: [job(init(0), write(1, { baseOffset: 0 })), connectionOnPort('reader', 1, read(14, 0))],
    expected: /^notice: .* The coordinator aborted the transaction, with 3 records in topic "orders"\.$/,
    nearMiss: [job(init(0), write(1, { baseOffset: 0 }), { ...abort(13.9), takes: 0.5 }), connectionOnPort('reader', 1, read(14, 0))],
  },
];
