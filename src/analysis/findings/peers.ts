import { getOrCreate, type NonEmpty, unique } from '../../base/collections.ts';
import type { Software } from '../../contract/profile-row.ts';
import { ANONYMOUS } from '../../pipeline/kafka/exchange.ts';
import { isAfter, type Span, spanOf } from '../../request/instants.ts';
import type { Client, RequestInfo } from '../../request/request-info.ts';
import type { Server } from '../../request/server.ts';
import { literal, type Message, message, messageText } from '../../wording/message.ts';
import { isGenericId, serviceKey } from '../../wording/service-name.ts';
import { type Model, memoized } from '../model/model.ts';
import type { Profile } from '../model/profiles.ts';
import * as say from '../wording/say.ts';
import type { Sentences } from './rule.ts';

// Compares clients that failed with a peer: a client that succeeded at the same operation. Each rule decides which clients are comparable.

/** Limits per finding on the candidates examined and on the peers compared. They keep the work linear in the number of findings. */
const MAX_CANDIDATES = 5000;
const MAX_PEERS = 100;
/** More would make the sentence too long. */
const MAX_DIFFERENCES = 3;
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

/** Describes the sender of a request, with the software from its client profile. */
export function attemptOf(
  model: Model,
  { client, server, principal }: Pick<RequestInfo, 'client' | 'server' | 'principal'>,
): ClientAttempt {
  return { client, host: client.host, server, principal, software: onlyOne(model.profiles.of(client)?.software) };
}

/**
 * The value if there is exactly one, otherwise null. Processes may share a client id, so with several values we can't tell which applies.
 */
function onlyOne<Value>(values: readonly Value[] = []): Value | null {
  return values.length === 1 ? (values[0] as Value) : null;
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

interface PeerComparison {
  readonly peer: ClientAttempt;
  /** When the peer succeeded. Null if that was during the failures, or if either time is unknown. */
  readonly otherTime: OtherTime | null;
  readonly differences: readonly Difference[];
  /** The lower it is, the more similar is the peer to the failed attempts. */
  readonly distance: number;
}

/**
 * Sentences that say that a peer succeeded, and how it differs from all the `failed` attempts. Empty if there is no peer. `toPeer` returns
 * null for a candidate that is not comparable. `success` gives the predicate of the sentence: `logged in as the same user`.
 */
export function comparedWithPeer<Candidate>(
  failed: NonEmpty<ClientAttempt>,
  candidates: readonly Candidate[] | undefined,
  toPeer: (candidate: Candidate) => ClientAttempt | null,
  success: (peer: ClientAttempt) => Message,
): Sentences {
  const peers: ClientAttempt[] = [];
  for (const [index, candidate] of (candidates ?? []).entries()) {
    if (index === MAX_CANDIDATES || peers.length === MAX_PEERS) break;
    const peer = toPeer(candidate);
    if (peer !== null) peers.push(peer);
  }
  if (peers.length === 0) return [];

  const comparison = mostSimilarPeer(failed, peers);
  const sharesClientId = failed.some(({ client }) => client?.id === comparison.peer.client?.id);
  return [successSentence(comparison, success(comparison.peer), sharesClientId), differenceSentence(comparison, failed, sharesClientId)];
}

/** The most similar peer says the most: whatever it has in common with the failed attempts can't be the reason for their failure. */
function mostSimilarPeer(failed: NonEmpty<ClientAttempt>, peers: readonly ClientAttempt[]): PeerComparison {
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
  if (isAfter(failureSpan.first, peerSpan.last)) return 'before the first failure';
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

/** `client "b", which logged in as "User:b", succeeded with Produce at the same listener before the first failure` */
function successSentence({ peer, otherTime, differences }: PeerComparison, predicate: Message, sharesClientId: boolean): Message {
  // If the peer has the same client id as a failed client, only its host tells it apart.
  const name = sharesClientId && peer.client !== null ? say.clientOnHost(peer.client) : nameOf(peer);
  const loginClause =
    peer.principal && differences.some(isMissingLogin) ? message`, which logged in as ${say.principal(peer.principal)},` : '';
  const timeClause = otherTime === null ? '' : literal(` ${otherTime}`);
  return message`${markedAsPeer(name)}${loginClause} ${predicate}${timeClause}`;
}

/** `it used IPv4, while client "a" used IPv6`. A missing login is left out, since {@link successSentence} names the peer's login. */
function differenceSentence({ differences }: PeerComparison, failed: NonEmpty<ClientAttempt>, sharesClientId: boolean): Message | null {
  const listed = differences.filter((difference) => !isMissingLogin(difference)).slice(0, MAX_DIFFERENCES);
  if (listed.length === 0) return null;

  const isOneClient = unique(failed, ({ client, host }) => client ?? host).length === 1;
  const failedName = isOneClient && !sharesClientId ? nameOf(failed[0]) : literal('the failed attempts');
  const peerValues = say.list(listed.map(({ ofPeer }) => ofPeer));
  const failedValues = say.list(listed.map(({ ofFailed }) => ofFailed));
  return message`it used ${peerValues}, while ${failedName} used ${failedValues}`;
}

function isMissingLogin({ ofFailed }: Difference): boolean {
  return ofFailed === NO_LOGIN;
}

function nameOf({ client, host }: ClientAttempt): Message {
  return client === null ? message`host ${say.host(host)}` : say.client(client);
}

/** The finding is not about the peer, so a filter for the peer's name must not select it. */
function markedAsPeer(name: Message): Message {
  return name.map((part) => (typeof part !== 'string' && 'value' in part ? { ...part, isPeer: true } : part));
}

/** The API version of the latest request of this client that the server answered without an error; null if there was none. */
export function lastSuccessfulApiVersion(
  model: Model,
  { client, server }: Pick<RequestInfo, 'client' | 'server'>,
  key: number,
): NonNullable<ClientAttempt['api']> | null {
  const version = model.profiles.of(client)?.served?.get(server)?.get(key);
  return version === undefined ? null : { key, version };
}

/** The profiles of the clients whose requests succeeded, by server and API key. */
const servedProfiles = memoized(({ profiles }) => {
  const byServerAndApi = new Map<string, Profile[]>();
  for (const profile of profiles.all()) {
    for (const [server, versionsByApi] of profile.served ?? []) {
      for (const apiKey of versionsByApi.keys()) getOrCreate(byServerAndApi, `${server} ${apiKey}`, () => []).push(profile);
    }
  }
  return byServerAndApi;
});

/**
 * Compares the failed attempts with a client whose requests of the same API succeeded at the same listener.
 * None of the `failingClients` is chosen as that peer.
 */
export function comparedWithSuccessfulClient(
  model: Model,
  failed: NonEmpty<ClientAttempt>,
  apiKey: number,
  failingClients: readonly Client[],
): Sentences {
  const [{ server }] = failed;
  const excluded = new Set(failingClients);
  const toPeer = ({ client, principals }: Profile) => {
    const sender = { client, server, principal: onlyOne(principals) };
    return excluded.has(client) ? null : { ...attemptOf(model, sender), api: lastSuccessfulApiVersion(model, sender, apiKey) };
  };

  const success = message`succeeded with ${say.api(apiKey)} at the same listener`;
  return comparedWithPeer(failed, servedProfiles(model).get(`${server} ${apiKey}`), toPeer, () => success);
}
