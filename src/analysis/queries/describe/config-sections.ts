import { groupBy } from '../../../base/collections.ts';
import { visibleText } from '../../../base/text/config-values.ts';
import { nonBreaking } from '../../../base/text/no-break.ts';
import type { Configured } from '../../../configs/last-values.ts';
import { hasUnits } from '../../../configs/levels.ts';
import { isClusterDefault, ownSource } from '../../../configs/values.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { parentLoggers } from '../../../protocol/schema/config-verdicts.ts';
import { decidingConfigs } from '../../../protocol/schema/deciding-configs.ts';
import { BROKER, GROUP, STATIC_BROKER_CONFIG, TOPIC } from '../../../protocol/schema/enums.ts';
import { spanOf } from '../../../request/instants.ts';
import { sourceText } from '../../../wording/config-source.ts';
import type { Section } from '../../../wording/description.ts';
import { literal, type Message, message, messageText } from '../../../wording/message.ts';
import * as say from '../../wording/say.ts';
import { type NotedValue, withCaveats } from '../config-notes.ts';
import { symptomsOf } from '../shared/config-symptoms.ts';
import { doubtOf, isBuiltIn, isIdentity, isOverride, overriddenText, valueText } from '../shared/config-text.ts';
import { type LastValue, lastValuesOf } from '../shared/last-values.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { after, type Column, name, table } from '../shared/table.ts';

/** The order of a resource's configs on its page, the highest first. */
const Rank = { explaining: 5, own: 4, inherited: 3, always: 2, static: 1, default: 0 } as const;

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
export function shownValues(
  { options, style }: ScopeFacts,
  { resource }: Configured,
  all: readonly NotedValue[],
  isAdded = (_: LastValue) => false,
) {
  const isSkipped = (last: LastValue) => isRevealed(resource, last) || (Number.isFinite(style.maxRows) && isIdentity(resource, last));
  return all.filter((last) => options.hasKey?.(last.key) ?? (isAdded(last) || (isOverride(resource.type, last) && !isSkipped(last))));
}

export function valuesOf({ model, options }: ScopeFacts, configured: Configured): NotedValue[] {
  return withCaveats(model, configured, lastValuesOf(configured, options));
}

export function sourceOf(last: LastValue): string {
  const { key, source, origin, isDescribed, isDeleted } = last;
  const text = sourceText({ key, source: source || null, origin });
  if (isDeleted) return `${text}, until the topic was deleted`;
  const doubt = doubtOf(last);
  if (doubt !== null) return `${text}, ${doubt}`;
  return isDescribed ? text : `${text}, not read back`;
}

export interface Row {
  readonly last: NotedValue;
}

/** `timeOf` gives the time of a value, if the section's note doesn't. */
export function valueColumns<Item extends Row>(
  facts: ScopeFacts,
  timeOf: (last: LastValue) => Message | null = () => null,
): Column<Item>[] {
  return [
    { heading: 'key', of: ({ last }) => literal(visibleText(last.key)) },
    { heading: 'value', of: ({ last }) => valueText(facts, last) },
    { heading: 'source', of: ({ last }) => say.joined(', ', literal(nonBreaking(sourceOf(last))), timeOf(last)), ifSame: after('source:') },
  ];
}

/** The column of remarks below the rows, and the option of a table that puts them there. */
export function remarks<Item>(rows: readonly Item[], remarkOf: (row: Item) => string | null) {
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
