// The section on configs in `summary`. A `Configured` is a resource, such as a topic or a broker, with its configs in one cluster. A
// topic's relevance is above 0 if a finding concerns the topic.

import { groupBy, type NonEmpty, sumOf } from '../../../base/collections.ts';
import { visibleText } from '../../../base/text/config-values.ts';
import type { Configured } from '../../../configs/last-values.ts';
import { ownSource } from '../../../configs/values.ts';
import type { Block, BlocksRow, Clause } from '../../../contract/block-rows.ts';
import { topicKeyOf } from '../../../protocol/schema/config-keys.ts';
import { BROKER, codeName, resourceTypes, TOPIC } from '../../../protocol/schema/enums.ts';
import { literal, type Message, message, messageText, withMessages } from '../../../wording/message.ts';
import { plainName } from '../../../wording/resources.ts';
import { topicOfConfig } from '../../entities/resources.ts';
import * as say from '../../wording/say.ts';
import { symptomsOf } from '../shared/config-symptoms.ts';
import { isOverride, overriddenText, resourceNames, restatesBrokerIdentity, settingText } from '../shared/config-text.ts';
import { describedResources, MAX_LISTED_RESOURCES } from '../shared/described-resources.ts';
import { type LastValue, lastValuesOf } from '../shared/last-values.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { clause, statement, unusualClause } from './clauses.ts';
import type { Relevance } from './relevance.ts';

const MAX_LISTED_KEYS = 4;
const MAX_RELATED_KEYS = 3;
const NO_OVERRIDE = clause(literal('no override among the latest values seen'));

/** Returns the other topic configs on which the effect of `key` depends. */
export type DependsOn = (key: string) => readonly string[];

/** A resource, such as a topic or a broker, with the latest values of the keys that match the filter. */
interface ResourceValues {
  readonly configured: Configured;
  /** The values that are set on the resource itself. */
  readonly overrides: readonly LastValue[];
  readonly inheritedValues: readonly LastValue[];
}

/** The overrides that DescribeConfigs responses show, as they were at the end of the time window. */
export function configBlocks(facts: ScopeFacts, relevance: Relevance, dependsOn: DependsOn): BlocksRow {
  const resourcesByType = groupBy(describedResources(facts), ({ resource }) => resource.type);
  const blocks = [...resourcesByType.values()].flatMap((resources) => blocksOfType(facts, resources, relevance, dependsOn));

  const note = requestsNote(facts);
  const row: BlocksRow = { type: 'blocks', kind: 'configs', note: messageText(note), blocks, omitted: 0, remarks: [] };
  return withMessages(row, { note });
}

/** A few resources get a block each. Of many, only the relevant ones with overrides do, and a last block has the totals. */
function blocksOfType(facts: ScopeFacts, resources: NonEmpty<Configured>, relevance: Relevance, dependsOn: DependsOn): Block[] {
  const relevanceOf = (each: Configured) => (each.resource.type === TOPIC ? relevance.ofTopic(topicOfConfig(facts.model, each)) : 0);
  const byRelevance = (one: Configured, other: Configured) => relevanceOf(other) - relevanceOf(one);
  const blockOf = (values: ResourceValues) => resourceBlock(facts, values, relevanceOf(values.configured) > 0, dependsOn);

  if (resources.length <= MAX_LISTED_RESOURCES) {
    return resources
      .toSorted(byRelevance)
      .map((configured) => valuesOf(facts, configured))
      .filter(({ overrides, inheritedValues }) => overrides.length > 0 || inheritedValues.length > 0)
      .map(blockOf);
  }

  const relevantBlocks = resources
    .filter((configured) => relevanceOf(configured) > 0)
    .sort(byRelevance)
    .map((configured) => valuesOf(facts, configured))
    .filter(({ overrides }) => overrides.length > 0)
    .slice(0, MAX_LISTED_RESOURCES)
    .map(blockOf);
  return [...relevantBlocks, totalsBlock(facts, resources)];
}

function valuesOf({ options, scope }: ScopeFacts, configured: Configured): ResourceValues {
  const values = lastValuesOf(configured, options).filter(({ key, isDeleted }) => !isDeleted && scope.selectsKey(key));
  return {
    configured,
    overrides: values.filter((value) => isSetOn(configured, value)),
    inheritedValues: values.filter((value) => !isSetOn(configured, value)),
  };
}

/** Whether a value is set on the resource itself. DescribeConfigs v0 gives no source, so `isSet` decides there. */
function isSetOn({ resource }: Configured, { source, isSet }: LastValue): boolean {
  return source ? source === ownSource(resource) : isSet === true;
}

function resourceBlock(facts: ScopeFacts, values: ResourceValues, isRelevant: boolean, dependsOn: DependsOn): Block {
  const { configured } = values;
  const clauses = overrideClauses(facts, values);

  const inheritance = configured.resource.type === BROKER ? brokerValuesClause(facts, values) : inheritsClause(facts, values, dependsOn);
  if (inheritance !== null) clauses.push(inheritance);

  // A symptom is something in the traffic, such as an error, that a config of this resource explains.
  const symptoms = symptomsOf(facts, configured).flatMap(({ sentences }) => sentences);
  for (const symptom of symptoms) {
    if (symptom) clauses.push(unusualClause(symptom));
  }

  if (clauses.length === 0) clauses.push(NO_OVERRIDE);
  return statement(resourceNames(facts, [{ configured }]), clauses, { isRelevant, users: [] });
}

