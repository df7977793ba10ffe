import { groupBy, unique } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { apiKeysOf, FETCH, preLoginApis } from '../../../../protocol/schema/api-keys.ts';
import { elapsed, isKnownBefore } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import { brokerAt } from '../../../entities/brokers/brokers.ts';
import { connectionOf } from '../../../entities/connections/connections.ts';
import { type ResponseSilence, SILENCE_MILLIS } from '../../../model/brokers/servers.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { secondsAt, secondsOf } from '../../../model/statistics/series.ts';
import { wouldShowTraffic } from '../../capture/coverage.ts';
import { dropJustBefore } from '../../capture/drops.ts';
import { isrExits } from '../../replication/isr.ts';
import { leaderMoves } from '../../replication/leader-moves.ts';
import type { ResponseWait } from '../waits.ts';

/** What a node answers from its own state (`KafkaApis`). Any other API may wait for a follower, a coordinator or the controller. */
const localApis = apiKeysOf(
  ...['ApiVersions', 'SaslHandshake', 'SaslAuthenticate', 'Metadata', 'FindCoordinator', 'GetTelemetrySubscriptions', 'PushTelemetry'],
  ...['Produce', 'Fetch', 'ListOffsets', 'OffsetForLeaderEpoch', 'Vote', 'BeginQuorumEpoch'],
  ...['DescribeCluster', 'DescribeTopicPartitions', 'DescribeConfigs', 'DescribeAcls', 'DescribeLogDirs'],
  ...['ListGroups', 'DescribeGroups', 'ConsumerGroupDescribe'],
);

/** Whether a listener's silence must be a freeze. `blockedWaits` are the requests that waited for a response during the silence. */
export function provesFreeze(
  model: Model,
  silence: ResponseSilence,
  frozeAt: PacketPosition,
  blockedWaits: readonly ResponseWait[],
): boolean {
  const { server } = silence;
  // A Fetch that is still pending at the end proves nothing: the capture of this server may simply have ended.
  if (blockedWaits.every(({ outcome, request }) => outcome === 'overdue' && request.apiKey === FETCH)) return false;
  if (!isListenerAtFault(model, silence, frozeAt, blockedWaits)) return false;

  const isBetweenResponses = silence.from !== null && silence.to !== null;
  const mayBeCaptureGap = isBetweenResponses && !wouldShowTraffic(model, { server }, frozeAt, silence.to);
  if (mayBeCaptureGap || endsInPacketDrop(model, silence, frozeAt)) return false;

  // A single stuck connection may have a problem of its own, so it needs confirmation.
  const connectionCount = unique(blockedWaits, ({ request }) => request.endpoint).length;
  return connectionCount > 1 || wasFenced(model, silence, frozeAt);
}

/** Until the first response after a packet drop, a healthy broker seems to have been silent throughout the drop. */
function endsInPacketDrop(model: Model, { to }: ResponseSilence, frozeAt: PacketPosition): boolean {
  const end = secondsAt(model.capture.end);
  const drop = to === null ? dropJustBefore(model, end) : null;
  if (drop === null) return false;

  const { from: dropStart, to: dropEnd } = drop;
  const capturedSeconds = Math.max(0, dropStart - secondsOf(frozeAt)) + (end - dropEnd);
  return capturedSeconds * 1000 < SILENCE_MILLIS;
}

/** A healthy leader with a frozen follower also delays acks=all, so waiting requests alone do not show which broker is at fault. */
function isListenerAtFault(
  model: Model,
  { server, from, to }: ResponseSilence,
  frozeAt: PacketPosition,
  blockedWaits: readonly ResponseWait[],
): boolean {
  // The listener must have worked at some time. If it froze before the capture began, it has no captured response, but a client that had
  // already logged in shows that it once worked.
  const hasResponded = model.servers.of(server).apis.size > 0;
  const hadServed = hasResponded || blockedWaits.some(({ request }) => wasLoggedInBeforeCapture(model, request));
  if (hadServed && blockedWaits.some(needsNoOtherNode)) return true;

  // If the broker froze before the capture began, the pending fetches were not captured. Its leaving the ISR is the evidence then.
  const wasSilentFromStart = from === null;
  return wasSilentFromStart && isrExits(model, server, frozeAt, to).length > 0;
}

function wasLoggedInBeforeCapture(model: Model, request: RequestInfo): boolean {
  const lacksSyn = connectionOf(model, request)?.synCount === 0;
  return lacksSyn && !preLoginApis.has(request.apiKey);
}

function needsNoOtherNode({ request, queuedBehind, needsIsr }: ResponseWait): boolean {
  // A request that is queued behind another on its connection waits for whatever that one needs.
  const blockingRequest = queuedBehind ?? request;
  return !needsIsr && localApis.has(blockingRequest.apiKey);
}

const movesByOldLeader = memoized((model) => groupBy(leaderMoves(model), ({ oldLeader }) => oldLeader));

/**
 * Whether the broker lost a leadership or left an ISR well into a freeze that later ended. The controller does that to a broker whose
 * heartbeats stop.
 */
function wasFenced(model: Model, { server, to: resumedAt }: ResponseSilence, frozeAt: PacketPosition): boolean {
  if (resumedAt === null) return false;

  const moves = movesByOldLeader(model).get(brokerAt(model, server)) ?? [];
  const exits = isrExits(model, server, frozeAt, resumedAt);
  const isWellIntoFreeze = (at: PacketPosition) => elapsed(frozeAt, at) >= SILENCE_MILLIS && isKnownBefore(at, resumedAt);
  return moves.some((move) => isWellIntoFreeze(move.first)) || exits.some((exit) => isWellIntoFreeze(exit.since));
}
