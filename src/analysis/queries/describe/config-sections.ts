// The tables of configs on a page of `describe`. `last` is always the last value that the capture shows of one key. A symptom is something
// in the traffic, such as an error, that a config explains. A caveat says why a value may have no effect.

import { visibleText } from '../../../base/text/config-values.ts';
import type { Configured } from '../../../configs/last-values.ts';
import { ownSource } from '../../../configs/values.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { decidingConfigs } from '../../../protocol/schema/deciding-configs.ts';
import { BROKER, GROUP, STATIC_BROKER_CONFIG, TOPIC } from '../../../protocol/schema/enums.ts';
import { spanOf } from '../../../request/instants.ts';
import type { Section, SectionRow } from '../../../wording/description.ts';
import { literal, type Message, message, messageText } from '../../../wording/message.ts';
import * as say from '../../wording/say.ts';
import { type ConfigSymptom, symptomsOf } from '../shared/config-symptoms.ts';
import { isBuiltIn, isOverride, overriddenText } from '../shared/config-text.ts';
import type { LastValue } from '../shared/last-values.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { table } from '../shared/table.ts';
import { listedValues, type PageConfigRow, remarksBelow, valueColumns, valuesOf } from './config-rows.ts';
import { textSection } from './empty-sections.ts';

/** The order of a resource's configs on its page, the highest first. */
const Rank = {
  /** It explains a symptom in the capture, or a write and a response disagree about it. */
  explaining: 5,
  /** It is set on the resource itself. */
  own: 4,
  /** It is inherited from a dynamic broker config. */
  inherited: 3,
  /** It is listed even if it has its default value. */
  pinned: 2,
  static: 1,
  default: 0,
} as const;

/** A broker's static configs get a table of their own only if there are at least this many. */
const MIN_STATIC_ROWS = 8;

interface RankedRow extends PageConfigRow {
  readonly rank: number;
}

/**
 * The configs of one resource: those that explain a symptom, its overrides, and its most important defaults. With `--full`, also all
 * others. With `--key`, those keys instead.
 */
export function configSection(
  facts: ScopeFacts,
  configured: Configured | undefined,
  title = 'Configs',
  isIncluded = (_: LastValue) => true,
): Section {
  if (configured === undefined) return textSection(facts, title, literal('not seen'), []);

  const values = valuesOf(facts, configured).filter(isIncluded);
  const symptoms = symptomsOf(facts, configured);
  const explanations = symptoms.flatMap((each) => each.sentences);
  if (values.length === 0) return textSection(facts, title, literal('not seen'), explanations);

  const { resource } = configured;
  const keys = notableKeysOf(resource, values, symptoms);
  const isListedAnyway = (last: LastValue) => keys.pinned.includes(last.key) || (facts.isFull && !isOverride(resource.type, last));
  const rows = listedValues(facts, configured, values, isListedAnyway).map((last) => ({ last, rank: rankOf(resource, last, keys) }));
  // Within a rank, the keys that aren't pinned (index -1) come first, and then the pinned keys in the order of their list.
  const sortedRows = rows.toSorted(
    (one, other) => other.rank - one.rank || keys.pinned.indexOf(one.last.key) - keys.pinned.indexOf(other.last.key),
  );
  const omittedDefaults = values.filter((last) => !isOverride(resource.type, last) && !isListedAnyway(last));

  const describedAt = lastDescriptionTime(facts, values);
  const remarks = remarksBelow(rows, (row) => remarkOf(facts, resource, row));
  const columns = [...valueColumns(facts, (last) => olderTimeText(facts, last, describedAt)), remarks.column];

  return table(facts, title, sortedRows, columns, {
    note: noteOf(facts, rows, describedAt, omittedDefaults.length),
    prose: remarks.prose,
    footnotes: [...rows.map(({ last }) => overrideSentence(facts, configured, last)), ...explanations],
    // A table that is too long keeps the rows with the greatest weight. A row with a caveat gets the greatest.
    weightOf: ({ last, rank }) => (last.caveat === null ? rank : Rank.explaining),
    toneOf: (row) => toneOf(resource, row),
  });
}

/** The keys that get the {@link Rank} of the same name. The pinned keys include the explaining ones. */
interface NotableKeys {
  readonly explaining: readonly string[];
  readonly pinned: readonly string[];
}

