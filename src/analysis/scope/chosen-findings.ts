import { hostOf } from '../../contract/address.ts';
import type { Filter } from '../../filters/filter.ts';
import type { PacketTime } from '../../pipeline/capture/packet.ts';
import { BROKER, GROUP, TOPIC } from '../../protocol/schema/enums.ts';
import { isKnownBefore } from '../../request/instants.ts';
import { type Broker, brokerAt } from '../entities/brokers.ts';
import { serverAt } from '../entities/servers.ts';
import { flowsOf } from '../entities/topics.ts';
import type { LinkedFinding } from '../findings/link.ts';
import type { Finding } from '../findings/rule.ts';
import { Names, relatedNames, statedNames } from './names.ts';
import type { Scope } from './scope.ts';

/**
 * Whether a finding matches one filter option. It is `undecided` if the finding names nothing of that kind: for example, a finding about a
 * stopped broker names no client id.
 */
type Verdict = 'match' | 'mismatch' | 'undecided';

/** The clients, servers, resources, config keys and errors by which a finding is compared with the filter. */
interface ComparedNames {
  /** The names that the finding is explicitly about. Only these can cause a mismatch: `--topic a` excludes a finding about topic b. */
  readonly stated: Names;
  /** The stated names, and others that are connected with the finding. Any of these can cause a match. */
  readonly related: Names;
  /** What took part in the exchanges that the filter matched. */
  readonly matched: Names;
}

/**
 * The findings that match the filter, with their causes. An undecided finding is kept if its cause matches, or if something that it names
 * took part in a matching exchange. `findings` must have each cause before its symptoms.
 */
export function chosenFindings(findings: readonly LinkedFinding[], scope: Scope): ReadonlySet<LinkedFinding> {
  const { filter } = scope;
  if (filter === null) return new Set(findings);

  const matched = matchedNames(scope, filter);
  const matchingFindings = new Set<LinkedFinding>();
  const keptFindings = new Set<LinkedFinding>();
  for (const linked of findings) {
    const { finding, cause } = linked;
    // This finding says that a rule failed to run. It is always kept, because that rule might have found something that matches.
    if (linked.rule.code === 'check-failed') keptFindings.add(linked);
    if (!scope.overlapsWindow(finding.first, endOf(finding))) continue;

    const names = { stated: statedNames(finding), related: relatedNames(finding), matched };
    addAliases(names.related, finding.about.brokers ?? [], scope);
    const verdicts = [...resourceVerdicts(names, scope, filter), ...exchangeVerdicts(finding, names, scope, filter)];
    if (verdicts.includes('mismatch')) continue;

    const isMatch = !verdicts.includes('undecided') || (cause !== null && matchingFindings.has(cause));
    if (isMatch) matchingFindings.add(linked);
    if (isMatch || tookPartInMatch(names)) addWithCauses(keptFindings, linked);
  }
  return keptFindings;
}

function addWithCauses(findings: Set<LinkedFinding>, linked: LinkedFinding): void {
  findings.add(linked);
  if (linked.cause !== null) addWithCauses(findings, linked.cause);
}

/** When a finding ends. Clients may stay blocked long after the last request that the finding counts. */
function endOf({ first, last, until, harm }: Finding): PacketTime | null {
  const end = until && isKnownBefore(last, until) ? until : last;
  if (first === null || harm?.kind !== 'blocked') return end;

  const unblockedAt = { seconds: first.seconds, nanos: first.nanos + harm.millis * 1e6 };
  return isKnownBefore(end, unblockedAt) ? unblockedAt : end;
}

/** The verdicts for `--topic`, `--group` and `--resource` together, and for `--key`. */
function resourceVerdicts({ stated, related }: ComparedNames, scope: Scope, filter: Filter): Verdict[] {
  const verdicts: Verdict[] = [];
  // `filter.topics` is set by any of the three resource options, not only by `--topic`.
  if (filter.topics !== null) {
    const hasMatch = related.allResources().some((resource) => scope.selectsResource(resource));
    const statesNameOfThisKind = stated.allResources().some(({ type }) => filter.asksFor(type));
    verdicts.push(verdict(hasMatch, statesNameOfThisKind));
  }
  if (filter.options.key !== undefined) {
    const hasMatch = some(related.keys, (key) => filter.key(key));
    verdicts.push(verdict(hasMatch, stated.keys.size > 0));
  }
  return verdicts;
}

