import { groupBy, type NonEmpty, unique } from '../../base/collections.ts';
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
export interface Attempt {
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
export function attemptOf(model: Model, { client, server, principal }: Pick<RequestInfo, 'client' | 'server' | 'principal'>): Attempt {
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
const traits: readonly ((attempt: Attempt) => Message | null | undefined)[] = [
  ({ software }) => software && message`${name(software.name)} ${name(software.version)}`,
  ({ server }) => literal(server.isIpv6 ? 'IPv6' : 'IPv4'),
  ({ api }) => api && message`${say.api(api.key)} version ${api.version}`,
  ({ mechanism }) => (mechanism ? name(mechanism) : null),
  ({ principal }) => {
    if (principal === ANONYMOUS) return NO_LOGIN;
    return principal ? message`principal ${say.principal(principal)}` : null;
  },
];

function name(text: string): Message {
  return PLAIN_NAME.test(text) ? literal(text) : say.quoted(text);
}

/**
 * Sentences that say that a peer succeeded, and how it differs from all the `failed` attempts. Empty if there is no peer. `toPeer` returns
 * null for a candidate that is not comparable. `success` gives the predicate of the sentence: `logged in as the same user`.
 */
export function comparedWithPeer<Candidate>(
  failed: NonEmpty<Attempt>,
  candidates: readonly Candidate[] | undefined,
  toPeer: (candidate: Candidate) => Attempt | null,
  success: (peer: Attempt) => Message,
): Sentences {
  const peers: Attempt[] = [];
  for (const [index, candidate] of (candidates ?? []).entries()) {
    if (index === MAX_CANDIDATES || peers.length === MAX_PEERS) break;
    const peer = toPeer(candidate);
    if (peer !== null) peers.push(peer);
  }
  if (peers.length === 0) return [];
  const common = traits.map((trait) => onlyOne(distinct(failed.map(trait))));
  const spans = failed.flatMap(({ span }) => span ?? []);
  const failing = spans.length > 0 ? spanOf(spans) : undefined;
  // Choose the most similar peer: whatever it has in common with the failed attempts can't be the reason for their failure. Among
  // equally similar ones, another instance of the same service comes first.
  const services = new Set(failed.flatMap(({ client }) => (client === null || isGenericId(client.id) ? [] : serviceKey(client.id))));
  const isOfService = ({ client }: Attempt) => Number(services.has(serviceKey(client?.id ?? null)));
  const { peer, when, differences } = peers
    .sort((one, other) => isOfService(other) - isOfService(one))
    .map((each) => comparisonOf(each, common, timeOf(each.span, failing)))
    .reduce((best, other) => (other.distance < best.distance ? other : best));
  const hasSameId = failed.some(({ client }) => client?.id === peer.client?.id);
  const name = asPeer(nameOf(peer, hasSameId));
  const login = differences.some(({ own }) => own === NO_LOGIN) && peer.principal;
  const listed = differences.filter(({ own }) => own !== NO_LOGIN).slice(0, MAX_DIFFERENCES);
  const own = listed.map((each) => each.own);
  const theirs = listed.map((each) => each.theirs);
  return [
    message`${name}${login ? message`, which logged in as ${say.principal(login)},` : ''} ${success(peer)}${when === null ? '' : literal(` ${when}`)}`,
    listed.length > 0 && message`it used ${say.list(theirs)}, while ${failedName(failed, hasSameId)} used ${say.list(own)}`,
  ];
}

function distinct(values: readonly (Message | null | undefined)[]): (Message | null)[] {
  return [...new Map(values.map((value) => [value && messageText(value), value ?? null])).values()];
}

/**
 * `distance` says how poorly a peer compares; lower is better. A concurrent peer always beats one from another time, since the cluster may
 * have changed in between. A trait that is unknown only for the peer costs more than a difference, because it is less informative.
 */
function comparisonOf(peer: Attempt, common: readonly (Message | null)[], when: When) {
  const differences = traits.flatMap((trait, at) => {
    const own = common[at];
    const theirs = trait(peer);
    return own && theirs && messageText(own) !== messageText(theirs) ? [{ own, theirs }] : [];
  });
  const unknown = traits.filter((trait, at) => common[at] && !trait(peer)).length;
  return { peer, when, differences, distance: differences.length + 2 * unknown + (when === null ? 0 : 2 * traits.length + 1) };
}

type When = 'before the first failure' | 'after the last failure' | null;

/** When the peer succeeded, relative to the failures. Null if the periods overlap, or if either is unknown. */
function timeOf(peer: Span | undefined, failing: Span | undefined): When {
  if (peer === undefined || failing === undefined) return null;
  if (isAfter(failing.first, peer.last)) return 'before the first failure';
  return isAfter(peer.first, failing.last) ? 'after the last failure' : null;
}

function nameOf({ client, host }: Attempt, withHost: boolean): Message {
  if (client === null) return message`host ${say.host(host)}`;
  return withHost ? say.clientOnHost(client) : say.client(client);
}

function asPeer(words: Message): Message {
  return words.map((part) => (typeof part !== 'string' && 'value' in part ? { ...part, isPeer: true } : part));
}

function failedName(failed: NonEmpty<Attempt>, hasSameId: boolean): Message {
  const isOne = unique(failed, ({ client, host }) => client ?? host).length === 1;
  return isOne && !hasSameId ? nameOf(failed[0], false) : literal('the failed attempts');
}

/** The API version of the latest request of this client that the server answered without an error; null if there was none. */
export function servedApi(
  model: Model,
  { client, server }: Pick<RequestInfo, 'client' | 'server'>,
  key: number,
): NonNullable<Attempt['api']> | null {
  const version = model.profiles.of(client)?.served?.get(server)?.get(key);
  return version === undefined ? null : { key, version };
}

/** The profiles of the clients whose requests succeeded, by server and API key. */
const servedProfiles = memoized(({ profiles }) => {
  const all = [...profiles.all()].flatMap((profile) =>
    [...(profile.served ?? [])].flatMap(([server, versions]) =>
      Array.from(versions.keys(), (apiKey) => ({ profile, key: `${server} ${apiKey}` })),
    ),
  );
  return groupBy(all, ({ key }) => key);
});

/**
 * Compares the failed attempts with a client whose requests of the same API succeeded at the same listener. `failing` clients are excluded.
 */
export function comparedWithServed(model: Model, failed: NonEmpty<Attempt>, apiKey: number, failing: readonly Client[]): Sentences {
  const [{ server }] = failed;
  const excluded = new Set(failing);
  const toPeer = ({ profile: { client, principals } }: { readonly profile: Profile }) => {
    const sender = { client, server, principal: onlyOne(principals) };
    return excluded.has(client) ? null : { ...attemptOf(model, sender), api: servedApi(model, sender, apiKey) };
  };
  const success = message`succeeded with ${say.api(apiKey)} at the same listener`;
  return comparedWithPeer(failed, servedProfiles(model).get(`${server} ${apiKey}`), toPeer, () => success);
}
