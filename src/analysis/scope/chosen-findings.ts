import { hostOf } from '../../base/text/endpoint.ts';
import type { Filter } from '../../filters/filter.ts';
import type { PacketTime } from '../../pipeline/capture/packet.ts';
import { GROUP, TOPIC } from '../../protocol/schema/enums.ts';
import { isKnownBefore } from '../../request/instants.ts';
import { affectedIn } from '../findings/affected.ts';
import type { LinkedFinding } from '../findings/link.ts';
import type { Finding } from '../findings/rule.ts';
import { type ComparedNames, comparedNames, intersects, namesInMatchingExchanges, some } from './compared-names.ts';
import { filterVerdict } from './filter-verdict.ts';
import { statedNames } from './names.ts';
import type { Scope } from './scope.ts';

/**
 * The findings that match the filter, with their causes. `findings` must have each cause before its symptoms.
 *
 * A finding may be neither a match nor a mismatch: one about a stopped broker has no client id for `--client-id` to test. Such a finding is
 * kept if its cause matches, or if something that it names took part in a matching exchange.
 */
export function chosenFindings(findings: readonly LinkedFinding[], scope: Scope): ReadonlySet<LinkedFinding> {
  const { filter } = scope;
  if (filter === null) return new Set(findings);

  const inExchanges = namesInMatchingExchanges(scope, filter);
  // Only a match passes on to its symptoms. A finding that is kept for another reason does not.
  const matchingFindings = new Set<LinkedFinding>();
  const keptFindings = new Set<LinkedFinding>();
  for (const linked of findings) {
    const { finding, cause } = linked;
    // This finding says that a rule failed to run. It is always kept, because that rule might have found something that matches.
    if (linked.rule.code === 'check-failed') keptFindings.add(linked);
    if (!scope.overlapsWindow(finding.first, endOf(finding))) continue;

    const names = comparedNames(finding, inExchanges, scope);
    if (affectsUsedTopic(linked, names, scope, filter)) addWithCauses(keptFindings, linked);

    const verdict = filterVerdict(finding, names, scope, filter);
    if (verdict === 'mismatch') continue;

    const hasMatchingCause = cause !== null && matchingFindings.has(cause);
    const isMatch = verdict === 'match' || hasMatchingCause;
    if (isMatch) matchingFindings.add(linked);
    if (isMatch || tookPartInMatch(names)) addWithCauses(keptFindings, linked);
  }
  return keptFindings;
}

/** A fault such as lost records concerns all users of its topic, so the clients and groups that the finding names don't rule it out. */
function affectsUsedTopic(linked: LinkedFinding, names: ComparedNames, scope: Scope, filter: Filter): boolean {
  if (affectedIn(linked).topics === undefined || !sharesTopic(names)) return false;

  const stated = statedNames(linked.finding);
  stated.clientIds.clear();
  stated.clientAddresses.clear();
  stated.ofType(GROUP).clear();
  return filterVerdict(linked.finding, { ...names, stated }, scope, filter) !== 'mismatch';
}

function addWithCauses(findings: Set<LinkedFinding>, linked: LinkedFinding): void {
  findings.add(linked);
  if (linked.cause !== null) addWithCauses(findings, linked.cause);
}

/** The latest of a finding's last packet, its explicit end (`until`), and the time at which its clients were no longer blocked. */
function endOf({ first, last, until, harm }: Finding): PacketTime | null {
  const end = until ? laterOf(last, until) : last;
  if (first === null || harm?.kind !== 'blocked') return end;

  const blockedNanos = harm.millis * 1e6;
  const unblockedAt = { seconds: first.seconds, nanos: first.nanos + blockedNanos };
  return laterOf(end, unblockedAt);
}

function laterOf(one: PacketTime | null, other: PacketTime): PacketTime | null {
  return isKnownBefore(one, other) ? other : one;
}

/**
 * Whether something that a finding names took part in a matching exchange. For example, `--client-id cart` keeps a finding about a stopped
 * broker if `cart` sent requests to that broker.
 *
 * The `stated` names are what the finding is explicitly about. The `related` names add others, such as the listeners of its brokers.
 */
function tookPartInMatch(names: ComparedNames): boolean {
  const { stated } = names;
  if (isAboutClientOrGroup(names)) {
    if (sharesClientOrGroup(names)) return !isAboutOtherTopics(names);

    // The finding is about other clients or groups, so it is relevant only if it is about a server too.
    return stated.servers.size > 0 && (sharesTopic(names) || sharesAddress(names));
  }

  const isAboutTopic = stated.ofType(TOPIC).size > 0;
  if (isAboutTopic) return sharesTopic(names);

  return isAboutWholeCapture(names) || sharesTopic(names) || sharesAddress(names);
}

function isAboutClientOrGroup({ stated }: ComparedNames): boolean {
  return stated.clientIds.size > 0 || stated.ofType(GROUP).size > 0;
}

function isAboutOtherTopics(names: ComparedNames): boolean {
  const bothHaveTopics = names.stated.ofType(TOPIC).size > 0 && names.inExchanges.ofType(TOPIC).size > 0;
  return bothHaveTopics && !sharesTopic(names);
}

function isAboutWholeCapture({ related }: ComparedNames): boolean {
  return related.servers.size === 0 && related.clientAddresses.size === 0;
}

function sharesClientOrGroup({ related, inExchanges }: ComparedNames): boolean {
  return intersects(related.clientIds, inExchanges.clientIds) || intersects(related.ofType(GROUP), inExchanges.ofType(GROUP));
}

function sharesTopic({ related, inExchanges }: ComparedNames): boolean {
  return intersects(related.ofType(TOPIC), inExchanges.ofType(TOPIC));
}

function sharesAddress({ related, inExchanges }: ComparedNames): boolean {
  const sharesClientHost = some(related.clientAddresses, (client) => inExchanges.clientAddresses.has(hostOf(client)));
  return sharesClientHost || intersects(related.servers, inExchanges.servers);
}
