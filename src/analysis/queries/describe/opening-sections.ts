import { groupBy } from '../../../base/collections.ts';
import type { Section } from '../../../wording/description.ts';
import { literal } from '../../../wording/message.ts';
import { type Broker, clusterIdOf } from '../../entities/brokers/brokers.ts';
import type { Group } from '../../entities/groups/groups.ts';
import type { Topic } from '../../entities/topics/topics.ts';
import { oncePerCapture } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { NO_SUBJECTS, type Subjects } from '../shared/subjects.ts';
import { accessSection } from './access/access-section.ts';
import { changeSection } from './admin/change-section.ts';
import { findingSection } from './finding-section.ts';
import { errorSection } from './requests/error-section.ts';

/** What the subjects of a page use. */
interface Dependencies {
  /** The topics of a client or a group. */
  readonly topics?: readonly Topic[];
  /** The groups of a client. */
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
  const topics = dependencies.topics ?? subjects.topics;
  const groups = dependencies.groups ?? subjects.groups;

  // A page lists all findings about its subjects and their groups, plus the general faults of its dependencies, such as a stopped broker.
  const subjectsAndGroups = { ...subjects, groups };
  const findings = findingSection(facts, subjectsAndGroups, { ...NO_SUBJECTS, ...dependencies });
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
