import { groupBy, groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { sourceText, visibleText } from '../../../base/text/config-values.ts';
import { nonBreaking } from '../../../base/text/no-break.ts';
import type { Configured } from '../../../configs/last-values.ts';
import { hasUnits } from '../../../configs/levels.ts';
import { isClusterDefault, ownSource } from '../../../configs/values.ts';
import { allDescriptions } from '../../../configs/writes.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { parentLoggers } from '../../../protocol/schema/config-verdicts.ts';
import { decidingConfigs } from '../../../protocol/schema/deciding-configs.ts';
import { BROKER, BROKER_LOGGER, codeName, configSources, GROUP, STATIC_BROKER_CONFIG, TOPIC } from '../../../protocol/schema/enums.ts';
import { spanOf } from '../../../request/instants.ts';
import type { Section } from '../../../wording/description.ts';
import { literal, type Message, message, messageText } from '../../../wording/message.ts';
import { inReadPart } from '../../../wording/unread.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import type { Sentences } from '../../findings/rule.ts';
import { hasUnreadTraffic } from '../../inference/blind-spots.ts';
import * as say from '../../wording/say.ts';
import { type NotedValue, withCaveats } from '../config-notes.ts';
import { symptomsOf } from '../shared/config-symptoms.ts';
import { doubtOf, isBuiltIn, isIdentity, isOverride, overriddenText, resourceNames, valueText } from '../shared/config-text.ts';
import { type LastValue, lastValuesOf } from '../shared/last-values.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { after, type Column, name, table } from '../shared/table.ts';

/** The order of a resource's configs on its page, the highest first. */
const Rank = { explaining: 5, own: 4, inherited: 3, always: 2, static: 1, default: 0 } as const;

/** Without `--full`, an index shows this many times the rows of other sections, and this many names in a row. */
const INDEX_ROWS_FACTOR = 3;
/** Fewer static configs of a broker stay in one table with its other configs. */
const MIN_STATIC_ROWS = 8;
/** `LogLevelConfig.VALID_LOG_LEVELS` */
const LOG_LEVELS = /^(FATAL|ERROR|WARN|INFO|DEBUG|TRACE|OFF)$/;

/**
 * Whether a value is only what a deletion revealed, and is set in another place: in a broker's file instead of for all brokers, or under
 * the same key in another unit.
 */
function isRevealed(resource: Resource, { key, source, isDescribed }: LastValue): boolean {
  return resource.type === BROKER && source === STATIC_BROKER_CONFIG && (isClusterDefault(resource) || (!isDescribed && hasUnits(key)));
}

/** The values of a resource that a page lists: its overrides and those that `isAdded` selects, or with `--key` those keys. */
function shownValues(
  { options, style }: ScopeFacts,
  { resource }: Configured,
  all: readonly NotedValue[],
  isAdded = (_: LastValue) => false,
) {
  const isSkipped = (last: LastValue) => isRevealed(resource, last) || (Number.isFinite(style.maxRows) && isIdentity(resource, last));
  return all.filter((last) => options.hasKey?.(last.key) ?? (isAdded(last) || (isOverride(resource.type, last) && !isSkipped(last))));
}

function valuesOf({ model, options }: ScopeFacts, configured: Configured): NotedValue[] {
  return withCaveats(model, configured, lastValuesOf(configured, options));
}

function sourceOf(last: LastValue): string {
  const { source, origin, isDescribed, isDeleted } = last;
  const text = sourceText(source ? codeName(configSources, source) : null, origin === 'default');
  if (isDeleted) return `${text}, until the topic was deleted`;
  const doubt = doubtOf(last);
  if (doubt !== null) return `${text}, ${doubt}`;
  return isDescribed ? text : `${text}, not read back`;
}

interface Row {
  readonly last: NotedValue;
}

/** `timeOf` gives the time of a value, if the section's note doesn't. */
function valueColumns<Item extends Row>(facts: ScopeFacts, timeOf: (last: LastValue) => Message | null = () => null): Column<Item>[] {
  return [
    { heading: 'key', of: ({ last }) => literal(visibleText(last.key)) },
    { heading: 'value', of: ({ last }) => valueText(facts, last) },
    { heading: 'source', of: ({ last }) => say.joined(', ', literal(nonBreaking(sourceOf(last))), timeOf(last)), ifSame: after('source:') },
  ];
}

/** The column of remarks below the rows, and the option of a table that puts them there. */
function remarks<Item>(rows: readonly Item[], remarkOf: (row: Item) => string | null) {
  const hasAny = rows.some(remarkOf);
  return { column: hasAny && { heading: '', of: (row: Item) => literal(remarkOf(row) ?? '') }, prose: hasAny && ('below' as const) };
}

/**
 * The configs of one resource: those that explain a symptom, its overrides, and the defaults that decide most. With `--full`, also all
 * others. With `--key`, those keys instead.
 */
export function configSection(
  facts: ScopeFacts,
  configured: Configured | undefined,
  title = 'Configs',
  isIncluded = (_: LastValue) => true,
): Section {
  const all = configured ? valuesOf(facts, configured).filter(isIncluded) : [];
  const symptoms = configured ? symptomsOf(facts, configured) : [];
  const explanations = symptoms.flatMap((each) => each.sentences);
  if (configured === undefined || all.length === 0) return table(facts, title, [], [], { note: literal('not seen'), facts: explanations });
  const { resource } = configured;
  const { type } = resource;
  const conflicting = all.filter(({ conflictsWith }) => conflictsWith).map(({ key }) => key);
  const explaining = [...symptoms.flatMap(({ keys }) => keys), ...conflicting];
  const always = [...explaining, ...decidingKeysOf(type)];
  const rankOf = (last: LastValue) => {
    if (explaining.includes(last.key)) return Rank.explaining;
    if (last.source === ownSource(resource)) return Rank.own;
    if (last.origin === 'dynamic') return Rank.inherited;
    if (always.includes(last.key)) return Rank.always;
    return isOverride(type, last) ? Rank.static : Rank.default;
  };
  const isShown = (last: LastValue) => always.includes(last.key) || (facts.isFull && !isOverride(type, last));
  const rows = shownValues(facts, configured, all, isShown).map((last) => ({ last, rank: rankOf(last) }));
  const described = all.filter(({ isDescribed }) => isDescribed).map(({ at }) => at);
  const latest = described.length > 0 && facts.when(spanOf(described).last);
  const earlierTime = ({ isDescribed, at }: LastValue) =>
    latest && isDescribed && messageText(facts.when(at)) !== messageText(latest) ? message`as of ${facts.when(at)}` : null;
  const { column, prose } = remarks(rows, ({ last, rank }) => {
    const isExplained = type !== BROKER && (rank === Rank.own || (rank === Rank.inherited && !isBuiltIn(type, last.key, last.value)));
    return last.caveat ?? ((isExplained && facts.style.explain(type, last.key)) || null);
  });
  const overrides = rows.map(({ last }) => {
    const text = overriddenText(facts, configured, last);
    return text && message`the ${type === TOPIC ? 'topic' : 'group'}'s ${literal(visibleText(last.key))} ${text}`;
  });
  const others = all.filter((last) => !isOverride(type, last) && !isShown(last)).length;
  return table(
    facts,
    title,
    rows.sort((one, other) => other.rank - one.rank || always.indexOf(one.last.key) - always.indexOf(other.last.key)),
    [...valueColumns(facts, earlierTime), column],
    {
      note: say.joined(
        '; ',
        latest && message`described at ${latest}`,
        rows.some(({ last }) => last.defaultOf === 'controller') && literal("the defaults are the controller's"),
        others > 0 && !facts.options.hasKey && message`${say.pluralize(others, 'other key')} not overridden`,
      ),
      prose,
      facts: [...overrides, ...explanations],
      weightOf: ({ last, rank }) => (last.caveat === null ? rank : Rank.explaining),
      toneOf: ({ last, rank }) => {
        if (last.caveat !== null || rank === Rank.explaining) return 'notable';
        return isOverride(type, last) ? undefined : 'muted';
      },
    },
  );
}

function decidingKeysOf(resourceType: number): readonly string[] {
  if (resourceType === TOPIC) return decidingConfigs.anyTopic;
  if (resourceType === GROUP) return decidingConfigs.anyGroup;
  return [];
}

/** On a terminal, many static configs get a table of their own. It needs no column for the source, so that long values fit. */
export function brokerConfigSections(facts: ScopeFacts, configured: Configured | undefined): Section[] {
  const whole = configSection(facts, configured);
  if (configured === undefined || !facts.style.width || whole.facts?.length) return [whole];
  const isStatic = ({ source }: LastValue) => source === STATIC_BROKER_CONFIG;
  const ofFile = configSection(facts, configured, 'Static configs', isStatic);
  const others = configSection(facts, configured, 'Configs', (last) => !isStatic(last));
  return others.rows?.length && (ofFile.rows?.length ?? 0) >= MIN_STATIC_ROWS ? [others, ofFile] : [whole];
}

/** The loggers whose level differs from that of their nearest ancestor. A broker doesn't say whether a level is set or inherited. */
export function loggerSection(facts: ScopeFacts, configured: Configured, title = 'Loggers'): Section {
  const all = lastValuesOf(configured, facts.options);
  const byName = new Map(all.map((last) => [last.key, last]));
  const parentOf = ({ key }: LastValue) => parentLoggers(key).flatMap((parent) => byName.get(parent) ?? [])[0];
  const headOf = (last: LastValue): LastValue => {
    const parent = parentOf(last);
    return parent?.value === last.value ? headOf(parent) : last;
  };
  const { hasKey } = facts.options;
  const families: (readonly [LastValue, readonly LastValue[]])[] = hasKey
    ? all.filter(({ key }) => hasKey(key)).map((last) => [last, [last]] as const)
    : [...groupBy(all, headOf)];
  const level = (last?: LastValue) => {
    if (!last?.value) return null;
    return LOG_LEVELS.test(last.value) ? literal(last.value) : name('value', last.value);
  };
  const levelWithDoubt = (last: LastValue) => {
    const doubt = doubtOf(last);
    return doubt === null ? level(last) : message`${level(last) ?? '?'}, ${literal(doubt)}`;
  };
  const counts = Array.from(groupBy(all, ({ value }) => value).values(), (same) => message`${same.length} at ${level(same[0]) ?? '?'}`);
  return table(
    facts,
    title,
    families.toSorted(([one], [other]) => parentLoggers(one.key).length - parentLoggers(other.key).length),
    [
      { heading: 'logger', of: ([head]) => literal(visibleText(head.key)) },
      { heading: 'level', of: ([head]) => levelWithDoubt(head) },
      { heading: 'descendants at that level', of: ([, family]) => (hasKey ? null : family.length - 1) },
      {
        heading: 'its parent',
        of: ([head]) =>
          level(parentOf(head)) && message`${literal(visibleText(parentOf(head)?.key ?? ''))} (${level(parentOf(head)) ?? ''})`,
      },
    ],
    { note: message`${say.pluralize(all.length, 'logger')}: ${say.joined(', ', ...counts)}`, weightOf: ([, family]) => family.length },
  );
}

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
    const isInherited = ({ source }: LastValue) => !hasKey && resource.type !== BROKER && Boolean(source) && source !== ownSource(resource);
    (resource.type === BROKER && !hasKey ? ofBrokers : own).push({ configured, values: shown.filter((last) => !isInherited(last)) });
    for (const last of shown.filter(isInherited)) inherited.push({ configured, values: [last] });
  }
  const none = literal(`no config was described or set${inReadPart(hasUnreadTraffic(facts.model))}`);
  const note = own.length + ofBrokers.length === 0 ? none : noteOnEmpty(own, hasKey !== null);
  const perBroker = [...alike(facts, ofBrokers).map((same) => brokerSection(facts, same)), ...loggers.filter(({ rows }) => rows?.length)];
  const omitted = perBroker.splice(facts.style.maxRows).length;
  return [
    partSection(facts, hasKey ? 'Configs' : 'Overrides', own, note),
    partSection(facts, 'Inherited from the brokers', inherited, undefined, true),
    ...perBroker,
    ...(omitted > 0 ? [{ title: 'Other brokers', note: message`${say.pluralize(omitted, 'more section')} with --full` }] : []),
  ];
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
  first: Column<Item> | false,
  words: Pick<Section, 'note'> & { facts?: Sentences },
): Section {
  const { column, prose } = remarks(rows, ({ last }) => last.caveat);
  const style = { ...facts.style, maxRows: facts.style.maxRows * INDEX_ROWS_FACTOR };
  return table({ style }, title, rows, [first, ...valueColumns<Item>(facts), column], { ...words, prose });
}

function partSection(facts: ScopeFacts, title: string, parts: readonly Part[], note: Message | undefined, isBrief = false): Section {
  const rows = alike(facts, parts).flatMap((same) => same[0].values.map((last, at) => ({ last, same: at === 0 ? same : null })));
  return indexTable(
    facts,
    title,
    rows,
    { heading: 'resource', of: ({ same }) => (same ? resourceNames(facts, same, isBrief) : []) },
    { note },
  );
}

/** A broker withholds the values of the keys that it doesn't know, so those keys are only named, unless they have a caveat. */
function brokerSection(facts: ScopeFacts, same: NonEmpty<Part>): Section {
  const [{ values }] = same;
  const isWithheld = ({ value, isSecret, caveat }: NotedValue) => value === null && isSecret && caveat === null;
  const rows = values.filter((last) => !isWithheld(last)).map((last) => ({ last }));
  const keys = say.joined(', ', ...values.filter(isWithheld).map(({ key }) => literal(visibleText(key))));
  return indexTable(facts, 'Broker configs', rows, false, {
    note: values.length > 0 ? resourceNames(facts, same, false) : undefined,
    facts: [keys.length > 0 && message`set, but the broker withholds their values: ${keys}`],
  });
}
