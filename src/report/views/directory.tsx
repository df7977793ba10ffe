import { groupBy } from '../../base/collections.ts';
import type { ClientTraits, SubjectPage } from '../../wording/report.ts';
import { useReport } from '../context.ts';
import { matcher } from '../search.ts';
import { kindOf } from '../subjects.ts';
import { byName, Name, PageList, Search } from './controls.tsx';

const HEADINGS = { broker: 'Brokers', topic: 'Topics', group: 'Groups', client: 'Clients', host: 'Hosts' };
const SHOWN_NAMES = 20;
/** For fewer clients, a remark beside each name is easier to read than one for all. */
const MIN_CLIENTS_FOR_COMMON_TRAIT = 10;

const link = ({ name, subjects: [subject] }: SubjectPage) => <Name key={subject} name={name} subject={subject} />;

/** The names that lead to pages, the most important first, with what is unusual about a client. */
export function Directory() {
  const { report, view } = useReport();
  const matches = matcher(view.names);
  const found = report.pages.filter((page) => matches(searchedText(page)));
  const byKind = groupBy(found, kindOf);
  const clients = new Map(report.clients.map(({ subject, traits }) => [subject, traits]));
  const common = commonTraits(report.clients);
  const traitsOf = ({ subjects: [own] }: SubjectPage) =>
    clients
      .get(own)
      ?.filter((trait) => !common.includes(trait))
      .join(', ');
  return (
    <section id="directory">
      <div class="bar">
        <h2>Names</h2>
        <Search name="names" label="Search names and addresses" />
      </div>
      <dl>
        {Object.entries(HEADINGS).map(([kind, heading]) => {
          const pages = byKind.get(kind) ?? [];
          return (
            pages.length > 0 && (
              <div key={kind}>
                <dt>{heading}</dt>
                <dd>
                  <PageList
                    id={`names ${kind} ${view.names}`}
                    pages={kind === 'broker' ? pages.toSorted(byName) : pages}
                    most={SHOWN_NAMES}
                    link={link}
                    remarkOf={traitsOf}
                  />
                </dd>
              </div>
            )
          );
        })}
      </dl>
      {common.length > 0 && byKind.has('client') && (
        <p class="soft">
          Many clients <span class="notable">{common.join(', or ')}</span>. This is not repeated beside their names.
        </p>
      )}
      {found.length === 0 && <p class="empty">No name in this report matches.</p>}
    </section>
  );
}

/** The other keys of a broker are its addresses. */
function searchedText(page: SubjectPage): string {
  return kindOf(page) === 'broker' ? [page.name, ...page.subjects].join(' ') : page.name;
}

/** The traits that most clients have. They describe the cluster rather than a client. */
function commonTraits(clients: readonly ClientTraits[]): string[] {
  const byTrait = groupBy(
    clients.flatMap(({ traits }) => traits),
    (trait) => trait,
  );
  return [...byTrait]
    .filter(([, { length }]) => length >= MIN_CLIENTS_FOR_COMMON_TRAIT && length > clients.length / 2)
    .map(([trait]) => trait);
}
