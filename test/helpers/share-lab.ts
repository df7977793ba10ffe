import { exchange, OK } from './cluster-lab.ts';
import { errorCodeOf } from './error-codes.ts';
import { changed, connectionOnPort } from './group-lab.ts';
import type { ScriptedConnection, ScriptedExchange } from './lab.ts';
import { batch, topicNames, topicsOf } from './traffic-lab.ts';

// Builders for share group "workers", which reads partition 0 of topic "orders" with locks of 15 s.

export const GAP = 0;
export const ACCEPT = 1;
export const RELEASE = 2;
export const REJECT = 3;
export const RENEW = 4;
export const INVALID_RECORD_STATE = errorCodeOf('INVALID_RECORD_STATE');
const GROUP = { groupId: 'workers' };

export interface ShareScript {
  /** `types` has one acknowledgement type for all the offsets, or one for each. */
  readonly acknowledges?: { readonly from: number; readonly to: number; readonly types: readonly number[] };
  readonly acknowledgeErrorCode?: number;
  /** The response has one batch, which reaches from offset 0 to beyond these records. */
  readonly acquires?: { readonly from: number; readonly to: number; readonly deliveryCount: number };
}

function shareExchange(api: string, at: number, { acknowledges, acknowledgeErrorCode = 0, acquires }: ShareScript): ScriptedExchange {
  const topics = topicsOf({
    'orders-0': {
      acknowledgementBatches: acknowledges
        ? [{ firstOffset: acknowledges.from, lastOffset: acknowledges.to, acknowledgeTypes: [...acknowledges.types] }]
        : [],
      errorCode: api === 'ShareAcknowledge' ? acknowledgeErrorCode : 0,
      acknowledgeErrorCode,
      acknowledgeErrorMessage: null,
      currentLeader: { leaderId: 1, leaderEpoch: 0 },
      records: acquires ? [batch(acquires.to + 5)] : [],
      acquiredRecords: acquires ? [{ firstOffset: acquires.from, lastOffset: acquires.to, deliveryCount: acquires.deliveryCount }] : [],
    },
  });
  const limits = { maxWaitMs: 500, minBytes: 1, maxBytes: 1_000_000, maxRecords: 500, batchSize: 500, shareAcquireMode: 0 };
  const response = { acquisitionLockTimeoutMs: 15_000, responses: topics, nodeEndpoints: [] };
  return exchange(at, api, 2, { ...GROUP, ...limits, isRenewAck: false, topics, forgottenTopicsData: [] }, response);
}

export const shareFetch = (at: number, script: ShareScript = {}) => shareExchange('ShareFetch', at, script);
export const shareAcknowledge = (at: number, script: ShareScript = {}) => shareExchange('ShareAcknowledge', at, script);
export const withEpoch = (shareSessionEpoch: number, scripted: ScriptedExchange) => changed(scripted, { shareSessionEpoch });

/** The connection of member `worker-N`. Its requests have consecutive session epochs, unless they have their own. */
export function worker(number: number, ...script: readonly (ScriptedExchange | readonly ScriptedExchange[])[]): ScriptedConnection {
  const memberId = `worker-${number}`;
  const numbered = script.flat().map((each, shareSessionEpoch) => ({ ...each, request: { memberId, shareSessionEpoch, ...each.request } }));
  return connectionOnPort(memberId, number, topicNames(0, 'orders'), numbered);
}

/** A member's first heartbeat. */
export function shareJoin(at: number, memberEpoch: number): ScriptedExchange {
  const request = { ...GROUP, memberId: 'worker-1', memberEpoch: 0, rackId: null, subscribedTopicNames: ['orders'] };
  return exchange(at, 'ShareGroupHeartbeat', 1, request, {
    memberId: 'worker-1',
    memberEpoch,
    heartbeatIntervalMs: 5000,
    assignment: null,
  });
}

interface ShareOffsets {
  readonly startOffset: number;
  readonly lag: number;
  readonly version?: number;
}

export function describeShareOffsets(at: number, { startOffset, lag, version = 1 }: ShareOffsets): ScriptedExchange {
  const topics = topicsOf({ 'orders-0': { startOffset, leaderEpoch: 0, lag } }).map((topic) => ({ ...topic, topicName: 'orders' }));
  return exchange(
    at,
    'DescribeShareGroupOffsets',
    version,
    { groups: [{ ...GROUP, topics: null }] },
    { groups: [{ ...GROUP, ...OK, topics }] },
  );
}

/** The leader reads the group's state from the share coordinator. */
export function readShareState(at: number, startOffset: number): ScriptedExchange {
  const topics = topicsOf({ 'orders-0': { leaderEpoch: 0, stateEpoch: 1, startOffset, stateBatches: [] } });
  return exchange(at, 'ReadShareGroupState', 0, { ...GROUP, topics }, { results: topics });
}

/** The leader tells the share coordinator that it has archived a record. */
export function archive(at: number, { offset, deliveryCount }: { offset: number; deliveryCount: number }): ScriptedExchange {
  const stateBatches = [{ firstOffset: offset, lastOffset: offset, deliveryState: 4, deliveryCount }];
  const topics = topicsOf({ 'orders-0': { leaderEpoch: 0, stateEpoch: 1, startOffset: offset, stateBatches } });
  return exchange(at, 'WriteShareGroupState', 0, { ...GROUP, topics }, { results: topics });
}
