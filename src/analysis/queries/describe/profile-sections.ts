import { groupBy, groupByFields, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { valueSuffix } from '../../../base/text/config-values.ts';
import type { ResourceDescription } from '../../../configs/facts.ts';
import type { ProfileRow } from '../../../contract/profile-row.ts';
import { ANONYMOUS } from '../../../pipeline/kafka/exchange.ts';
import { DESCRIBE_CONFIGS } from '../../../protocol/schema/api-keys.ts';
import type { Client } from '../../../request/request-info.ts';
import { clientCountText, countClients } from '../../../wording/client-count.ts';
import { defaultOf, keyInLibrary, libraryOf } from '../../../wording/client-libraries.ts';
import type { Section } from '../../../wording/description.ts';
import { literal, type Message, message, messageOf } from '../../../wording/message.ts';
import type { Flow } from '../../entities/topics.ts';
import { resourcesMessage } from '../../findings/wording/config-changes.ts';
import * as say from '../../wording/say.ts';
import type { Service } from '../../wording/services.ts';
import { flowsAbout } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { listOf, name, namesOnOwnPage, table, topicName } from '../shared/table.ts';

/** The heading of the page has the mechanism, and its tables have the group. */
const isShownElsewhere = (key: string) => key === 'group.id' || key === 'sasl.mechanism';

export interface Profiled {
  readonly client: Client;
  readonly row: ProfileRow;
}

/** The clients' software, principals and SASL mechanisms. */
export function identityOf({ model }: ScopeFacts, clients: readonly Client[], profiles: readonly Profiled[]): Message[] {
  const all = clients.flatMap((client) => model.profiles.of(client) ?? []);
  const software = all.flatMap((profile) => profile.software).map((each) => literal(`${each.name} ${each.version}`));
  const principals = all.flatMap((profile) => profile.principals).map(loginOf);
  const mechanisms = profiles.map(({ row }) => messageOf(row.configs, 'sasl.mechanism')).filter((each) => each !== null);
  const logins = principals.length === 0 && profiles.length > 0 ? [literal('principal not seen')] : principals;
  return [software, logins, mechanisms].filter(({ length }) => length > 0).map((each) => say.list(each));
}

function loginOf(principal: string): Message {
  return principal === ANONYMOUS ? message`no login (${name('principal', principal)})` : name('principal', principal);
}

/** The applications that share a generic client id, each with its hosts and the topics that have its records. */
export function serviceSection(facts: ScopeFacts, services: readonly Service<Client>[]): Section {
  const flowsOf = ({ clients }: Service<Client>) => clients.flatMap((client) => flowsAbout(facts, [client]));
  const mainTopic = (role: Flow['role']) => (service: Service<Client>) => {
    const own = flowsOf(service).filter((flow) => flow.role === role && flow.records > 0);
    const recordsOf = (same: readonly Flow[]) => sumOf(same, ({ records }) => records);
    const [most] = [...groupBy(own, ({ topic }) => topic).values()].sort((one, other) => recordsOf(other) - recordsOf(one));
    return most ? topicName(most[0].topic) : null;
  };
  const groupsOf = (service: Service<Client>) => {
    const groups = flowsOf(service).flatMap((flow) => facts.groupsOf(flow));
    return listOf(groups.map(({ id }) => name('group', id)));
  };
  const writtenTopic = mainTopic('producer');
  const readTopic = mainTopic('consumer');
  // Services may differ only in the group of another client on their hosts, which this table doesn't show.
  const rows = groupByFields(services, (service) => [
    groupsOf(service)?.(Number.POSITIVE_INFINITY),
    writtenTopic(service),
    readTopic(service),
  ]);
  const clientsOf = (alike: readonly Service<Client>[]) => alike.flatMap(({ clients }) => clients);
  return table(
    facts,
    'Services that share this id',
    rows,
    [
      { heading: 'group', of: ([service]) => groupsOf(service) },
      { heading: 'writes most to', of: ([service]) => writtenTopic(service) },
      { heading: 'reads most from', of: ([service]) => readTopic(service) },
      { heading: 'hosts', of: (alike) => listOf(clientsOf(alike).map(({ host }) => say.host(host))) },
    ],
    {
      note: literal('those with the same groups and main topics share a row'),
      prose: true,
      weightOf: (alike) => clientsOf(alike).length,
    },
  );
}

/** Says that a section covers only some of the page's clients. */
function sampleNote(profiles: readonly Profiled[], clients: readonly Client[]): Message | false {
  if (profiles.length === clients.length) return false;
  return message`a sample of ${say.number(profiles.length)} from ${literal(clientCountText(countClients(clients)))}`;
}

/** The sentences of the clients' profiles, of which `summary` shows those of the unusual clients. */
export function activitySection(
  facts: ScopeFacts,
  profiles: readonly Profiled[],
  clients: readonly Client[],
  isOnlyUnusual: boolean,
): Section {
  const nameOf = namesOnOwnPage(clients);
  // The tables of a page with a time window have other totals than the whole capture.
  const textOf = (line: ProfileRow['lines'][number]) => (!facts.scope.filter && messageOf(line, 'brief')) || messageOf(line, 'text');
  const sample = sampleNote(profiles, clients);
  // In a sample, the names matter less, so clients with the same sentences are listed together.
  const alike = groupByFields(profiles, ({ client, row }) => (sample ? row.lines.map(textOf) : client.serial));
  const namesOf = (same: NonEmpty<Profiled>) => say.firstAndCount(nameOf(same[0].client), same.length, 'client');
  // Each unusual sentence has a row, and the others share one.
  const rows = alike.flatMap((same) =>
    Array.from(
      groupBy(
        same[0].row.lines.filter((line) => textOf(line)?.length && (line.isUnusual || !isOnlyUnusual)),
        (line) => line.isUnusual && line,
      ).values(),
      (lines, at) => ({ same, lines, isFirst: at === 0 }),
    ),
  );
  return table(
    facts,
    isOnlyUnusual ? 'Unusual activity' : 'Activity',
    rows,
    [
      profiles.length > 1 && { heading: '', of: ({ same, isFirst }) => (isFirst ? namesOf(same) : []) },
      { heading: '', of: ({ lines }) => say.joined(' ', ...lines.map(textOf)) },
    ],
    {
      note: facts.scope.filter && rows.length > 0 ? literal('over the whole capture') : undefined,
      prose: profiles.length > 1,
      weightOf: ({ lines: [line], isFirst }) => Number(line.isUnusual) + 2 * Number(isFirst),
      facts: [
        describedSentence(
          facts,
          profiles.map(({ client }) => client),
        ),
        sample && message`this covers only ${sample}`,
      ],
      toneOf: ({ lines: [line] }) => (line.isUnusual ? 'notable' : undefined),
    },
  );
}

/** The model knows who described a resource by client id only. */
function describedSentence(facts: ScopeFacts, clients: readonly Client[]): Message | false {
  const { model } = facts;
  if (!clients.some((client) => model.profiles.of(client)?.requests.get(DESCRIBE_CONFIGS))) return false;
  const isOwn = ({ clientId, otherClients }: ResourceDescription) => clients.some(({ id }) => id === clientId || otherClients?.has(id));
  const described = facts.visit([...model.configs.resources()]).filter(({ descriptions }) => descriptions.some(isOwn));
  return described.length > 0 && message`described the configs of ${resourcesMessage(described.map((resource) => ({ resource })))}`;
}

/** One setting of one client. */
interface Setting extends Profiled {
  readonly key: string;
  readonly value: string;
  /** Null if no default is known. */
  readonly byDefault: string | null;
}

const isDefault = ({ value, byDefault }: Setting) => value === byDefault;
const isChanged = ({ value, byDefault }: Setting) => byDefault !== null && value !== byDefault;

/** Those that differ from their default come first. A setting that has one default value in all clients is only counted, except in full. */
export function settingSection(facts: ScopeFacts, profiles: readonly Profiled[], clients: readonly Client[]): Section {
  const all = profiles.flatMap(({ client, row }) =>
    Object.entries(row.configs).map(([key, value]): Setting => ({ client, row, key, value, byDefault: defaultOf(row, key) })),
  );
  if (all.length === 0) return { title: 'Settings', note: literal('not seen') };
  const { isFull } = facts;
  const byKey = [...groupBy(all, ({ key }) => key).values()].filter(([{ key }]) => isFull || !isShownElsewhere(key));
  const shown = byKey.filter((same) => isFull || !same.every((each) => isDefault(each) && each.value === same[0].value));
  const rows = shown
    .sort((one, other) => rankOf(other) - rankOf(one))
    .flatMap((same) => groupByFields(same, ({ row, key, value, byDefault }) => [keyInLibrary(row, key), value, byDefault]));
  const [library, ...otherLibraries] = unique(all, ({ row }) => libraryOf(row)?.name);
  const whose = literal(otherLibraries.length > 0 ? "their libraries'" : `${library}'s`);
  const hidden = byKey.length - shown.length;
  const nameOf = namesOnOwnPage(clients);
  const clientsOf = (same: NonEmpty<Setting>) =>
    same.length === profiles.length ? literal('all') : listOf(same.map(({ client }) => nameOf(client)));
  return table(
    facts,
    'Settings',
    rows,
    [
      { heading: 'key', of: ([{ row, key }]) => literal(keyInLibrary(row, key)) },
      { heading: 'value', of: ([{ row, key, value }]) => withMeaning(key, value, messageOf(row.configs, key) ?? []) },
      {
        heading: otherLibraries.length > 0 ? "its library's default" : `${library}'s default`,
        of: ([{ key, byDefault }]) => (byDefault === null ? null : withMeaning(key, byDefault, literal(byDefault))),
      },
      rows.some(({ length }) => length < profiles.length) && { heading: 'clients', of: clientsOf },
    ],
    {
      note: say.joined(
        '; ',
        sampleNote(profiles, clients),
        library === undefined && otherLibraries.length === 0 && literal('the library and its defaults are not known'),
        hidden > 0 && message`${say.pluralize(hidden, shown.length > 0 ? 'other setting' : 'setting')} at ${whose} defaults`,
      ),
      weightOf: rankOf,
      toneOf: ([setting]) => toneOf(setting),
    },
  );
}

function rankOf(same: readonly Setting[]): number {
  if (same.some(isChanged)) return 2;
  return same.every(isDefault) ? 0 : 1;
}

function toneOf(setting: Setting) {
  if (isChanged(setting)) return 'notable';
  return isDefault(setting) ? 'muted' : undefined;
}

function withMeaning(key: string, value: string, text: Message): Message {
  return message`${text}${literal(valueSuffix(key, value))}`;
}
