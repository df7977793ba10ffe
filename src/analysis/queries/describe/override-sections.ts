import { groupBy, groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { visibleText } from '../../../base/text/config-values.ts';
import type { Configured } from '../../../configs/last-values.ts';
import { ownSource } from '../../../configs/values.ts';
import { allDescriptions } from '../../../configs/writes.ts';
import { BROKER, BROKER_LOGGER } from '../../../protocol/schema/enums.ts';
import type { Section } from '../../../wording/description.ts';
import { literal, type Message, message, messageText } from '../../../wording/message.ts';
import { inReadPart } from '../../../wording/unread.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import { hasUnreadTraffic } from '../../inference/blind-spots.ts';
import * as say from '../../wording/say.ts';
import type { NotedValue } from '../config-notes.ts';
import { MORE_NAMES, resourceList, resourceNames } from '../shared/config-text.ts';
import { describedResources, MAX_LISTED_RESOURCES } from '../shared/described-resources.ts';
import type { LastValue } from '../shared/last-values.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { type Column, type TableOptions, table } from '../shared/table.ts';
import { listedValues, type PageConfigRow, remarksBelow, sourceOf, valueColumns, valuesOf } from './config-rows.ts';
import { loggerSection } from './logger-section.ts';

// A "resource" is anything that has configs: a topic, a group, a broker, or a broker's loggers. `Configured` is a resource in one cluster.
// An "override" is a value other than the default. Throughout, `last` is the last known value of one config key, and `options.hasKey` is
// set only if the user gave `--key`.

/** Without `--full`, these tables have this many times the rows of other sections. */
const ROWS_FACTOR = 3;
/** With more resources than this, a table has a row for each value instead of each resource. */
const FEW_RESOURCES = 20;
/** A longer list of names in the first column would push the key and the value to the next line of a terminal. */
const MAX_NAMES_LENGTH = 32;

/** Some values of one resource. */
interface ResourceValues {
  readonly configured: Configured;
  readonly values: readonly NotedValue[];
}

/**
 * The overrides of many resources, or with `--key` those keys. Resources with the same values share their rows. What topics and groups
 * inherit from the brokers is listed apart, since most of them have it in common.
 */
export function overrideSections(facts: ScopeFacts, resources: readonly Configured[]): Section[] {
  const loggers = resources.filter(({ resource }) => resource.type === BROKER_LOGGER);
  const entries = resources.filter(({ resource }) => resource.type !== BROKER_LOGGER).map((configured) => entryOf(facts, configured));
  const noteFor = (tableEntries: readonly ResourceValues[]) =>
    entries.length === 0 ? noConfigsNote(facts) : rowlessResourcesNote(facts, tableEntries);

  if (facts.options.hasKey) {
    // With `--key`, brokers are in the same table as all other resources.
    const separateBrokers: ResourceValues[] = [];
    return [sectionByResource(facts, 'Configs', entries, noteFor(entries)), ...perBrokerSections(facts, separateBrokers, loggers)];
  }

  const brokers = entries.filter(({ configured }) => configured.resource.type === BROKER);
  const nonBrokers = entries.filter(({ configured }) => configured.resource.type !== BROKER);
  const overrides = nonBrokers.map((entry) => filterValues(entry, (last) => !isInherited(entry, last)));
  const inheritedValues = nonBrokers.map((entry) => filterValues(entry, (last) => isInherited(entry, last)));
  return [
    sectionByResource(facts, 'Overrides', overrides, noteFor(overrides)),
    sectionByResource(facts, 'Inherited from the brokers', inheritedValues),
    ...perBrokerSections(facts, brokers, loggers),
  ];
}

/** The overrides of many topics and groups, for the report. Null if they are so few that the body of `summary` has all their values. */
export function reportOverrideSection(facts: ScopeFacts): Section | null {
  const resources = describedResources(facts).filter(({ resource }) => resource.type !== BROKER);
  if (resources.length <= MAX_LISTED_RESOURCES) return null;

  const overrides = resources
    .map((configured) => entryOf(facts, configured))
    .map((entry) => filterValues(entry, (last) => !isInherited(entry, last) && facts.scope.selectsKey(last.key)));
  return sectionByValue(facts, 'Overrides', overrides);
}

function entryOf(facts: ScopeFacts, configured: Configured): ResourceValues {
  return { configured, values: listedValues(facts, configured, valuesOf(facts, configured)) };
}

function filterValues({ configured, values }: ResourceValues, isKept: (last: LastValue) => boolean): ResourceValues {
  return { configured, values: values.filter(isKept) };
}

/** Whether a value's source is known, and is not the resource itself. */
function isInherited({ configured }: ResourceValues, { source }: LastValue): boolean {
  return Boolean(source) && source !== ownSource(configured.resource);
}

function noConfigsNote({ model }: ScopeFacts): Message {
  return literal(`no config was described or set${inReadPart(hasUnreadTraffic(model))}`);
}

/**
 * Counts the resources that have no row, as in "no current override is known for 3 of 10 resources". The note adds how many of those were
 * described only in part, since they may have overrides that the capture doesn't show.
 */
function rowlessResourcesNote({ options }: ScopeFacts, entries: readonly ResourceValues[]): Message | undefined {
  const resources = entries.filter(({ values }) => values.length === 0).map(({ configured }) => configured.resource);
  if (resources.length === 0) return undefined;

  const share = message`${say.number(resources.length)} of ${say.pluralize(entries.length, 'resource')}`;
  const note = options.hasKey ? message`no matching key was seen for ${share}` : message`no current override is known for ${share}`;

  // `isComplete` is null for a response to a request that asked only for certain keys.
  const partialCount = resources.filter((resource) => allDescriptions(resource).every(({ isComplete }) => isComplete === null)).length;
  if (partialCount === 0) return note;
  if (partialCount < resources.length) return message`${note}; not all of the keys of ${say.number(partialCount)} of them were described`;
  return message`${note}; not all of ${partialCount === 1 ? 'its' : 'their'} keys were described`;
}

/** Groups the resources of one cluster and type that have the same values. */
function groupByValues({ model }: ScopeFacts, entries: readonly ResourceValues[]): NonEmpty<ResourceValues>[] {
  return groupByFields(entries, ({ configured: { resource, server }, values }) => [
    resource.type,
    clusterIdOf(model, server),
    values.map((last) => [last.key, last.value, sourceOf(last), last.caveat]),
  ]);
}

/** A table with a higher row limit than usual, which prints the caveat of a value below its row. */
function configTable<Item extends PageConfigRow>(
  facts: ScopeFacts,
  title: string,
  rows: readonly Item[],
  columns: readonly Column<NoInfer<Item>>[],
  options: TableOptions<Item>,
): Section {
  const { column, prose } = remarksBelow(rows, ({ last }) => last.caveat);
  const style = { ...facts.style, maxRows: facts.style.maxRows * ROWS_FACTOR };
  return table({ style }, title, rows, [...columns, column], { ...options, prose });
}

/** Lists the values resource by resource. With many resources or long lists of names, it falls back to {@link sectionByValue}. */
function sectionByResource(facts: ScopeFacts, title: string, entries: readonly ResourceValues[], note?: Message): Section {
  const withValues = entries.filter(({ values }) => values.length > 0);
  if (withValues.length > FEW_RESOURCES) return sectionByValue(facts, title, withValues, note);

  const groups = groupByValues(facts, withValues);
  const hasLongList = groups.some(
    (resources) => resources.length > 1 && messageText(resourceNames(facts, resources)).length > MAX_NAMES_LENGTH,
  );
  if (hasLongList) return sectionByValue(facts, title, withValues, note);

  const rows = groups.flatMap((resources) => {
    const [{ values }] = resources;
    // Only the first row of a group names its resources.
    return values.map((last, index) => ({ last, names: index === 0 ? resourceNames(facts, resources) : [] }));
  });
  return configTable(facts, title, rows, [{ heading: 'resource', of: ({ names }) => names }, ...valueColumns(facts)], { note });
}

/** One value of a key, and the resources that have it. */
interface ValueRow extends PageConfigRow {
  readonly resources: NonEmpty<ResourceValues>;
  /** 0 for the most common value of its key. */
  readonly rank: number;
}

/** A row for each key and value, with its resources last. If rows must be left out, each key keeps its most common values. */
function sectionByValue(facts: ScopeFacts, title: string, entries: readonly ResourceValues[], note?: Message): Section {
  const rows = valueRowsOf(facts, entries);
  const names: Column<ValueRow> = { heading: 'resources', of: ({ resources }) => resourceList(facts, resources) };
  // The weights are 1, 1/2, 1/3 and so on, so every key's most common value outweighs any key's second value.
  const weightOf = ({ rank }: ValueRow) => 1 / (1 + rank);
  const section = configTable(facts, title, rows, [...valueColumns(facts), names], { note, weightOf });

  // Only the finished table shows whether a list of names was shortened. A section's `facts` are its footnotes.
  const omitsNames = section.rows?.some(({ cells }) => cells.some((cell) => messageText(cell).endsWith(MORE_NAMES)));
  return omitsNames ? { ...section, facts: [literal('To see all names, use describe with --full.')] } : section;
}

/** Sorted by key, and for each key with the most common value first. */
function valueRowsOf(facts: ScopeFacts, entries: readonly ResourceValues[]): ValueRow[] {
  // With an entry for each single value, grouping finds the resources that have that value.
  const singleValues = entries.flatMap(({ configured, values }) => values.map((last) => ({ configured, values: [last] })));
  const commonestFirst = groupByValues(facts, singleValues)
    .sort((one, other) => other.length - one.length)
    .flatMap((resources) => resources[0].values.map((last) => ({ last, resources })));

  return [...groupBy(commonestFirst, ({ last }) => last.key)]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .flatMap(([, rowsOfKey]) => rowsOfKey.map((row, rank) => ({ ...row, rank })));
}

/** A section for each set of brokers with the same overrides, and one for the loggers of each broker. */
function perBrokerSections(facts: ScopeFacts, brokers: readonly ResourceValues[], loggers: readonly Configured[]): Section[] {
  // `--redact` does not apply to titles. So the resource's name, which is text from the capture, is printed only if it is a plain node id.
  const loggerTitle = ({ resource }: Configured) => `Loggers of broker ${/^\d+$/.test(resource.name) ? resource.name : '?'}`;
  const sections = [
    ...groupByValues(facts, brokers).map((equalBrokers) => brokerOverrideSection(facts, equalBrokers)),
    ...loggers.map((configured) => loggerSection(facts, configured, loggerTitle(configured))).filter(({ rows }) => rows?.length),
  ];

  const maxSections = facts.style.maxRows;
  if (sections.length <= maxSections) return sections;

  const note = message`${say.pluralize(sections.length - maxSections, 'more section')} with --full`;
  return [...sections.slice(0, maxSections), { title: 'Other brokers', note }];
}

/**
 * The overrides of some brokers that have the same values. A broker returns null for secrets, and treats the keys that it doesn't know as
 * secrets too. A footnote names such keys. They get a row only if there is a caveat to print below it.
 */
function brokerOverrideSection(facts: ScopeFacts, brokers: NonEmpty<ResourceValues>): Section {
  const [{ values }] = brokers;
  const isWithheld = ({ value, isSecret, caveat }: NotedValue) => value === null && isSecret && caveat === null;
  const rows = values.filter((last) => !isWithheld(last)).map((last) => ({ last }));
  const keys = say.joined(', ', ...values.filter(isWithheld).map(({ key }) => literal(visibleText(key))));

  return configTable(facts, 'Broker configs', rows, valueColumns(facts), {
    note: values.length > 0 ? resourceNames(facts, brokers) : undefined,
    footnotes: [keys.length > 0 && message`set, but the broker withholds their values: ${keys}`],
  });
}
