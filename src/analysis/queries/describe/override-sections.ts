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
import type { Sentences } from '../../findings/rule.ts';
import { hasUnreadTraffic } from '../../inference/blind-spots.ts';
import * as say from '../../wording/say.ts';
import type { NotedValue } from '../config-notes.ts';
import { MORE_NAMES, resourceList, resourceNames } from '../shared/config-text.ts';
import { describedResources, MAX_LISTED_RESOURCES } from '../shared/described-resources.ts';
import type { LastValue } from '../shared/last-values.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { type Column, table } from '../shared/table.ts';
import { loggerSection, type Row, remarks, shownValues, sourceOf, valueColumns, valuesOf } from './config-sections.ts';

/** Without `--full`, these tables have this many times the rows of other sections. */
const INDEX_ROWS_FACTOR = 3;
/** With more resources than this, a table has a row for each value instead of each resource. */
const FEW_RESOURCES = 20;
/** A longer list of names in the first column would push the key and the value to the next line of a terminal. */
const MAX_NAMES_LENGTH = 32;

/** Some values of one resource. */
interface Part {
  readonly configured: Configured;
  readonly values: readonly NotedValue[];
}

/**
 * The overrides of many resources, or with `--key` those keys. Resources with the same values share their rows. What topics and groups
 * inherit from the brokers is listed apart, since most of them have it in common.
 */
export function overrideSections(facts: ScopeFacts, resources: readonly Configured[]): Section[] {
  const { hasKey } = facts.options;
  const own: Part[] = [];
  const ofBrokers: Part[] = [];
  const inherited: Part[] = [];
  const loggers: Section[] = [];
  for (const configured of resources) {
    const { resource } = configured;
    if (resource.type === BROKER_LOGGER) {
      loggers.push(loggerSection(facts, configured, `Loggers of broker ${/^\d+$/.test(resource.name) ? resource.name : '?'}`));
      continue;
    }
    const shown = shownValues(facts, configured, valuesOf(facts, configured));
    const isInherited = (last: LastValue) => !hasKey && isInheritedBy(configured, last);
    (resource.type === BROKER && !hasKey ? ofBrokers : own).push({ configured, values: shown.filter((last) => !isInherited(last)) });
    inherited.push({ configured, values: shown.filter(isInherited) });
  }
  const none = literal(`no config was described or set${inReadPart(hasUnreadTraffic(facts.model))}`);
  const note = own.length + ofBrokers.length === 0 ? none : noteOnEmpty(own, hasKey !== null);
  const perBroker = [...alike(facts, ofBrokers).map((same) => brokerSection(facts, same)), ...loggers.filter(({ rows }) => rows?.length)];
  const omitted = perBroker.splice(facts.style.maxRows).length;
  return [
    partSection(facts, hasKey ? 'Configs' : 'Overrides', own, note),
    partSection(facts, 'Inherited from the brokers', inherited),
    ...perBroker,
    ...(omitted > 0 ? [{ title: 'Other brokers', note: message`${say.pluralize(omitted, 'more section')} with --full` }] : []),
  ];
}

/** The overrides of many topics and groups, for the report. Null if they are so few that the body of `summary` has all their values. */
export function reportOverrideSection(facts: ScopeFacts): Section | null {
  const resources = describedResources(facts).filter(({ resource }) => resource.type !== BROKER);
  if (resources.length <= MAX_LISTED_RESOURCES) return null;

  const parts = resources.map((configured) => {
    const shown = shownValues(facts, configured, valuesOf(facts, configured));
    return { configured, values: shown.filter((last) => !isInheritedBy(configured, last) && facts.scope.hasKey(last.key)) };
  });
  return sectionByValue(facts, 'Overrides', parts);
}

function isInheritedBy({ resource }: Configured, { source }: LastValue): boolean {
  return resource.type !== BROKER && Boolean(source) && source !== ownSource(resource);
}

/** Counts the resources that have no row. That proves nothing of those whose keys were not all described. */
function noteOnEmpty(parts: readonly Part[], isForKey: boolean): Message | undefined {
  const empty = parts.filter(({ values }) => values.length === 0).map(({ configured }) => configured.resource);
  if (empty.length === 0) return undefined;
  const partial = empty.filter((resource) => allDescriptions(resource).every(({ isComplete }) => isComplete === null)).length;
  const resources = message`${say.number(empty.length)} of ${say.pluralize(parts.length, 'resource')}`;
  const ofAll = literal(partial === 1 ? 'its keys' : 'their keys');
  const whose = partial === empty.length ? ofAll : message`the keys of ${say.number(partial)} of them`;
  return say.joined(
    '; ',
    isForKey ? message`no matching key was seen for ${resources}` : message`no current override is known for ${resources}`,
    partial > 0 && message`not all of ${whose} were described`,
  );
}

