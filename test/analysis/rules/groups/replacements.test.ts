import test from 'ava';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { changed, connectionOnPort, endTxn, heartbeat, initProducerId, join, range } from '../../../helpers/group-lab.ts';
import type { ScriptedExchange } from '../../../helpers/lab.ts';
import { batch, produce } from '../../../helpers/traffic-lab.ts';
import { findingsIn } from '../scene.ts';
import { asStatic } from './member-lab.ts';

// All instances have one client id and one host, as after a restart on one machine.

const TRANSACTIONAL = 0x10;
const connection = (port: number, ...script: (ScriptedExchange | ScriptedExchange[])[]) => connectionOnPort('app', port, ...script);

const init = (at: number, producerEpoch: number) => changed(initProducerId(at, 'pay'), {}, { producerEpoch });
const commit = (at: number, producerEpoch: number, errorCode = 0) => changed(endTxn(at, 'pay', errorCode), { producerEpoch });
const fencedCommit = (at: number, producerEpoch: number) =>
  changed(commit(at, producerEpoch, errorCodeOf('PRODUCER_FENCED')), { committed: false });
const startsAndCommits = (at: number, epoch: number) => [init(at, epoch), ...range(3).map((n) => commit(at + 30 * (n + 1), epoch))];

const commitInWrongState = (at: number, producerEpoch: number) => commit(at, producerEpoch, errorCodeOf('INVALID_TXN_STATE'));

function refusedWrite(at: number, producerEpoch: number, errorName = 'INVALID_PRODUCER_EPOCH'): ScriptedExchange {
  const records = [batch(1, { attributes: TRANSACTIONAL, producerId: 7, producerEpoch })];
  return changed(produce(at, { 'orders-0': { records, errorCode: errorCodeOf(errorName) } }), { transactionalId: 'pay' });
}

const beats = (memberId: string, ...times: number[]) => times.map((at) => asStatic(heartbeat(at, memberId)));
const fencedBeat = (at: number, memberId: string) => asStatic(heartbeat(at, memberId, errorCodeOf('FENCED_INSTANCE_ID')));
const newMember = connection(1, asStatic(join(10, 1, 'new')), beats('new', 40, 70, 100));

/** Three instances take the id in turn. */
const takeTurns = [
  connection(0, init(1, 0), fencedCommit(11, 0)),
  connection(1, init(10, 1)),
  connection(2, init(20, 2), fencedCommit(31, 2)),
  connection(3, init(30, 3)),
];

const REPLACED = 'notice clients-fenced';

for (const [about, capture, expected] of [
  [
    'the old producer is refused by a leader',
    [connection(0, init(1, 0)), connection(1, startsAndCommits(10, 1)), connection(2, refusedWrite(11, 0))],
    [REPLACED],
  ],
  [
    'the capture has only the refusal of the old producer',
    [connection(0, fencedCommit(11, 0)), connection(1, startsAndCommits(10, 1))],
    [REPLACED],
  ],
  ['the capture has only the refusal of the old member', [connection(0, fencedBeat(11, 'old')), newMember], [REPLACED]],
  [
    'a producer is replaced twice in an hour',
    [
      connection(0, init(1, 0), fencedCommit(11, 0)),
      connection(1, startsAndCommits(10, 1), fencedCommit(3001, 1)),
      connection(2, startsAndCommits(3000, 2)),
    ],
    [REPLACED, REPLACED],
  ],
  [
    'producers take turns, and are refused by a leader',
    [
      connection(0, init(10, 1)),
      connection(1, refusedWrite(11, 0)),
      connection(2, startsAndCommits(30, 2)),
      connection(3, refusedWrite(31, 1)),
    ],
    ['problem clients-fenced'],
  ],
  [
    'a commit gets INVALID_TXN_STATE between two fencings',
    [...takeTurns, connection(4, commitInWrongState(21, 1))],
    ['problem clients-fenced'],
  ],
  [
    'a write gets INVALID_TXN_STATE between two fencings',
    [...takeTurns, connection(4, refusedWrite(21, 1, 'INVALID_TXN_STATE'))],
    ['problem clients-fenced'],
  ],
  [
    'a write gets INVALID_TXN_STATE long after the fencings',
    [...takeTurns, connection(4, refusedWrite(300, 3, 'INVALID_TXN_STATE'))],
    ['problem clients-fenced', 'problem records-refused'],
  ],
  [
    'another transactional.id gets INVALID_TXN_STATE between two fencings',
    [...takeTurns, connection(4, changed(refusedWrite(21, 1, 'INVALID_TXN_STATE'), { transactionalId: 'ship' }))],
    ['problem clients-fenced', 'problem records-refused'],
  ],
  [
    'the old producer gets INVALID_TXN_STATE before it is fenced',
    [
      connection(0, init(1, 0), fencedCommit(11, 0)),
      connection(1, startsAndCommits(10, 1)),
      connection(2, refusedWrite(10.5, 0, 'INVALID_TXN_STATE')),
    ],
    [REPLACED],
  ],
  [
    'a producer is fenced by an instance outside the capture, and starts again',
    [connection(0, init(1, 0), commit(11, 0, errorCodeOf('PRODUCER_FENCED'))), connection(1, startsAndCommits(20, 2))],
    ['problem request-refused'],
  ],
  [
    'a leader refuses the epoch of the latest producer',
    [connection(0, init(1, 1)), connection(1, refusedWrite(11, 1))],
    ['possible records-refused'],
  ],
  [
    'a producer raises its own epoch while it writes',
    [connection(0, init(1, 0), changed(init(10, 1), { producerId: 7, producerEpoch: 0 })), connection(1, refusedWrite(11, 0))],
    ['possible records-refused'],
  ],
  [
    'a member is fenced on a new connection, by an instance outside the capture',
    [connection(0, beats('old', 1)), connection(1, fencedBeat(11, 'old'))],
    ['possible request-refused'],
  ],
] as const) {
  test(about, async (t) => {
    const causes = (await findingsIn(capture)).filter(({ causedBy }) => causedBy === null);
    t.deepEqual(
      causes.map(({ severity, isPossibleProblem, code }) => `${isPossibleProblem ? 'possible' : severity} ${code}`),
      [...expected],
    );
  });
}
