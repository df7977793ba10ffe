// Decides whether a request is a proxy's copy of another one. Nothing here changes state: `proxy-legs.ts` acts on the verdicts.

import { isLater, type PacketPosition } from '../../pipeline/capture/packet.ts';
import { isClosed, type Reason } from '../../pipeline/kafka/exchange.ts';
import { apiKeysOf, DESCRIBE_CONFIGS } from '../../protocol/schema/api-keys.ts';
import { configWriteApis } from '../totals/config-writes.ts';
import { type ComparedRequest, isInterchangeable, isRenumbered, likeliestOriginal, mayBeEqual, mayRepeat } from './compared-request.ts';
import { type Leg, MAX_MISSES } from './leg.ts';
import type { LikelyBrokers } from './likely-brokers.ts';
import type { RequestsInFlight } from './requests-in-flight.ts';

/** A single one of these requests can be the cause of an incident, so showing it twice is better than hiding it. */
const adminWriteApis = apiKeysOf(
  'DeleteTopics',
  'DeleteRecords',
  'DeleteGroups',
  'DeleteAcls',
  'OffsetDelete',
  'DeleteShareGroupOffsets',
  'AlterShareGroupOffsets',
  'CreateAcls',
  'CreatePartitions',
  'AlterPartitionReassignments',
  'AlterReplicaLogDirs',
  'AlterClientQuotas',
  'AlterUserScramCredentials',
  'ElectLeaders',
  'UpdateFeatures',
  'UnregisterBroker',
);

/** Such a request is never presumed to be a copy. */
export function isAlwaysCompared(apiKey: number): boolean {
  return apiKey === DESCRIBE_CONFIGS || configWriteApis.has(apiKey) || adminWriteApis.has(apiKey);
}

/** What is known of all connections. */
export interface Evidence {
  readonly inFlight: RequestsInFlight;
  readonly brokers: LikelyBrokers;
  /** The latest packet in which a compared request began. */
  now: PacketPosition;
}

/** The tentative verdict on a request that begins. */
export type FirstVerdict =
  /** It repeats a pending request that has no copy yet. */
  | { readonly kind: 'copy'; readonly original: ComparedRequest }
  /** It repeats a request that has a copy. That copy may be from an identical process, so this is neither a match nor a miss. */
  | { readonly kind: 'second-copy'; readonly original: ComparedRequest }
  /** Its connection was forwarding until packet loss prevented the comparison. */
  | { readonly kind: 'presumed-copy'; readonly leg: Leg }
  /** Its connection has repeated other requests, but this one has no original. */
  | { readonly kind: 'miss'; readonly leg: Leg }
  /** It is no copy, and says nothing about its connection. */
  | { readonly kind: 'no-evidence' };

/** The verdict on a tentative copy, once all its bytes and its response are known. `original` may differ from the tentative one. */
export type FinalVerdict =
  | { readonly kind: 'copy'; readonly original: ComparedRequest }
  /** It matches, but that is too little to hide it. */
  | { readonly kind: 'doubtful'; readonly original: ComparedRequest }
  /** No request can be its original. */
  | { readonly kind: 'refuted' };

export interface Ending {
  /** The first packet of the response. It is borrowed. */
  readonly response: PacketPosition | null;
  /** Why the response is missing or incomplete. */
  readonly reason: Reason | null;
}

const NO_EVIDENCE: FirstVerdict = { kind: 'no-evidence' };

/** `leg` is that of the request's connection, if it has repeated a request before. */
export function firstVerdict(evidence: Evidence, request: ComparedRequest, leg: Leg | undefined): FirstVerdict {
  // Without a leg, each earlier request of the connection was a miss.
  const misses = leg?.misses ?? request.ordinal;
  const isRuledOut = leg?.isRuledOut ?? misses > MAX_MISSES;
  if (isRuledOut) return NO_EVIDENCE;

  const possible = possibleOriginals(evidence, request).filter((other) => leg?.isProven || mayLackOriginals(request, other, misses));
  if (possible.length > 0) {
    const original = likeliestOriginal(request, possible);
    if (original !== undefined) return { kind: 'copy', original };

    const taken = possible.find((other) => !isRenumbered(request, other));
    if (taken !== undefined) return { kind: 'second-copy', original: taken };
  }

  if (leg === undefined) return NO_EVIDENCE;
  if (!isHiddenByLoss(evidence, request, leg)) return { kind: 'miss', leg };
  if (isAlwaysCompared(request.apiKey) || goesToBroker(evidence, leg.latest, leg)) return NO_EVIDENCE;
  return { kind: 'presumed-copy', leg };
}

