import { many } from '../../base/text/quantities.ts';
import type { ClientProfile } from '../../contract/overview.ts';
import { usePage } from '../context.ts';

/** Clients beyond this number are collapsed. */
const SHOWN_CLIENTS = 3;

/** What each client did, and with which settings. Unusual clients come first. */
export function Clients() {
  const { clients, isRedacted } = usePage().report;
  const shown = clients.filter(({ lines }) => lines.some(({ isUnusual }) => isUnusual)).slice(0, SHOWN_CLIENTS);
  const folded = clients.filter((client) => !shown.includes(client));
  return (
    <section id="clients">
      <h2>Clients</h2>
      <ClientList clients={shown} />
      {folded.length > 0 && (
        <details>
          <summary>{many(folded.length, shown.length > 0 ? 'more client' : 'client')}</summary>
          <ClientList clients={folded} />
        </details>
      )}
      {!isRedacted && (
        <p class="soft">
          For everything about one client, run <code>kafka-dissect describe --client-id ID CAPTURE</code>.
        </p>
      )}
    </section>
  );
}

function ClientList({ clients }: { readonly clients: readonly ClientProfile[] }) {
  if (clients.length === 0) return null;
  return (
    <ul>
      {clients.map((client) => (
        <li key={client}>
          <h3>
            <bdi>{client.title}</bdi> <bdi class="soft">{client.identity}</bdi>
          </h3>
          {client.lines.map((line) => (
            <p key={line} class={line.isUnusual ? 'unusual' : ''}>
              <bdi>{line.text}</bdi>
            </p>
          ))}
          {client.settings !== '' && (
            <p class="soft">
              Settings: <bdi>{client.settings}</bdi>
            </p>
          )}
        </li>
      ))}
    </ul>
  );
}