function notableKeysOf({ type }: Resource, values: readonly LastValue[], symptoms: readonly ConfigSymptom[]): NotableKeys {
  const conflictingKeys = values.filter(({ conflictsWith }) => conflictsWith).map(({ key }) => key);
  const explaining = [...symptoms.flatMap(({ keys }) => keys), ...conflictingKeys];
  return { explaining, pinned: [...explaining, ...decidingKeysOf(type)] };
}

/** The keys that matter so much to any topic or group that they are always listed. */
function decidingKeysOf(resourceType: number): readonly string[] {
  if (resourceType === TOPIC) return decidingConfigs.anyTopic;
  if (resourceType === GROUP) return decidingConfigs.anyGroup;
  return [];
}

function rankOf(resource: Resource, last: LastValue, { explaining, pinned }: NotableKeys): number {
  if (explaining.includes(last.key)) return Rank.explaining;
  if (last.source === ownSource(resource)) return Rank.own;
  if (last.origin === 'dynamic') return Rank.inherited;
  if (pinned.includes(last.key)) return Rank.pinned;
  return isOverride(resource.type, last) ? Rank.static : Rank.default;
}

function lastDescriptionTime(facts: ScopeFacts, values: readonly LastValue[]): Message | null {
  const times = values.filter(({ isDescribed }) => isDescribed).map(({ at }) => at);
  return times.length > 0 ? facts.timeText(spanOf(times).last) : null;
}

/** `as of 12:03:10`, for a value that was described at another time than the one in the section's note. */
function olderTimeText(facts: ScopeFacts, { isDescribed, at }: LastValue, timeInNote: Message | null): Message | null {
  if (timeInNote === null || !isDescribed) return null;

  const time = facts.timeText(at);
  return messageText(time) === messageText(timeInNote) ? null : message`as of ${time}`;
}

/** A value's caveat. Without one, a customized config of a topic or group gets an explanation of its key. */
function remarkOf({ style }: ScopeFacts, { type }: Resource, { last, rank }: RankedRow): string | null {
  if (last.caveat !== null) return last.caveat;
  if (type === BROKER) return null;

  const isCustomized = rank === Rank.own || (rank === Rank.inherited && !isBuiltIn(type, last.key, last.value));
  return isCustomized ? style.explain(type, last.key) : null;
}

function noteOf({ options }: ScopeFacts, rows: readonly PageConfigRow[], describedAt: Message | null, omittedDefaults: number): Message {
  return say.joined(
    '; ',
    describedAt && message`described at ${describedAt}`,
    rows.some(({ last }) => last.defaultOf === 'controller') && literal("the defaults are the controller's"),
    omittedDefaults > 0 && !options.hasKey && message`${say.pluralize(omittedDefaults, 'other key')} not overridden`,
  );
}

/** A footnote that says which inherited value an override replaces; null if there is nothing to say. */
function overrideSentence(facts: ScopeFacts, configured: Configured, last: LastValue): Message | null {
  const text = overriddenText(facts, configured, last);
  const owner = configured.resource.type === TOPIC ? 'topic' : 'group';
  return text && message`the ${owner}'s ${literal(visibleText(last.key))} ${text}`;
}

function toneOf({ type }: Resource, { last, rank }: RankedRow): SectionRow['tone'] {
  if (last.caveat !== null || rank === Rank.explaining) return 'notable';
  return isOverride(type, last) ? undefined : 'muted';
}

/** On a terminal, many static configs get a table of their own. It needs no column for the source, so that long values fit. */
export function brokerConfigSections(facts: ScopeFacts, configured: Configured | undefined): Section[] {
  const combinedSection = configSection(facts, configured);
  const isOnTerminal = Boolean(facts.style.width);
  const hasFootnotes = Boolean(combinedSection.facts?.length);
  if (configured === undefined || !isOnTerminal || hasFootnotes) return [combinedSection];

  const isStatic = ({ source }: LastValue) => source === STATIC_BROKER_CONFIG;
  const staticSection = configSection(facts, configured, 'Static configs', isStatic);
  const otherSection = configSection(facts, configured, 'Configs', (last) => !isStatic(last));

  const rowCount = ({ rows = [] }: Section) => rows.length;
  const isWorthSplitting = rowCount(otherSection) > 0 && rowCount(staticSection) >= MIN_STATIC_ROWS;
  return isWorthSplitting ? [otherSection, staticSection] : [combinedSection];
}
