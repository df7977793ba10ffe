import { groupBy, sumOf } from '../../../base/collections.ts';
import type { Client } from '../../../request/request-info.ts';
import { libraryOf } from '../../../wording/client-libraries.ts';
import type { DescribePage, Section } from '../../../wording/description.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import type { SubjectKind } from '../../../wording/subject-kinds.ts';
import * as say from '../../names/say.ts';
import type { SubjectChoice } from '../../scope/subject-choice.ts';
import { type DescribeOptions, ScopeFacts } from '../shared/scope-facts.ts';
import { chosenSubjects, type Subjects } from '../shared/subjects.ts';
import { clientIdCell } from '../shared/tables/cells.ts';
import type { SectionStyle } from '../shared/tables/section-style.ts';
import { punctuated, table } from '../shared/tables/table.ts';
import { captureCaveats } from './capture/coverage.ts';
import { trafficCaveats } from './overview.ts';
import { volumeColumns } from './requests/request-sections.ts';
import { brokerSection, groupSection, topicSection } from './subject-sections.ts';

const SECTIONS: Readonly<Record<SubjectKind, (facts: ScopeFacts, subjects: Subjects) => Section>> = {
  topic: (facts, { topics }) => topicSection(facts, topics),
  group: (facts, { groups }) => groupSection(facts, groups),
  client: (facts, { clients }) => librarySection(facts, clients),
  broker: (facts, { brokers }) => brokerSection(facts, brokers),
};

const LIBRARY_UNSEEN = literal('a client names its library only when it connects, and some clients never do');

/** The page of `describe topics`, `groups`, `clients` or `brokers`. It has a row for every subject, however many there are. */
export function subjectListPage(options: DescribeOptions, choice: SubjectChoice, style: SectionStyle, kind: SubjectKind): DescribePage {
  const facts = new ScopeFacts(options, { ...style, maxRows: Number.POSITIVE_INFINITY });
  const section = SECTIONS[kind](facts, chosenSubjects(facts, choice));

  return {
    title: literal(`${section.title} in the capture`),
    introduction: [],
    caveats: [...captureCaveats(facts), ...punctuated(trafficCaveats(facts))],
    sections: [section.rows?.length ? section : { title: section.title, absent: `${kind}s` }],
    related: [],
  };
}

/** Each client with its library, the busiest first. */
function librarySection(facts: ScopeFacts, clients: readonly Client[]): Section {
  const usagesByClient = groupBy(facts.usages, ({ request }) => request.client);
  const rows = clients.map((client) => {
    const usages = usagesByClient.get(client) ?? [];
    return { client, usages, requests: sumOf(usages, ({ requests }) => requests), library: libraryCell(facts, client) };
  });
  const volumes = volumeColumns(({ usages }: (typeof rows)[number]) => usages);

  return table(
    facts,
    'Clients',
    rows.sort((one, other) => other.requests - one.requests),
    [
      { heading: 'client', of: ({ client }) => clientIdCell(client.id) },
      { heading: 'host', of: ({ client }) => say.host(client.host) },
      { heading: 'library', of: ({ library }) => library ?? literal('not seen') },
      ...volumes.map((column) => ({ ...column, omitIfNarrow: true })),
    ],
    { footnotes: [rows.some(({ library }) => library === null) && LIBRARY_UNSEEN] },
  );
}

/** The names and versions from ApiVersions, or else the library whose default client id this is. */
function libraryCell({ model }: ScopeFacts, client: Client): Message | null {
  const software = model.profiles.of(client)?.software ?? [];
  if (software.length > 0) return say.joined(', ', ...software.map((each) => literal(`${each.name} ${each.version}`)));

  const library = libraryOf({ software: null, clientId: client.id });
  return library && message`probably ${literal(library.name)}`;
}