/** Groups the parts of one cluster and type that have the same values. */
function alike({ model }: ScopeFacts, parts: readonly Part[]): NonEmpty<Part>[] {
  return groupByFields(parts, ({ configured: { resource, server }, values }) => [
    resource.type,
    clusterIdOf(model, server),
    values.map((last) => [last.key, last.value, sourceOf(last), last.caveat]),
  ]);
}

function indexTable<Item extends Row>(
  facts: ScopeFacts,
  title: string,
  rows: readonly Item[],
  columns: readonly Column<NoInfer<Item>>[],
  options: Pick<Section, 'note'> & { facts?: Sentences; weightOf?(row: Item): number },
): Section {
  const { column, prose } = remarks(rows, ({ last }) => last.caveat);
  const style = { ...facts.style, maxRows: facts.style.maxRows * INDEX_ROWS_FACTOR };
  return table({ style }, title, rows, [...columns, column], { ...options, prose });
}

/** A few resources each have their rows. For more, see {@link sectionByValue}. */
function partSection(facts: ScopeFacts, title: string, parts: readonly Part[], note?: Message): Section {
  const withValues = parts.filter(({ values }) => values.length > 0);
  if (withValues.length > FEW_RESOURCES) return sectionByValue(facts, title, withValues, note);

  const groups = alike(facts, withValues);
  const hasLongList = groups.some((same) => same.length > 1 && messageText(resourceNames(facts, same)).length > MAX_NAMES_LENGTH);
  if (hasLongList) return sectionByValue(facts, title, withValues, note);

  const rows = groups.flatMap((same) => same[0].values.map((last, at) => ({ last, names: at === 0 ? resourceNames(facts, same) : [] })));
  return indexTable(facts, title, rows, [{ heading: 'resource', of: ({ names }) => names }, ...valueColumns(facts)], { note });
}

/** One value of a key, and the resources that have it. */
interface ValueRow extends Row {
  readonly resources: NonEmpty<Part>;
  /** 0 for the most common value of its key. */
  readonly rank: number;
}

/** A row for each key and value, with its resources last. If rows must be left out, each key keeps its most common values. */
function sectionByValue(facts: ScopeFacts, title: string, parts: readonly Part[], note?: Message): Section {
  const singleValues = parts.flatMap(({ configured, values }) => values.map((last) => ({ configured, values: [last] })));
  const commonestFirst = alike(facts, singleValues)
    .sort((one, other) => other.length - one.length)
    .flatMap((resources) => resources[0].values.map((last) => ({ last, resources })));
  const rows = [...groupBy(commonestFirst, ({ last }) => last.key)]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .flatMap(([, ofKey]) => ofKey.map((row, rank) => ({ ...row, rank })));

  const names: Column<ValueRow> = { heading: 'resources', of: ({ resources }) => resourceList(facts, resources) };
  const section = indexTable(facts, title, rows, [...valueColumns(facts), names], { note, weightOf: ({ rank }) => 1 / (1 + rank) });
  const omitsNames = section.rows?.some(({ cells }) => cells.some((cell) => messageText(cell).endsWith(MORE_NAMES)));
  return omitsNames ? { ...section, facts: [literal('To see all names, use describe with --full.')] } : section;
}

/** A broker withholds the values of the keys that it doesn't know, so those keys are only named, unless they have a caveat. */
function brokerSection(facts: ScopeFacts, same: NonEmpty<Part>): Section {
  const [{ values }] = same;
  const isWithheld = ({ value, isSecret, caveat }: NotedValue) => value === null && isSecret && caveat === null;
  const rows = values.filter((last) => !isWithheld(last)).map((last) => ({ last }));
  const keys = say.joined(', ', ...values.filter(isWithheld).map(({ key }) => literal(visibleText(key))));
  return indexTable(facts, 'Broker configs', rows, valueColumns(facts), {
    note: values.length > 0 ? resourceNames(facts, same) : undefined,
    facts: [keys.length > 0 && message`set, but the broker withholds their values: ${keys}`],
  });
}
