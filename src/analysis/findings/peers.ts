import { indexed, type NonEmpty, unique } from '../../base/collections.ts';
import { type Message, message, messageText, plain } from '../../contract/message.ts';
import type { Software } from '../../contract/profile-row.ts';
import { isAfter, type Span, spanOf } from '../instants.ts';
import type { Client, Origin } from '../model/clients.ts';
import { type Cluster, derived } from '../model/cluster.ts';
import type { Profile } from '../model/profiles.ts';
import type { Server } from '../model/server.ts';
import type { Sentences } from './rule.ts';
import * as say from './say.ts';

// Compares clients that failed with a peer that succeeded at the same thing. The rules choose who is comparable.

/** So many candidates are looked at for one finding, and so many comparable ones compared. That keeps the work linear in the number of findings. */
const MAX_CANDIDATES = 5000;
const MAX_PEERS = 100;
/** More would make the sentence too long. */
const MAX_DIFFERENCES = 3;
/** What brokers accept as the name and the version of software (`ApiVersionsRequest.isValid`), and as a mechanism. */
const PLAIN_NAME = /^[\w.-]{1,80}$/;

/** What a client tried, with or without success. A fact that is absent or null isn't known, and isn't compared. */
export interface Attempt {
  /** Null where no request could be read. */
  readonly client: Client | null;
  readonly host: string;
  readonly server: Server;
  readonly span?: Span;
  readonly software?: Software | null;
  readonly api?: { readonly key: number; readonly version: number } | null;
  readonly mechanism?: string | null;
  readonly principal?: string | null;
}

/** Who sent a request, with the software that its profile has. */
export function attemptOf(cluster: Cluster, { client, server, principal }: Pick<Origin, 'client' | 'server' | 'principal'>): Attempt {
  return { client, host: client.host, server, principal, software: onlyOne(cluster.profiles.of(client)?.software) };
}

/** Processes may share a client id, so one of several values need not be that of a request. */
export function onlyOne<Value>(values: readonly Value[] = []): Value | null {
  return values.length === 1 ? (values[0] as Value) : null;
}

/** Each as the object of "used". */
const traits: readonly ((attempt: Attempt) => Message | null | undefined)[] = [
  ({ software }) => software && message`${name(software.name)} ${name(software.version)}`,
  ({ server }) => plain(server.isIpv6 ? 'IPv6' : 'IPv4'),
  ({ api }) => api && message`${say.api(api.key)} version ${api.version}`,
  ({ mechanism }) => (mechanism ? name(mechanism) : null),
  ({ principal }) => (principal ? message`principal ${say.principal(principal)}` : null),
];

function name(text: string): Message {
  return PLAIN_NAME.test(text) ? plain(text) : say.quoted(text);
}

/**
 * Says that a peer succeeded, and how it differs from all the attempts that `failed`. Nothing without a peer. `toPeer` returns null for a
 * candidate that is not comparable, and `success` is the predicate of the sentence: `logged in as the same user`.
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
  // What the most similar peer has in common with them can't be why they fail.
  const { peer, when, differences } = peers
    .map((each) => ({
      peer: each,
      when: timeOf(each.span, failing),
      differences: differencesOf(each, common),
      unknown: unknownOf(each, common),
    }))
    .reduce((best, other) => (distanceOf(other) < distanceOf(best) ? other : best));
  const hasSameId = failed.some(({ client }) => client?.id === peer.client?.id);
  const [own, theirs] = [differences.map((each) => each.own), differences.map((each) => each.theirs)];
  return [
    message`${asPeer(nameOf(peer, hasSameId))} ${success(peer)}${when === null ? '' : plain(` ${when}`)}`,
    differences.length > 0 &&
      message`it used ${say.listed(theirs.slice(0, MAX_DIFFERENCES))}, while ${failedName(failed, hasSameId)} used ${say.listed(own.slice(0, MAX_DIFFERENCES))}`,
  ];
}

function distinct(values: readonly (Message | null | undefined)[]): (Message | null)[] {
  return [...new Map(values.map((value) => [value && messageText(value), value ?? null])).values()];
}

function differencesOf(peer: Attempt, common: readonly (Message | null)[]): { own: Message; theirs: Message }[] {
  return traits.flatMap((trait, at) => {
    const [own, theirs] = [common[at], trait(peer)];
    return own && theirs && messageText(own) !== messageText(theirs) ? [{ own, theirs }] : [];
  });
}

type When = 'before the first failure' | 'after the last failure' | null;

/** Null where the times overlap, or one isn't known. */
function timeOf(peer: Span | undefined, failing: Span | undefined): When {
  if (peer === undefined || failing === undefined) return null;
  if (isAfter(failing.first, peer.last)) return 'before the first failure';
  return isAfter(peer.first, failing.last) ? 'after the last failure' : null;
}

/** How many of the facts that are known of the failed attempts are not known of a peer. */
function unknownOf(peer: Attempt, common: readonly (Message | null)[]): number {
  return traits.filter((trait, at) => common[at] && !trait(peer)).length;
}

/**
 * The cluster may have changed between two times, so a peer of the same time is nearer than any other. An unknown fact counts as more
 * than a difference, since it tells less.
 */
function distanceOf({ when, differences, unknown }: { when: When; differences: readonly unknown[]; unknown: number }): number {
  return differences.length + 2 * unknown + (when === null ? 0 : 2 * traits.length + 1);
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
  return isOne && !hasSameId ? nameOf(failed[0], false) : plain('the failed attempts');
}

/** The version in which a server last answered a client's request without an error; null if it never did. */
export function servedApi(
  cluster: Cluster,
  { client, server }: Pick<Origin, 'client' | 'server'>,
  key: number,
): NonNullable<Attempt['api']> | null {
  const version = cluster.profiles.of(client)?.served?.get(server)?.get(key);
  return version === undefined ? null : { key, version };
}

/** By server and API key. */
const servedProfiles = derived(({ profiles }) => {
  const all = [...profiles.all()].flatMap((profile) =>
    [...(profile.served ?? [])].flatMap(([server, versions]) =>
      Array.from(versions.keys(), (apiKey) => ({ profile, key: `${server} ${apiKey}` })),
    ),
  );
  return indexed(all, ({ key }) => key);
});

/** Compares with a client, other than the `failing` ones, for which the same API succeeded at the same listener. */
export function comparedWithServed(cluster: Cluster, failed: NonEmpty<Attempt>, apiKey: number, failing: readonly Client[]): Sentences {
  const [{ server }] = failed;
  const excluded = new Set(failing);
  const toPeer = ({ profile: { client, principals } }: { readonly profile: Profile }) => {
    const sender = { client, server, principal: onlyOne(principals) };
    return excluded.has(client) ? null : { ...attemptOf(cluster, sender), api: servedApi(cluster, sender, apiKey) };
  };
  const success = message`succeeded with ${say.api(apiKey)} at the same listener`;
  return comparedWithPeer(failed, servedProfiles(cluster).get(`${server} ${apiKey}`), toPeer, () => success);
}