export function finalVerdict(
  evidence: Evidence,
  copy: ComparedRequest,
  tentative: ComparedRequest,
  leg: Leg,
  ending: Ending,
): FinalVerdict {
  const stillFits = mayBeEqual(copy, tentative) && !isAnsweredFirst(tentative, ending);
  const original = stillFits ? tentative : otherOriginal(evidence, copy, tentative);
  if (original === undefined) return { kind: 'refuted' };

  const isInDoubt = leg.isRuledOut || goesToBroker(evidence, original, leg) || lacksProof(copy, original, leg, ending);
  // A Kafka proxy may offer an API version that the broker lacks. The broker then closes this leg. That exchange stays visible, so that
  // the analysis can report the mismatch.
  const isClosedUnanswered = ending.response === null && isClosed(ending.reason);
  const isRejected = isClosedUnanswered && isRenumbered(copy, original) && possibleOriginals(evidence, copy).length > 0;
  return { kind: isInDoubt || isRejected ? 'doubtful' : 'copy', original };
}

function possibleOriginals({ inFlight }: Evidence, request: ComparedRequest): ComparedRequest[] {
  return inFlight.forwardableAs(request).filter((other) => mayRepeat(request, other));
}

/** Whether the capture may lack the originals of `misses` requests that came before `request`. */
function mayLackOriginals(request: ComparedRequest, other: ComparedRequest, misses: number): boolean {
  if (misses === 0) return true;
  const isLossy = request.transport.lacksBytes || other.transport.lacksBytes || other.transport.isWaiting;
  // Other correlation ids are weak evidence. Excuse only the first request without a handshake, which is delivered before its original.
  if (isRenumbered(request, other)) return misses === 1 && !request.connection.fromStart;
  return misses <= MAX_MISSES && (!other.connection.fromStart || isLossy);
}

/** After a lost packet, the requests of one leg are delivered much later than those of the other, so they can't be compared. */
function isHiddenByLoss({ now }: Evidence, request: ComparedRequest, leg: Leg): boolean {
  const isDeliveredLate = request.transport.lacksBytes && isLater(now, request.first);
  const isOriginalHeldBack = leg.latest.transport.isWaiting;
  return leg.wasForwardingUntilNow && (isDeliveredLate || isOriginalHeldBack);
}

/** Whether the supposed proxy, which received `original`, answers other requests itself. */
function goesToBroker({ brokers }: Evidence, original: ComparedRequest, leg: Leg): boolean {
  return !leg.isProven && brokers.has(original.route.listener);
}

/** A proxy can't pass on a response that it has not received. The ending is that of the supposed copy. */
function isAnsweredFirst({ answeredAt }: ComparedRequest, { response, reason }: Ending): boolean {
  if (answeredAt === null) return false;
  return response === null ? isClosed(reason) || reason === 'capture-ended' : isLater(response, answeredAt);
}

/** The wrong one of several similar requests may have been chosen. Two identical requests may also have been given each other's copies. */
function otherOriginal(evidence: Evidence, copy: ComparedRequest, wrong: ComparedRequest): ComparedRequest | undefined {
  const possible = possibleOriginals(evidence, copy).filter((other) => isRenumbered(copy, wrong) || !isRenumbered(copy, other));
  return likeliestOriginal(copy, possible) ?? possible.find((other) => isInterchangeable(wrong, other));
}

/** A request that is always compared must be whole. Without a response, an earlier request must have been forwarded too. */
function lacksProof(copy: ComparedRequest, original: ComparedRequest, leg: Leg, { response }: Ending): boolean {
  if (!isAlwaysCompared(copy.apiKey)) return false;
  return !copy.digest.isComplete || !original.digest.isComplete || (response === null && leg.matches < 2);
}