function maxListedKeys({ isFull }: ScopeFacts): number {
  return isFull ? Number.POSITIVE_INFINITY : MAX_LISTED_KEYS;
}

function overrideClauses(facts: ScopeFacts, { configured, overrides }: ResourceValues): Clause[] {
  const texts = overrides.map((value) => say.joined(', which ', settingText(facts, value), overriddenText(facts, configured, value)));
  const clauses = texts.slice(0, maxListedKeys(facts)).map((text) => clause(message`sets ${text}`));

  const omittedCount = overrides.length - clauses.length;
  if (omittedCount > 0) clauses.push(clause(message`sets ${say.number(omittedCount)} more`));
  return clauses;
}

/** The other values of a broker that differ from Kafka's defaults, except those that only identify it. */
function brokerValuesClause(facts: ScopeFacts, { configured, inheritedValues }: ResourceValues): Clause | null {
  // `isOverride` is true for a value that is set at any level, such as the broker's properties file or the defaults for all brokers.
  const nonDefaults = inheritedValues.filter((value) => !restatesBrokerIdentity(configured.resource, value) && isOverride(BROKER, value));
  if (nonDefaults.length === 0) return null;

  // What topics inherit matters to more readers than a broker's listeners and paths.
  const topicDefaults = nonDefaults.filter(({ key }) => topicKeyOf(key) !== null);
  const preferredValues = topicDefaults.length > 0 && !facts.isFull ? topicDefaults : nonDefaults;
  const listedValues = preferredValues.slice(0, maxListedKeys(facts));

  const settings = say.joined(', ', ...listedValues.map((value) => settingText(facts, value)));
  const omittedCount = nonDefaults.length - listedValues.length;
  if (omittedCount === 0) return clause(message`has ${settings}`);
  return clause(message`has ${settings} and ${say.number(omittedCount)} more non-default ${say.plural(omittedCount, 'value')}`);
}

/**
 * Lists the inherited values that matter. First come those on which the effect of an override depends. Then come those that are not Kafka's
 * default, or on which a change and a later response disagree.
 */
function inheritsClause(facts: ScopeFacts, values: ResourceValues, dependsOn: DependsOn): Clause | null {
  const { resource } = values.configured;
  const candidates = values.inheritedValues.filter((value) => !restatesBrokerIdentity(resource, value));

  const relatedKeys = resource.type === TOPIC ? values.overrides.flatMap(({ key }) => dependsOn(key).slice(0, MAX_RELATED_KEYS)) : [];
  const relatedValues = relatedKeys.flatMap((key) => candidates.filter((value) => value.key === key));
  const notableValues = candidates.filter((value) => isOverride(resource.type, value) || value.conflictsWith);
  const listedValues = new Set([...relatedValues, ...notableValues]);
  if (listedValues.size === 0) return null;

  const settings = Array.from(listedValues, (value) => settingText(facts, value));
  return clause(message`inherits ${say.list(settings, maxListedKeys(facts))}`);
}

/** `200 topics: 95 set retention.ms; 40 set cleanup.policy` */
function totalsBlock(facts: ScopeFacts, resources: NonEmpty<Configured>): Block {
  const countByKey = new Map<string, number>();
  for (const configured of resources) {
    for (const { key } of valuesOf(facts, configured).overrides) countByKey.set(key, 1 + (countByKey.get(key) ?? 0));
  }

  const clauses = [...countByKey]
    .sort(([, one], [, other]) => other - one)
    .slice(0, MAX_LISTED_KEYS)
    .map(([key, count]) => clause(message`${say.number(count)} ${count === 1 ? 'sets' : 'set'} ${literal(visibleText(key))}`));
  const omittedCount = countByKey.size - clauses.length;
  if (omittedCount > 0) clauses.push(clause(message`and ${say.number(omittedCount)} more ${say.plural(omittedCount, 'key')}`));
  if (clauses.length === 0) clauses.push(NO_OVERRIDE);

  const noun = plainName(codeName(resourceTypes, resources[0].resource.type));
  return statement(say.pluralize(resources.length, noun), clauses, { isRelevant: false, users: [] });
}

/** `from 3 DescribeConfigs requests by "admin"`; empty if there were none. */
function requestsNote({ scope }: ScopeFacts): Message {
  const clients = [...scope.filteredCounts.requests.requests.configClients];
  const clientIds = new Set(clients.map(([id]) => id));
  const [firstId] = clientIds;
  if (firstId === undefined) return [];

  const requestCount = sumOf(clients, ([, { requests }]) => requests);
  const senders = clientIds.size === 1 ? say.clientId(firstId) : say.pluralize(clientIds.size, 'client id');
  return message`from ${say.pluralize(requestCount, 'DescribeConfigs request')} by ${senders}`;
}
