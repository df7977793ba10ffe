// The output of `describe` for people. The choice is what the command line asks for. Its subjects are the matching topics, groups, clients,
// hosts and brokers. Its resources are the matching config resources.

import type { DescribePage } from '../../../wording/description.ts';
import { literal, message } from '../../../wording/message.ts';
import * as say from '../../names/say.ts';
import type { SubjectChoice } from '../../scope/subject-choice.ts';
import { unidentifiedBrokers } from '../shared/all-subjects.ts';
import { type DescribeOptions, ScopeFacts } from '../shared/scope-facts.ts';
import { brokerOption, chosenSubjects, hasAnySubject, NO_SUBJECTS, type Subjects, subjectsOfPages } from '../shared/subjects.ts';
import type { SectionStyle } from '../shared/tables/section-style.ts';
import { chosenResources } from './configs/chosen-resources.ts';
import { matchesPage, overviewPage } from './overview.ts';
import { pageOf } from './pages.ts';
import { firstOfEachKind, pagesWithTrouble } from './related-pages.ts';

/** The pages for a choice: one for each cluster that has its subject, or an overview. None if nothing matches. */
export function describePages(options: DescribeOptions, choice: SubjectChoice, style: SectionStyle): DescribePage[] {
  return chosenPages(new ScopeFacts(options, style), choice).map((page) => ({ ...page, related: firstOfEachKind(page.related) }));
}

function chosenPages(facts: ScopeFacts, choice: SubjectChoice): DescribePage[] {
  const subjects = chosenSubjects(facts, choice);
  if (choice.filter === null) return [overviewPage(facts, subjects, chosenResources(facts, choice))];

  const subjectsByPage = subjectsOfPages(subjects, choice);
  const matchesOneName = subjectsByPage !== null;
  if (matchesOneName) return subjectsByPage.map((each) => subjectPage(facts, each));

  const resources = chosenResources(facts, choice);
  if (resources.length > 0 || hasAnySubject(subjects)) return [matchesPage(facts, subjects, resources)];

  const isByNodeId = /^broker:\d+$/i.test(choice.filter.options.resource ?? '');
  return isByNodeId ? unidentifiedBrokerPages(facts) : [];
}

function subjectPage(facts: ScopeFacts, subjects: Subjects): DescribePage {
  const page = pageOf(facts, subjects);
  return { ...page, related: pagesWithTrouble(facts, page) };
}

/** The user asked for a broker by node id, but the capture shows no node ids. Returns the only broker's page, or a list of the brokers. */
function unidentifiedBrokerPages(facts: ScopeFacts): DescribePage[] {
  const brokers = unidentifiedBrokers(facts);
  if (brokers.length === 0) return [];
  if (brokers.length > 1)
    return [
      {
        title: literal("The capture doesn't show the brokers' node ids"),
        introduction: message`Name one of them by its address: ${say.list(brokers.flatMap(({ servers }) => servers.map(say.server)))}.`,
        sections: [],
        related: brokers.map(brokerOption),
      },
    ];

  const page = subjectPage(facts, { ...NO_SUBJECTS, brokers });
  const doubt = literal('This is the only broker in the capture. Its id was not seen, so it may not be the one that you asked for.');
  return [{ ...page, caveats: [doubt, ...(page.caveats ?? [])] }];
}
