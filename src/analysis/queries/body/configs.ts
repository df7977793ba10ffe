import { groupBy, sumOf } from '../../../base/collections.ts';
import { visibleText } from '../../../base/text/config-values.ts';
import type { Configured } from '../../../configs/last-values.ts';
import { ownSource } from '../../../configs/values.ts';
import type { Block, BlocksRow, Clause } from '../../../contract/block-rows.ts';
import { topicKeyOf } from '../../../protocol/schema/config-keys.ts';
import { BROKER, codeName, resourceTypes, TOPIC } from '../../../protocol/schema/enums.ts';
import { literal, message, messageText, withMessages } from '../../../wording/message.ts';
import { plainName } from '../../../wording/resources.ts';
import { topicOfConfig } from '../../entities/resources.ts';
import * as say from '../../wording/say.ts';
import { symptomsOf } from '../shared/config-symptoms.ts';
import { isIdentity, isOverride, overriddenText, resourceNames, settingText } from '../shared/config-text.ts';
import { describedResources, MAX_LISTED_RESOURCES } from '../shared/described-resources.ts';
import { type LastValue, lastValuesOf } from '../shared/last-values.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { clause, statement } from './clauses.ts';
import type { Relevance } from './relevance.ts';

const MAX_LISTED_KEYS = 4;
const MAX_RELATED_KEYS = 3;
const NO_OVERRIDE = clause(literal('no override among the latest values seen'));

/** The topic configs on which the effect of one depends. */
export type DependsOn = (key: string) => readonly string[];

interface Described {
  readonly configured: Configured;
  readonly values: readonly LastValue[];
}

/** What the DescribeConfigs responses show of overrides, as it was at the end of the time window. */
export function configBlocks(facts: ScopeFacts, relevance: Relevance, dependsOn: DependsOn): BlocksRow {
  const { model, scope } = facts;
  const relevanceOf = (each: Configured) => (each.resource.type === TOPIC ? relevance.ofTopic(topicOfConfig(model, each)) : 0);
  const isRelevant = (each: Configured) => relevanceOf(each) > 0;
  const valuesOf = (configured: Configured) => ({
    configured,
    values: lastValuesOf(configured, facts.options).filter(({ key, isDeleted }) => !isDeleted && scope.hasKey(key)),
  });
  const blocks = [...groupBy(describedResources(facts), ({ resource }) => resource.type).values()].flatMap((same) => {
    const isFew = same.length <= MAX_LISTED_RESOURCES;
    const hasLine = ({ configured, values }: Described) => values.some((last) => isFew || isOwn(configured, last));
    const ranked = (isFew ? same : same.filter(isRelevant)).toSorted((one, other) => relevanceOf(other) - relevanceOf(one));
    const own = ranked.map(valuesOf).filter(hasLine).slice(0, MAX_LISTED_RESOURCES);
    const lines = own.map((each) => resourceBlock(facts, each, isRelevant(each.configured), dependsOn));
    return isFew ? lines : [...lines, sumBlock(same, valuesOf)];
  });
  const clients = [...scope.filteredCounts.requests.requests.configClients];
  const requests = say.pluralize(
    sumOf(clients, ([, client]) => client.requests),
    'DescribeConfigs request',
  );
  const [id, ...otherIds] = new Set(clients.map(([each]) => each));
  const senders = id !== undefined && otherIds.length === 0 ? say.clientId(id) : say.pluralize(otherIds.length + 1, 'client id');
  const note = clients.length === 0 ? [] : message`from ${requests} by ${senders}`;
  const row: BlocksRow = { type: 'blocks', kind: 'configs', note: messageText(note), blocks, omitted: 0, remarks: [] };
  return withMessages(row, { note });
}

function resourceBlock(facts: ScopeFacts, { configured, values }: Described, isRelevant: boolean, dependsOn: DependsOn): Block {
  const { resource } = configured;
  const own = values.filter((last) => isOwn(configured, last));
  const others = values.filter((last) => !own.includes(last) && !isIdentity(resource, last));
  const nonDefaults = others.filter((last) => isOverride(resource.type, last) || (resource.type !== BROKER && last.conflictsWith));
  const settings = (all: readonly LastValue[]) => all.map((last) => settingText(facts, last));
  const most = facts.isFull ? Number.POSITIVE_INFINITY : MAX_LISTED_KEYS;
  const overrides = own.map((last) => say.joined(', which ', settingText(facts, last), overriddenText(facts, configured, last)));
  const clauses: Clause[] = overrides.slice(0, most).map((override) => clause(message`sets ${override}`));
  if (own.length > most) clauses.push(clause(message`sets ${say.number(own.length - most)} more`));
  if (resource.type === BROKER) {
    // What topics inherit matters to more readers than a broker's listeners and paths.
    const inherited = nonDefaults.filter(({ key }) => topicKeyOf(key) !== null);
    const shown = (inherited.length > 0 && !facts.isFull ? inherited : nonDefaults).slice(0, most);
    const rest = nonDefaults.length - shown.length;
    const more = rest > 0 && message`${say.number(rest)} more non-default ${say.plural(rest, 'value')}`;
    if (shown.length > 0) clauses.push(clause(message`has ${say.joined(' and ', say.joined(', ', ...settings(shown)), more)}`));
  } else {
    const related = resource.type === TOPIC ? own.flatMap(({ key }) => dependsOn(key).slice(0, MAX_RELATED_KEYS)) : [];
    const shown = new Set([...related.flatMap((key) => others.filter((last) => last.key === key)), ...nonDefaults]);
    if (shown.size > 0) clauses.push(clause(message`inherits ${say.list(settings([...shown]), most)}`));
  }
  for (const { sentences } of symptomsOf(facts, configured)) for (const text of sentences) if (text) clauses.push(clause(text, true));
  if (clauses.length === 0) clauses.push(NO_OVERRIDE);
  return statement(resourceNames(facts, [{ configured }]), clauses, { isRelevant, users: [] });
}

/** DescribeConfigs v0 gives no source. */
function isOwn({ resource }: Configured, { source, isSet }: LastValue): boolean {
  return source ? source === ownSource(resource) : isSet === true;
}

/** `200 topics: 95 set retention.ms; 40 set cleanup.policy` */
function sumBlock(all: readonly [Configured, ...Configured[]], valuesOf: (configured: Configured) => Described): Block {
  const counts = new Map<string, number>();
  for (const configured of all)
    for (const last of valuesOf(configured).values) if (isOwn(configured, last)) counts.set(last.key, 1 + (counts.get(last.key) ?? 0));
  const commonest = [...counts].sort(([, one], [, other]) => other - one).slice(0, MAX_LISTED_KEYS);
  const rest = counts.size - commonest.length;
  const clauses = [
    ...commonest.map(([key, count]) => clause(message`${say.number(count)} ${count === 1 ? 'sets' : 'set'} ${literal(visibleText(key))}`)),
    rest > 0 && clause(message`and ${say.number(rest)} more ${say.plural(rest, 'key')}`),
    counts.size === 0 && NO_OVERRIDE,
  ];
  const noun = plainName(codeName(resourceTypes, all[0].resource.type));
  return statement(say.pluralize(all.length, noun), clauses, { isRelevant: false, users: [] });
}
