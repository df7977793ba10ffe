// The configs of many resources: topics, groups, brokers and the loggers of brokers. An "override" is a value other than the default.

import type { NonEmpty } from '../../../../base/collections.ts';
import { visibleText } from '../../../../base/text/config-values.ts';
import type { Configured } from '../../../../configs/conclusions/last-values.ts';
import type { ResourceDescription } from '../../../../configs/messages/facts.ts';
import { allDescriptions } from '../../../../configs/messages/writes.ts';
import { ownSource } from '../../../../configs/semantics/values.ts';
import { BROKER, BROKER_LOGGER } from '../../../../protocol/schema/enums.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { inReadPart } from '../../../../wording/unread.ts';
import { hasUnreadTraffic } from '../../../inference/capture/blind-spots.ts';
import * as say from '../../../names/say.ts';
import { describedResources, MAX_LISTED_RESOURCES } from '../../shared/configs/described-resources.ts';
import type { LastValue } from '../../shared/configs/last-values.ts';
import { resourceNames } from '../../shared/configs/resource-names.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { isInReport } from '../../shared/tables/section-style.ts';
import type { NotedValue } from '../../timeline/config-notes.ts';
import { listedValues, valueColumns, valuesOf } from './config-rows.ts';
import { loggerSection } from './logger-section.ts';
import { configTable, groupByValues, type ResourceOverrides, sectionByResource, sectionByValue } from './override-tables.ts';

/**
 * The overrides of many resources, or with `--key` those keys. Resources with the same values share their rows. What topics and groups
 * inherit from the brokers is listed apart, since most of them have it in common.
 */
export function overrideSections(facts: ScopeFacts, resources: readonly Configured[]): Section[] {
  const loggers = resources.filter(({ resource }) => resource.type === BROKER_LOGGER);
  const allEntries = resources.filter(({ resource }) => resource.type !== BROKER_LOGGER).map((configured) => entryOf(facts, configured));
  const loggerTables = loggerSections(facts, loggers);
  if (facts.options.keyFilter) return keyFilterSections(facts, allEntries, loggerTables);
  return sectionsBySource(facts, allEntries, loggerTables);
}

function keyFilterSections(facts: ScopeFacts, allEntries: readonly ResourceOverrides[], loggerTables: Section[]): Section[] {
  const note = allEntries.length === 0 ? noConfigsNote(facts) : rowlessResourcesNote(facts, allEntries);
  return [sectionByResource(facts, 'Configs', allEntries, note), ...limitBrokerSections(facts, loggerTables)];
}

function sectionsBySource(facts: ScopeFacts, allEntries: readonly ResourceOverrides[], loggerTables: Section[]): Section[] {
  const brokers = allEntries.filter(({ configured }) => configured.resource.type === BROKER);
  const nonBrokers = allEntries.filter(({ configured }) => configured.resource.type !== BROKER);
  const brokerTables = groupByValues(facts, brokers).map((equalBrokers) => brokerOverrideSection(facts, equalBrokers));
  const overrides = nonBrokers.map((entry) => filterValues(entry, (config) => !isInherited(entry, config)));
  const inheritedValues = nonBrokers.map((entry) => filterValues(entry, (config) => isInherited(entry, config)));

  const note = allEntries.length === 0 ? noConfigsNote(facts) : rowlessResourcesNote(facts, overrides);
  return [
    sectionByResource(facts, 'Overrides', overrides, note),
    sectionByResource(facts, 'Inherited from the brokers', inheritedValues),
    ...limitBrokerSections(facts, [...brokerTables, ...loggerTables]),
  ];
}

/** The overrides of many topics and groups, for the report. Null if they are so few that the body of `summary` has all their values. */
export function reportOverrideSection(facts: ScopeFacts): Section | null {
  const resources = describedResources(facts).filter(({ resource }) => resource.type !== BROKER);
  if (resources.length <= MAX_LISTED_RESOURCES) return null;

  const overrides = resources
    .map((configured) => entryOf(facts, configured))
    .map((entry) => filterValues(entry, (config) => !isInherited(entry, config) && facts.scope.selectsKey(config.key)));
  return sectionByValue(facts, 'Overrides', overrides);
}

