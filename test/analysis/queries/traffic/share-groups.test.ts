import test from 'ava';
import { type FilterOptions, trace, traffic } from '../../../../src/index.ts';
import { connectionOnPort } from '../../../helpers/group-lab.ts';
import { captureOf, type ScriptedExchange, timeAt } from '../../../helpers/lab.ts';
import {
  ACCEPT,
  describeShareOffsets,
  GAP,
  INVALID_RECORD_STATE,
  REJECT,
  RELEASE,
  shareAcknowledge,
  shareFetch,
  withEpoch,
  worker,
} from '../../../helpers/share-lab.ts';
import { findingsIn } from '../../rules/scene.ts';

// The first argument of an exchange is its time in seconds, and its response comes 1 ms later. That of `worker` is the member's number.

const firstFetch = shareFetch(1, { acquires: { from: 0, to: 4, deliveryCount: 1 } });
const fetchOfReleasedRecord = shareFetch(2, {
  acknowledges: { from: 0, to: 4, types: [ACCEPT, ACCEPT, RELEASE, REJECT, GAP] },
  acquires: { from: 2, to: 2, deliveryCount: 2 },
});
const refusedAcknowledgement = shareAcknowledge(3, {
  acknowledges: { from: 2, to: 2, types: [ACCEPT] },
  acknowledgeErrorCode: INVALID_RECORD_STATE,
});
const work = [firstFetch, fetchOfReleasedRecord, refusedAcknowledgement];

async function deliveriesOf(script: readonly ScriptedExchange[], filter: FilterOptions = {}) {
  const rows = await traffic(captureOf(worker(1, script)), { filter });
  return rows.find((row) => row.type === 'flow')?.deliveries;
}

test("a share group's flow counts the acknowledgements that the broker confirmed", async (t) => {
  t.deepEqual(await deliveriesOf(work), { deliveredAgain: 1, highestDeliveryCount: 2, accepted: 2, released: 1, rejected: 1, refused: 1 });

  const unansweredAcknowledgement = { ...shareAcknowledge(1, { acknowledges: { from: 0, to: 4, types: [ACCEPT] } }), response: null };
  t.like(await deliveriesOf([unansweredAcknowledgement, shareFetch(2)]), { accepted: 0 });
});

test("a filter selects a share group's acknowledgements", async (t) => {
  t.like(await deliveriesOf(work, { until: timeAt(1.5) }), { deliveredAgain: 0, accepted: 0, refused: 0 });
});

/** The row of the group, and then that of its partition. */
async function lagRows(reports: readonly ScriptedExchange[], filter: FilterOptions = {}) {
  const rows = await traffic(captureOf(worker(1, work), connectionOnPort('ops', 9, reports)), { filter });
  return rows.filter(({ type }) => type === 'group' || type === 'lag');
}

test("a share group's lag is the one that the broker reported", async (t) => {
  const reports = [
    describeShareOffsets(0.5, { startOffset: -1, lag: -1 }),
    describeShareOffsets(4, { startOffset: 2, lag: 30 }),
    describeShareOffsets(8, { startOffset: 3, lag: 50 }),
  ];
  const lag = { group: 'workers', topic: 'orders', isShareGroup: true, firstLag: 30, lag: 50, lastKnown: { time: timeAt(8.001), lag: 50 } };

  t.like(await lagRows(reports), [lag, { ...lag, committed: 3 }]);
  t.like(await lagRows(reports, { until: timeAt(5) }), [{ lag: 30 }, { lag: 30, committed: 2 }]);

  // Version 0 has no lag.
  t.like(await lagRows([describeShareOffsets(4, { startOffset: 2, lag: 30, version: 0 })]), [{ lag: null }, { lag: null, committed: 2 }]);
  t.like(await lagRows([]), { length: 1, 0: { type: 'group', group: 'workers', isShareGroup: true, lag: null } });
});

const traceCases = {
  'the acquired offsets, and not those of the batch': {
    script: [shareFetch(1, { acquires: { from: 2, to: 4, deliveryCount: 1 } })],
    expected: /orders-0 → 3 records @2-4$/m,
  },
  'acknowledged offsets and the delivery count': {
    script: [fetchOfReleasedRecord],
    expected: /accepts @0-1, releases @2, rejects @3 → 1 record @2, delivery count 2$/m,
  },
  'the totals of a run': {
    script: [firstFetch, fetchOfReleasedRecord],
    expected: /×2 .* accepts 2, releases 1, rejects 1 → 6 records @0-4.*, 1 delivered again, delivery count up to 2/,
  },
  'a refused acknowledgement': { script: [refusedAcknowledgement], expected: /accepts @2 → .*INVALID_RECORD_STATE/ },
  'the end of a session': {
    script: [withEpoch(-1, shareAcknowledge(1, { acknowledges: { from: 0, to: 4, types: [ACCEPT] } }))],
    expected: /accepts @0-4, closes its session → acknowledged/,
  },
  'the reported lag': { script: [describeShareOffsets(1, { startOffset: 2, lag: 30 })], expected: /→ orders-0 starts @2, lag 30$/m },
};

for (const [about, { script, expected }] of Object.entries(traceCases)) {
  test(`the trace of a share group shows ${about}`, async (t) => {
    const rows = await trace(captureOf(worker(1, script)));
    t.regex(rows.map((row) => (row.type === 'step' ? row.text : '')).join('\n'), expected);
  });
}

test('an expired lock explains the refusal of a late acknowledgement', async (t) => {
  const late = shareAcknowledge(20, { acknowledges: { from: 0, to: 4, types: [ACCEPT] }, acknowledgeErrorCode: INVALID_RECORD_STATE });
  const findings = await findingsIn([worker(1, shareFetch(1, { acquires: { from: 0, to: 4, deliveryCount: 1 } }), late)]);
  t.like(findings, [
    { code: 'lock-expired', id: 'f1' },
    { code: 'request-refused', causedBy: 'f1' },
  ]);
});
