import { groupBy } from '../../../base/collections.ts';
import type { Section } from '../../../wording/description.ts';
import { literal } from '../../../wording/message.ts';
import { clusterIdOf } from '../../entities/brokers/brokers.ts';
import type { Group } from '../../entities/groups/groups.ts';
import type { Topic } from '../../entities/topics/topics.ts';
import { oncePerCapture } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import type { Subjects } from '../shared/subjects.ts';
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

  // On a group's page, `subjects.clients` are the members. Their admin changes, quotas and ACLs are left to each client's own page.
  const isGroupPage = subjects.groups.length > 0;
  const clients = isGroupPage ? [] : subjects.clients;

  const findings = findingSection(facts, { ...subjects, clients });
  const errors = errorSection(facts, subjects, findings);
  const hasOnlyErrors = !findings.rows?.length && Boolean(errors.rows?.length);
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