function entryOf(facts: ScopeFacts, configured: Configured): ResourceOverrides {
  return { configured, values: listedValues(facts, configured, valuesOf(facts, configured)) };
}

function filterValues({ configured, values }: ResourceOverrides, isKept: (config: LastValue) => boolean): ResourceOverrides {
  return { configured, values: values.filter(isKept) };
}

/** Whether a value's source is known, and is not the resource itself. */
function isInherited({ configured }: ResourceOverrides, { source }: LastValue): boolean {
  return Boolean(source) && source !== ownSource(configured.resource);
}

function noConfigsNote({ model }: ScopeFacts): Message {
  return literal(`no config was described or set${inReadPart(hasUnreadTraffic(model))}`);
}

/**
 * Counts the resources that have no row, as in "no current override is known for 3 of 10 resources". The note adds how many of those were
 * described only in part, since they may have overrides that the capture doesn't show.
 */
function rowlessResourcesNote({ options }: ScopeFacts, entries: readonly ResourceOverrides[]): Message | undefined {
  const resources = entries.filter(({ values }) => values.length === 0).map(({ configured }) => configured.resource);
  if (resources.length === 0) return undefined;

  const share = message`${say.number(resources.length)} of ${say.pluralize(entries.length, 'resource')}`;
  const wanted = literal(options.onlySet ? 'matching key with a non-default value' : 'matching key');
  const note = options.keyFilter ? message`no ${wanted} was seen for ${share}` : message`no current override is known for ${share}`;

  const partialCount = resources.filter((resource) => allDescriptions(resource).every(requestedOnlySomeKeys)).length;
  if (partialCount === 0) return note;
  if (partialCount < resources.length) return message`${note}; not all of the keys of ${say.number(partialCount)} of them were described`;
  return message`${note}; not all of ${partialCount === 1 ? 'its' : 'their'} keys were described`;
}

/** `isComplete` is null if the request named its keys. */
function requestedOnlySomeKeys({ isComplete }: ResourceDescription): boolean {
  return isComplete === null;
}

function loggerSections(facts: ScopeFacts, loggers: readonly Configured[]): Section[] {
  // `--redact` does not apply to titles. So the resource's name, which is text from the capture, is printed only if it is a plain node id.
  const loggerTitle = ({ resource }: Configured) => `Loggers of broker ${/^\d+$/.test(resource.name) ? resource.name : '?'}`;
  return loggers.map((configured) => loggerSection(facts, configured, loggerTitle(configured))).filter(({ rows }) => rows?.length);
}

function limitBrokerSections(facts: ScopeFacts, sections: Section[]): Section[] {
  const maxSections = facts.style.maxRows;
  if (sections.length <= maxSections) return sections;

  const note = message`${say.pluralize(sections.length - maxSections, 'more section')} ${isInReport(facts.style) ? 'not shown' : 'with --full'}`;
  return [...sections.slice(0, maxSections), { title: 'Other brokers', note }];
}

/** The overrides of some brokers that have the same values. */
function brokerOverrideSection(facts: ScopeFacts, brokers: NonEmpty<ResourceOverrides>): Section {
  const [{ values }] = brokers;
  // A broker returns null for secrets, and for keys that it doesn't know. These go in a footnote, unless a caveat needs a row.
  const belongsInFootnote = ({ value, isSecret, caveat }: NotedValue) => value === null && isSecret && caveat === null;
  const rows = values.filter((config) => !belongsInFootnote(config)).map((config) => ({ config }));
  const footnoteKeys = say.joined(', ', ...values.filter(belongsInFootnote).map(({ key }) => literal(visibleText(key))));

  return configTable(facts, 'Broker configs', rows, valueColumns(facts), {
    note: values.length > 0 ? resourceNames(facts, brokers) : undefined,
    footnotes: [footnoteKeys.length > 0 && message`set, but the broker withholds their values: ${footnoteKeys}`],
  });
}
