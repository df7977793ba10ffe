// Decides which findings concern the subjects of `describe`, for its pages and its rows alike.

import { groupBy } from '../../../base/collections.ts';
import { isCaveat } from '../../../contract/findings.ts';
import type { Broker } from '../../entities/brokers/brokers.ts';
import type { Failure } from '../../entities/failures.ts';
import { affectedIn } from '../../findings/affected.ts';
import type { LinkedFinding } from '../../findings/link.ts';
import type { Finding } from '../../findings/rule.ts';
import { reportedFailures } from '../../inference/requests/triage.ts';
import { coversFailure } from '../shared/findings/explained-failures.ts';
import type { RenderedFinding } from '../shared/findings/finding-rows.ts';
import { ANY_SUBJECT, indexedLookup, offsetsAbout, trafficAbout } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { lookupKeysOf, type Subjects } from '../shared/subjects.ts';
import { activityOf } from './clients/client-work.ts';
import { coordinatorsOf } from './groups/coordinators.ts';
import { topicsOfGroup } from './subject-sections.ts';

const allFindings = ({ findings }: ScopeFacts) => findings;

// Each of these lookups takes a list of keys, and returns the findings that have any of the keys, in the order of `facts.findings`.
const findingsNaming = indexedLookup(allFindings, ({ linked }) => keysNamedBy(linked));
const findingsAffecting = indexedLookup(allFindings, ({ linked }) => lookupKeysOf(affectedIn(linked)));
const renderedFindingsOf = indexedLookup(allFindings, ({ linked }) => [linked]);
const findingsWithError = indexedLookup(allFindings, ({ linked }) => linked.finding.about.errors ?? []);

const failuresAtBrokers = indexedLookup(
  ({ failuresByServer }) => failuresByServer,
  ({ broker }) => [broker],
);

/**
 * The findings that concern some subjects, and their causes. A finding concerns a group if it names the group or a member, or affects all
 * users of its topics or coordinator. It concerns a client if it names the client or its group, or affects all users of its topics. It
 * concerns a broker if it names the broker, or reports errors that the broker returned.
 */
export function findingsAbout(facts: ScopeFacts, subjects: Subjects): readonly RenderedFinding[] {
  const activity = activityOf(facts, subjects.clients);
  const members = subjects.groups.flatMap((group) => facts.membersOf(group));
  const clients = [
    ...new Set([...subjects.clients, ...members.flatMap(({ request, lastRequest }) => [request.client, lastRequest.client])]),
  ];
  const groups = [...subjects.groups, ...activity.groups];
  const servers = subjects.brokers.flatMap((broker) => broker.servers);
  const names = [...lookupKeysOf({ ...subjects, clients, groups }), ...servers, ...clients.map(({ id }) => idKey(id))];

  const groupTopics = subjects.groups.flatMap((group) =>
    topicsOfGroup(facts, group, trafficAbout(facts, [group]), offsetsAbout(facts, [group])),
  );
  const coordinators = subjects.groups.flatMap((group) => coordinatorsOf(facts, group));
  const dependencies = lookupKeysOf({ topics: [...activity.topics, ...groupTopics], brokers: coordinators });
  const directFindings = [
    ...findingsNaming(facts, names),
    ...findingsAffecting(facts, dependencies),
    ...findingsOnErrorsOf(facts, subjects.brokers),
  ];

  const withCauses = new Set<LinkedFinding>();
  for (const { linked } of directFindings) {
    for (let link: LinkedFinding | null = linked; link !== null; link = link.cause) withCauses.add(link);
  }
  return renderedFindingsOf(facts, [...withCauses]);
}

/** A finding about errors names the clients and the resources, since the brokers that returned them are rarely at fault. */
function findingsOnErrorsOf(facts: ScopeFacts, brokers: readonly Broker[]): RenderedFinding[] {
  if (brokers.length === 0) return [];

  const failures = failuresAtBrokers(facts, brokers).filter(({ episode }) => reportedFailures(facts.model).has(episode));
  return [...groupBy(failures, ({ code }) => code)].flatMap(([code, equalFailures]) =>
    findingsWithError(facts, [code]).filter(({ linked }) => equalFailures.some((failure) => reports(linked.finding, failure))),
  );
}

/** A client may get the same error for two topics, from different brokers. */
function reports(finding: Finding, failure: Failure): boolean {
  const { topics = [] } = finding.about;
  const isOfOtherTopic = failure.topic !== null && topics.length > 0 && !topics.includes(failure.topic);
  return !isOfOtherTopic && coversFailure(finding, failure);
}

/** The lookup key for a client id on any host. Some findings have only the id, because a quota names no host. */
const idKey = (id: string | null) => `id ${JSON.stringify(id)}`;

function keysNamedBy({ rule, finding: { about } }: LinkedFinding): unknown[] {
  // A caveat says that other findings may be missing, so it belongs on every page.
  if (isCaveat(rule)) return [ANY_SUBJECT];

  const { servers = [], clientIds = [], clients = [] } = about;
  // A host may run many unrelated clients, so a finding is indexed by its hosts only if it names no client.
  const subjects = clients.length > 0 ? { ...about, hosts: [] } : about;
  return [...lookupKeysOf(subjects), ...servers, ...clientIds.map(idKey)];
}
