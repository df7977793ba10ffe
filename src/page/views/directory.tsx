import { indexed } from '../../base/collections.ts';
import { countText } from '../../base/text/quantities.ts';
import type { SubjectPage } from '../../contract/overview.ts';
import { usePage } from '../context.ts';
import { matcher } from '../format.ts';
import { Name, Search } from './controls.tsx';

const HEADINGS = { broker: 'Brokers', topic: 'Topics', group: 'Groups', client: 'Clients', host: 'Hosts' };
/** The search finds the other names of a kind. */
const SHOWN_NAMES = 20;

const byName = (one: SubjectPage, other: SubjectPage) => one.name.localeCompare(other.name, 'en', { numeric: true });

/** The names that lead to pages, the most important first, with what is unusual about a client. */
export function Directory() {
  const { report, view } = usePage();
  const matches = matcher(view.names);
  const found = report.pages.filter(({ name }) => matches(name));
  const byKind = indexed(found, ({ subjects: [own] }) => own.split(' ', 1)[0]);
  const clients = indexed(report.clients, ({ subject }) => subject);
  return (
    <section id="directory">
      <div class="bar">
        <h2>Brokers, topics, groups and clients</h2>
        <Search name="names" label="Search names" />
      </div>
      <dl>
        {Object.entries(HEADINGS).map(([kind, heading]) => {
          const pages = byKind.get(kind) ?? [];
          return (
            pages.length > 0 && (
              <div key={kind}>
                <dt>{heading}</dt>
                <dd>
                  {(kind === 'broker' ? pages.toSorted(byName) : pages).slice(0, SHOWN_NAMES).map(({ name, subjects: [subject] }) => (
                    <span key={subject}>
                      <Name name={name} subject={subject} />
                      {clients.get(subject)?.[0].traits && <span class="notable"> ({clients.get(subject)?.[0].traits})</span>}
                    </span>
                  ))}
                  {pages.length > SHOWN_NAMES && <span class="soft">and {countText(pages.length - SHOWN_NAMES)} more</span>}
                </dd>
              </div>
            )
          );
        })}
      </dl>
      {found.length === 0 && <p class="empty">No name in this report matches.</p>}
    </section>
  );
}
