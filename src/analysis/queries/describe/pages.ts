// This folder builds the pages of `describe`: the facts about one topic, group, client or broker. The files named `*-page.ts` say which
// sections each page has, and the files named after the sections build them. What went wrong comes first on every page. A page states
// only facts: causes are left to the rules, whose findings it lists by title.

import type { DescribePage } from '../../../wording/description.ts';
import { message, typed } from '../../../wording/message.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import type { Subjects } from '../shared/subjects.ts';
import { brokerPage } from './brokers/broker-page.ts';
import { captureCaveats, soleClientHostNote } from './capture/coverage.ts';
import { clientPage } from './clients/client-page.ts';
import { groupPage } from './groups/group-page.ts';
import { abnormalSubjects } from './related-pages.ts';
import { topicPage } from './topics/topic-page.ts';

/** `subjects` are one topic, group or broker, or some clients with their hosts. */
export function pageOf(facts: ScopeFacts, subjects: Subjects): DescribePage {
  const page = pageOfKind(facts, subjects);
  const isClientPage = subjects.hosts.length > 0;
  const clusterId = [...subjects.topics, ...subjects.groups, ...subjects.brokers][0]?.clusterId;

  return {
    ...page,
    title: clusterId ? message`${page.title} of cluster ${typed('cluster', clusterId)}` : page.title,
    // The note says that all clients are on one host. A client's page already has the host in its title.
    captureNote: isClientPage ? undefined : soleClientHostNote(facts),
    caveats: [...captureCaveats(facts), ...(page.caveats ?? [])],
    related: [...abnormalSubjects(page.title, page.sections), ...page.related],
  };
}

function pageOfKind(facts: ScopeFacts, subjects: Subjects): DescribePage {
  const { topics, groups, brokers } = subjects;
  if (topics[0]) return topicPage(facts, topics[0]);
  if (groups[0]) return groupPage(facts, groups[0]);
  if (brokers[0]) return brokerPage(facts, brokers[0]);
  return clientPage(facts, subjects);
}
