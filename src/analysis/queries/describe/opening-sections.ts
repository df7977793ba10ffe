import { groupBy } from '../../../base/collections.ts';
import type { Section } from '../../../wording/description.ts';
import { literal } from '../../../wording/message.ts';
import { type Broker, clusterIdOf } from '../../entities/brokers.ts';
import type { Group } from '../../entities/groups.ts';
import type { Topic } from '../../entities/topics.ts';
import { oncePerCapture } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { NO_SUBJECTS, type Subjects } from '../shared/subjects.ts';
import { accessSection } from './access-section.ts';
import { changeSection } from './change-section.ts';
import { errorSection } from './error-section.ts';
import { findingSection } from './finding-section.ts';

/** What the subjects of a page use. The findings and changes of these matter to the subjects too. */
interface Dependencies {
  readonly topics?: readonly Topic[];
  readonly groups?: readonly Group[];
  /** The coordinators of a group. */
  readonly brokers?: readonly Broker[];
}

const serversByCluster = oncePerCapture(({ model }) => groupBy(model.directory.all(), (server) => clusterIdOf(model, server)));

/** The sections that begin every page: findings, errors, admin changes, and ACLs and quotas. */
export function openingSections(
  facts: ScopeFacts,
  subjects: Subjects,
  clusterId: string | null,
  dependencies: Dependencies = {},
): Section[] {
  // A page has topics either as its subjects (a topic's page) or as dependencies (the topics that a group reads). Likewise for groups.
  const topics = dependencies.topics ?? subjects.topics;
  const groups = dependencies.groups ?? subjects.groups;

  // `findingSection` lists every finding about its subjects (the second argument). Of those about dependencies (the third), it lists only
  // the ones that affect all their users, such as a stopped broker. A client's page lists every finding about the client's groups, so
  // `groups` are passed as subjects.
  const findings = findingSection(facts, { ...subjects, groups }, { ...NO_SUBJECTS, ...dependencies });
  const errors = errorSection(facts, subjects, findings);
  const hasOnlyErrors = !findings.rows?.length && Boolean(errors.rows?.length);

  // On a group's page, `subjects.clients` are the members. Their admin changes, quotas and ACLs are left to each client's own page.
  const isGroupPage = subjects.groups.length > 0;
  const clients = isGroupPage ? [] : subjects.clients;
  const anyServerOfCluster = serversByCluster(facts).get(clusterId)?.[0];

  return [
    hasOnlyErrors
      ? { ...findings, note: literal('none of the known faults matched, but see the errors and closed connections below') }
      : findings,
    errors,
    changeSection(facts, { ...subjects, topics, groups, clients }),
    accessSection(facts, { ...subjects, clients }, anyServerOfCluster),
  ];
}