/** The verdicts for the options that select exchanges. `filter.head` has a test for each option on a request's sender or server. */
function exchangeVerdicts(
  { first, proof, principal }: Finding,
  { stated, related, matched }: ComparedNames,
  scope: Scope,
  filter: Filter,
): Verdict[] {
  // If the finding's first packet, or the packet that proves it, is in an exchange that passed all options, names need no comparison.
  const isInMatchingExchange = [first, proof].some((packet) => packet && scope.selectsPacket(packet));
  if (isInMatchingExchange) return ['match'];

  const { head, error, options } = filter;
  const verdicts: Verdict[] = [];
  if (head.clientId) verdicts.push(verdict(some(related.clientIds, head.clientId), stated.clientIds.size > 0));
  if (head.principal) {
    // A finding without a principal matches if one of its clients logged in as that user.
    const hasMatch = principal ? head.principal(principal) : intersects(related.clientIds, matched.clientIds);
    verdicts.push(verdict(hasMatch, Boolean(principal) || stated.clientIds.size > 0));
  }
  if (head.client) verdicts.push(verdict(some(related.clients, head.client), stated.clients.size > 0));
  if (head.server) verdicts.push(verdict([...related.servers].map(({ address }) => address).some(head.server), stated.servers.size > 0));
  if (error) verdicts.push(verdict(some(related.errors, error), stated.errors.size > 0));

  // A finding names nothing that these options could test.
  if (options.stream || options.status || options.delayedBy || head.choosesRequests) verdicts.push('undecided');
  return verdicts;
}

function verdict(hasMatch: boolean, statesNameOfThisKind: boolean): Verdict {
  if (hasMatch) return 'match';
  return statesNameOfThisKind ? 'mismatch' : 'undecided';
}

/**
 * Whether something that a finding names took part in a matching exchange. For example, `--client-id cart` keeps a finding about a stopped
 * broker if `cart` sent requests to that broker. The finding's most specific names decide: clients and groups, then topics, then addresses.
 */
function tookPartInMatch({ stated, related, matched }: ComparedNames): boolean {
  const statesClientOrGroup = stated.clientIds.size > 0 || stated.ofType(GROUP).size > 0;
  const statesTopic = stated.ofType(TOPIC).size > 0;
  const sharesTopic = intersects(related.ofType(TOPIC), matched.ofType(TOPIC));

  if (statesClientOrGroup) {
    const sharesClientOrGroup =
      intersects(related.clientIds, matched.clientIds) || intersects(related.ofType(GROUP), matched.ofType(GROUP));
    const isAboutOtherTopics = statesTopic && matched.ofType(TOPIC).size > 0 && !sharesTopic;
    if (sharesClientOrGroup) return !isAboutOtherTopics;
    // A finding about other clients can still be relevant, but only if it is also about a server.
    if (stated.servers.size === 0) return false;
  }
  if (statesTopic && !statesClientOrGroup) return sharesTopic;

  const isAboutWholeCapture = related.servers.size === 0 && related.clients.size === 0;
  const sharesHost = some(related.clients, (client) => matched.clients.has(hostOf(client)));
  return isAboutWholeCapture || sharesTopic || sharesHost || intersects(related.servers, matched.servers);
}

/** The clients, servers, topics and groups of the matching exchanges. A filter for only addresses and times also matches connections. */
function matchedNames(scope: Scope, filter: Filter): Names {
  const { matches, model } = scope;
  const names = new Names();
  for (const { id, host } of matches.clients.keys()) {
    names.clientIds.add(id);
    names.clients.add(host);
  }
  for (const server of matches.servers.keys()) names.servers.add(server);
  for (const topic of matches.topics.keys()) names.ofType(TOPIC).add(model.topics.name(topic));
  for (const group of matches.groups.values()) names.ofType(GROUP).add(group);

  // A Fetch names no group, so add the groups for which the matching clients read.
  for (const { request, group } of flowsOf(model))
    if (group !== null && matches.clients.has(request.client)) names.ofType(GROUP).add(group.id);
  if (!filter.isNetworkOnly) return names;

  for (const connection of model.connections.watched.facts()) {
    if (!scope.selectsNetworkEvent(connection)) continue;
    names.clients.add(hostOf(connection.client));
    names.servers.add(serverAt(model, connection.server, connection.stream));
  }
  return names;
}

/** Adds other names for the same things: a broker's node id and all its listeners, and a connection's addresses before and after NAT. */
function addAliases(names: Names, brokers: readonly Broker[], { model, matches }: Scope): void {
  const nodes = [...names.servers].map((server) => brokerAt(model, server));
  for (const { nodeId } of nodes) if (nodeId !== null) names.ofType(BROKER).add(String(nodeId));
  for (const { servers } of [...nodes, ...brokers]) for (const server of servers) names.servers.add(server);

  // A connection through NAT may be captured twice. Findings have the addresses of the original, but the filter matched the duplicate.
  for (const { duplicateOf: original, client, server } of matches.duplicateConnections.values()) {
    if (!original) continue;
    if (names.servers.has(serverAt(model, original.server, original.stream))) names.servers.add(serverAt(model, server));
    if (names.clients.has(original.client) || names.clients.has(hostOf(original.client))) names.clients.add(client);
  }
}

function intersects<Item>(one: ReadonlySet<Item>, other: ReadonlySet<Item>): boolean {
  return some(one, (item) => other.has(item));
}

function some<Item>(items: Iterable<Item>, test: (item: Item) => boolean): boolean {
  for (const item of items) if (test(item)) return true;
  return false;
}
