import { groupBy, groupByFields, type NonEmpty } from '../../../../base/collections.ts';
import type { ResourceDescription } from '../../../../configs/messages/facts.ts';
import type { ProfileRow } from '../../../../contract/profile-row.ts';
import { ANONYMOUS } from '../../../../pipeline/kafka/exchange.ts';
import { DESCRIBE_CONFIGS } from '../../../../protocol/schema/api-keys.ts';
import type { Client } from '../../../../request/request-info.ts';
import { clientCountText, countClients } from '../../../../wording/client-count.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, type Message, message, messageOf } from '../../../../wording/message.ts';
import * as say from '../../../names/say.ts';
import { resourcesMessage } from '../../../wording/configs/config-names.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { name, namesOnOwnPage } from '../../shared/tables/cells.ts';
import { table } from '../../shared/tables/table.ts';

/**
 * A client with its profile: the settings that its requests reveal (`configs`), and sentences on what it did (`lines`). A page of
 * many clients has the profiles of only a sample of them.
 */
export interface Profiled {
  readonly client: Client;
  readonly profile: ProfileRow;
}

/** The software and principals of all clients, and the SASL mechanisms of those in the sample. */
export function identityOf({ model }: ScopeFacts, clients: readonly Client[], sample: readonly Profiled[]): Message[] {
  const identities = clients.flatMap((client) => model.profiles.of(client) ?? []);
  const software = identities.flatMap((each) => each.software).map((each) => literal(`${each.name} ${each.version}`));

  const logins = identities.flatMap((each) => each.principals).map(loginOf);
  if (logins.length === 0 && sample.length > 0) logins.push(literal('principal not seen'));

  const mechanisms = sample.map(({ profile }) => messageOf(profile.configs, 'sasl.mechanism')).filter((each) => each !== null);
  return [software, logins, mechanisms].filter((list) => list.length > 0).map((list) => say.list(list));
}

function loginOf(principal: string): Message {
  return principal === ANONYMOUS ? message`no login (${name('principal', principal)})` : name('principal', principal);
}

/** Says that a section covers only some of the page's clients. */
export function sampleNote(profiles: readonly Profiled[], clients: readonly Client[]): Message | null {
  if (profiles.length === clients.length) return null;
  return message`a sample of ${say.number(profiles.length)} from ${literal(clientCountText(countClients(clients)))}`;
}

type ProfileSentence = ProfileRow['lines'][number];

/** One unusual sentence of a profile, or all its ordinary ones. */
interface ActivityRow {
  /** The clients that have these sentences. */
  readonly profiles: NonEmpty<Profiled>;
  readonly lines: readonly ProfileSentence[];
  readonly isUnusual: boolean;
  /** The same clients may have several consecutive rows. Only the first of those rows prints their names. */
  readonly showsNames: boolean;
}

/** The sentences of the clients' profiles. `summary` has these too, but only for unusual clients. */
export function activitySection(
  facts: ScopeFacts,
  profiles: readonly Profiled[],
  clients: readonly Client[],
  isOnlyUnusual: boolean,
): Section {
  const sample = sampleNote(profiles, clients);
  const profileGroups = groupProfiles(facts, profiles, { isSample: sample !== null });
  const rows = profileGroups.flatMap((equalProfiles) => rowsOf(facts, equalProfiles, isOnlyUnusual));

  const nameOf = namesOnOwnPage(clients);
  const namesOf = (row: ActivityRow) => say.firstAndCount(nameOf(row.profiles[0].client), row.profiles.length, 'client');
  const profiledClients = profiles.map(({ client }) => client);

  return table(
    facts,
    isOnlyUnusual ? 'Unusual activity' : 'Activity',
    rows,
    [
      profiles.length > 1 && { heading: '', of: (row) => (row.showsNames ? namesOf(row) : []) },
      { heading: '', of: ({ lines }) => say.joined(' ', ...lines.map((line) => textOf(facts, line))) },
    ],
    {
      note: facts.scope.filter && rows.length > 0 ? literal('over the whole capture') : undefined,
      prose: profiles.length > 1,
      weightOf,
      footnotes: [describedConfigsSentence(facts, profiledClients), sample && message`this covers only ${sample}`],
      toneOf: ({ isUnusual }) => (isUnusual ? 'notable' : undefined),
    },
  );
}

/** In a sample, clients with the same sentences are listed together. Otherwise each client is listed alone. */
function groupProfiles(facts: ScopeFacts, profiles: readonly Profiled[], { isSample }: { isSample: boolean }) {
  if (isSample) return groupByFields(profiles, ({ profile }) => profile.lines.map((line) => textOf(facts, line)));
  return groupByFields(profiles, ({ client }) => client.serial);
}

/**
 * A sentence may have a brief form, without the totals that the page's tables already show. With a filter the full text is used, because
 * the tables then count only the selected traffic, while the profile counts the whole capture.
 */
function textOf({ scope }: ScopeFacts, line: ProfileSentence): Message | null {
  if (scope.filter) return messageOf(line, 'text');
  return messageOf(line, 'brief') ?? messageOf(line, 'text');
}

function rowsOf(facts: ScopeFacts, profiles: NonEmpty<Profiled>, isOnlyUnusual: boolean): ActivityRow[] {
  const linesWithText = profiles[0].profile.lines.filter((line) => textOf(facts, line)?.length);
  const listedLines = isOnlyUnusual ? linesWithText.filter(({ isUnusual }) => isUnusual) : linesWithText;

  // An unusual sentence is its own key, so it gets its own row. The ordinary sentences share one row.
  const linesByRow = groupBy(listedLines, (line) => (line.isUnusual ? line : 'shared row'));
  return Array.from(linesByRow.values(), (lines, index) => ({ profiles, lines, isUnusual: lines[0].isUnusual, showsNames: index === 0 }));
}

/** A table that is too long keeps the rows with the clients' names first, and then the unusual ones. */
function weightOf({ showsNames, isUnusual }: ActivityRow): number {
  if (showsNames) return isUnusual ? 3 : 2;
  return isUnusual ? 1 : 0;
}

function describedConfigsSentence(facts: ScopeFacts, clients: readonly Client[]): Message | null {
  const { model } = facts;
  const hasDescribedConfigs = clients.some((client) => model.profiles.of(client)?.requests.get(DESCRIBE_CONFIGS));
  if (!hasDescribedConfigs) return null;

  // The model has only the ids of the clients that described a resource, not their hosts.
  const isByPageClient = ({ clientId, otherClients }: ResourceDescription) =>
    clients.some(({ id }) => id === clientId || otherClients?.has(id));
  const resources = facts
    .countTowardsWorkLimit([...model.configs.resources()])
    .filter(({ descriptions }) => descriptions.some(isByPageClient));
  if (resources.length === 0) return null;
  return message`described the configs of ${resourcesMessage(resources.map((resource) => ({ resource })))}`;
}
