import { filterWords, type SuggestedPage } from '../../base/text/filter-words.ts';
import { textParts } from '../../wording/message.ts';
import { SUBJECT_KINDS, type SubjectKind, subjectFilter } from '../../wording/subject-kinds.ts';
import { failuresOf } from '../entities/failures.ts';
import { memberships } from '../entities/groups/memberships.ts';
import { operationsOf } from '../entities/operations.ts';
import { trafficOf } from '../entities/topics/topics.ts';
import type { Finding } from '../findings/rule.ts';
import { memoized } from '../model/model.ts';
import type { Scope } from './scope.ts';

/** The page of `describe` for a finding's subject; null if it has no single subject. */
export function suggestedPage(finding: Finding, scope: Scope): SuggestedPage | null {
  const { evidence, first, last } = finding;
  const subject = subjectOf(finding, unusedAclTargets(scope.model));
  if (subject === null) return null;

  // A page takes no other filter than a time window, which is kept if the whole finding lies within it.
  const { since, until, localTime } = scope.filter?.options ?? {};
  const isInWindow = scope.isInWindow(first) && scope.isInWindow(last);
  const timeWindow = isInWindow ? { since, until } : {};
  const options = filterWords({ ...subjectFilter(subject.kind, subject.name), ...timeWindow, localTime });

  // Whether the page shows the finding's evidence, so that no second command is needed. It does if the evidence is itself a page, offsets
  // (`traffic`) or config changes (`timeline`). A page has neither single exchanges nor packets.
  const hasEvidence = evidence?.page !== undefined || evidence?.view === 'traffic' || evidence?.view === 'timeline';
  return { command: { words: ['describe'], options }, hasEvidence };
}

/** The first topic, group, client or broker in the title that is the only one of its kind in the finding. */
function subjectOf({ title, about }: Finding, resourcesWithoutPage: ReadonlySet<unknown>): { kind: SubjectKind; name: string } | null {
  const { topics = [], groups = [], clients = [], brokers = [] } = about;
  // An entity without a page has the name null. It still counts: a finding with the topics ['a', null] has no single topic.
  const namesByKind = {
    topic: topics.map((topic) => (resourcesWithoutPage.has(topic) ? null : topic.name)),
    group: groups.map((group) => (resourcesWithoutPage.has(group) ? null : group.id)),
    client: clients.map(({ id }) => id),
    broker: brokers.map(({ nodeId }) => nodeId?.toString() ?? null),
  };

  // A title consists of plain strings and of typed parts, such as a topic name or a node id.
  for (const part of textParts(title)) {
    if (typeof part === 'string') continue;
    const kind = SUBJECT_KINDS.find((each) => each === part.kind);
    const name = 'value' in part ? part.value : part.name;
    if (kind === undefined || name === '') continue;

    const names = new Set(namesByKind[kind]);
    if (names.size === 1 && names.has(name)) return { kind, name };
  }
  return null;
}

/** The resources that only ACLs name. Such a name may be a prefix, or a topic or group that doesn't exist, so it has no page. */
const unusedAclTargets = memoized((model): ReadonlySet<unknown> => {
  // Only ACL operations have a `target`.
  const targets = new Set<unknown>(operationsOf(model).flatMap((operation) => ('target' in operation ? [operation.target] : [])));
  if (targets.size === 0) return targets;

  for (const { topic } of trafficOf(model)) targets.delete(topic);
  for (const group of memberships(model).keys()) targets.delete(group);
  for (const { topic, group } of failuresOf(model)) {
    targets.delete(topic);
    targets.delete(group);
  }
  return targets;
});
