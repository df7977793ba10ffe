// A "peer" is a client that succeeded at an operation at which others failed. This file chooses the peer that is most like the failed ones.

import { type NonEmpty, unique } from '../../base/collections.ts';
import type { Software } from '../../contract/profile-row.ts';
import { ANONYMOUS } from '../../pipeline/kafka/exchange.ts';
import { isAfter, isBefore, type Span, spanOf } from '../../request/instants.ts';
import type { Client } from '../../request/request-info.ts';
import type { Server } from '../../request/server.ts';
import { literal, type Message, message, messageText } from '../../wording/message.ts';
import { isGenericId, serviceKey } from '../../wording/service-name.ts';
import * as say from '../names/say.ts';

/** The characters that brokers accept in a software name or version (`ApiVersionsRequest.isValid`). Also used for SASL mechanisms. */
const PLAIN_NAME = /^[\w.-]{1,80}$/;

/** An operation that a client attempted, successfully or not. Members that are absent or null are unknown, and are not compared. */
export interface ClientAttempt {
  /** Null if no request of the client could be decoded. */
  readonly client: Client | null;
  readonly host: string;
  readonly server: Server;
  readonly span?: Span;
  readonly software?: Software | null;
  readonly api?: { readonly key: number; readonly version: number } | null;
  readonly mechanism?: string | null;
  readonly principal?: string | null;
}

const NO_LOGIN = literal('no login');

/** The properties in which attempts are compared. Each phrase completes the sentence "it used ...". */
const traits: readonly ((attempt: ClientAttempt) => Message | null | undefined)[] = [
  ({ software }) => software && message`${quoteUnlessPlain(software.name)} ${quoteUnlessPlain(software.version)}`,
  ({ server }) => literal(server.isIpv6 ? 'IPv6' : 'IPv4'),
  ({ api }) => api && message`${say.api(api.key)} version ${api.version}`,
  ({ mechanism }) => (mechanism ? quoteUnlessPlain(mechanism) : null),
  ({ principal }) => {
    if (principal === ANONYMOUS) return NO_LOGIN;
    return principal ? message`principal ${say.principal(principal)}` : null;
  },
];

function quoteUnlessPlain(text: string): Message {
  return PLAIN_NAME.test(text) ? literal(text) : say.quoted(text);
}

/**
 * The peer with the lowest "distance" from the failed attempts is chosen. Each trait that differs adds 1. A trait that is known for the
 * failed attempts but not for the peer adds 2, because it tells the user less than a known difference.
 */
const UNKNOWN_TRAIT_DISTANCE = 2;
/**
 * Added if the peer succeeded only before or after the failures, when the cluster may have been in another state. It is more than all
 * traits together can add, so a peer that succeeded during the failures always wins.
 */
const OTHER_TIME_DISTANCE = UNKNOWN_TRAIT_DISTANCE * traits.length + 1;

type OtherTime = 'before the first failure' | 'after the last failure';

interface Difference {
  readonly ofFailed: Message;
  readonly ofPeer: Message;
}

export interface PeerComparison {
  readonly peer: ClientAttempt;
  /** When the peer succeeded. Null if that was during the failures, or if either time is unknown. */
  readonly otherTime: OtherTime | null;
  readonly differences: readonly Difference[];
  /** The lower it is, the more similar is the peer to the failed attempts. */
  readonly distance: number;
}

/** The most similar peer says the most: whatever it has in common with the failed attempts can't be the reason for their failure. */
export function mostSimilarPeer(failed: NonEmpty<ClientAttempt>, peers: readonly ClientAttempt[]): PeerComparison {
  const failedTraits = traits.map((trait) => commonValue(failed.map(trait)));
  const spans = failed.flatMap(({ span }) => span ?? []);
  const failureSpan = spans.length > 0 ? spanOf(spans) : undefined;

  return sameServiceFirst(peers, failed)
    .map((peer) => compare(peer, failedTraits, otherTimeOf(peer.span, failureSpan)))
    .reduce((best, other) => (other.distance < best.distance ? other : best));
}

/** The value if all are known and read the same, otherwise null. */
function commonValue(values: readonly (Message | null | undefined)[]): Message | null {
  const texts = unique(values, (value) => value && messageText(value));
  return texts.length === 1 ? (values.at(-1) ?? null) : null;
}

/** Among equally similar peers, another instance of a service that failed is preferred. */
function sameServiceFirst(peers: readonly ClientAttempt[], failed: readonly ClientAttempt[]): ClientAttempt[] {
  const clientIdOf = ({ client }: ClientAttempt) => client?.id ?? null;
  const failedIds = failed.map(clientIdOf).filter((id) => !isGenericId(id));
  const failedServices = new Set(failedIds.map(serviceKey));
  const isSameService = (peer: ClientAttempt) => failedServices.has(serviceKey(clientIdOf(peer)));
  return [...peers.filter(isSameService), ...peers.filter((peer) => !isSameService(peer))];
}

function otherTimeOf(peerSpan: Span | undefined, failureSpan: Span | undefined): OtherTime | null {
  if (peerSpan === undefined || failureSpan === undefined) return null;
  if (isBefore(peerSpan.last, failureSpan.first)) return 'before the first failure';
  return isAfter(peerSpan.first, failureSpan.last) ? 'after the last failure' : null;
}

/** `failedTraits` has, for each of the `traits`, the value that all failed attempts share. */
function compare(peer: ClientAttempt, failedTraits: readonly (Message | null)[], otherTime: OtherTime | null): PeerComparison {
  const differences: Difference[] = [];
  let unknownTraits = 0;
  for (const [index, trait] of traits.entries()) {
    const ofFailed = failedTraits[index];
    if (!ofFailed) continue;

    const ofPeer = trait(peer);
    if (!ofPeer) unknownTraits++;
    else if (messageText(ofFailed) !== messageText(ofPeer)) differences.push({ ofFailed, ofPeer });
  }

  const timeDistance = otherTime === null ? 0 : OTHER_TIME_DISTANCE;
  return { peer, otherTime, differences, distance: differences.length + UNKNOWN_TRAIT_DISTANCE * unknownTraits + timeDistance };
}

export function isMissingLogin({ ofFailed }: Difference): boolean {
  return ofFailed === NO_LOGIN;
}
