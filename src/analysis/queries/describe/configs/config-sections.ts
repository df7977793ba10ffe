// The tables of configs on a page of `describe`. A symptom is something in the traffic, such as an error, that a config explains. A caveat
// says why a value may have no effect.

import { visibleText } from '../../../../base/text/config-values.ts';
import type { Configured } from '../../../../configs/conclusions/last-values.ts';
import type { Resource } from '../../../../protocol/decode/resources.ts';
import { BROKER, STATIC_BROKER_CONFIG, TOPIC } from '../../../../protocol/schema/enums.ts';
import { spanOf } from '../../../../request/instants.ts';
import type { Section, SectionRow } from '../../../../wording/description.ts';
import { literal, type Message, message, messageText } from '../../../../wording/message.ts';
import * as say from '../../../names/say.ts';
import { symptomsOf } from '../../shared/configs/config-symptoms.ts';
import { isBuiltIn, isNonDefault, overriddenText } from '../../shared/configs/config-text.ts';
import type { LastValue } from '../../shared/configs/last-values.ts';
import { isAboutConfigs, type ScopeFacts } from '../../shared/scope-facts.ts';
import { table } from '../../shared/tables/table.ts';
import { textSection } from '../empty-sections.ts';
import { type PageConfigRow, remarksBelow, valueColumns, valuesOf } from './config-rows.ts';
import { Rank, type RankedRow, selectConfigs } from './config-selection.ts';

/** A broker's static configs get a table of their own only if there are at least this many. */
const MIN_STATIC_ROWS = 8;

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
  const { rows, sortedRows, omittedDefaults } = selectConfigs(facts, configured, values, symptoms);

  const describedAt = lastDescriptionTime(facts, values);
  const remarks = remarksBelow(rows, (row) => remarkOf(facts, resource, row));
  const columns = [...valueColumns(facts, (config) => olderTimeText(facts, config, describedAt)), remarks.column];

  return table(facts, title, sortedRows, columns, {
    note: noteOf(facts, rows, describedAt, omittedDefaults),
    prose: remarks.prose,
    footnotes: [...rows.map(({ config }) => overrideSentence(facts, configured, config)), ...explanations],
    // A table that is too long keeps the rows with the greatest weight. A row with a caveat gets the greatest.
    weightOf: ({ config, rank }) => (config.caveat === null ? rank : Rank.explaining),
    toneOf: (row) => toneOf(resource, row),
  });
}

/** The configs of a resource. If the capture has several clusters, each server of unknown cluster gets a section of its own. */
export function configSectionsByServer(facts: ScopeFacts, allConfigured: readonly Configured[]): Section[] {
  if (allConfigured.length === 0) return [configSection(facts, undefined)];

  return allConfigured.map((configured) => {
    const section = configSection(facts, configured);
    if (!facts.model.configs.history.servers.hasUnknownCluster(configured.server)) return section;
    return { ...section, note: say.joined('; ', message`from ${say.server(configured.server)}, whose cluster is unknown`, section.note) };
  });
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
function remarkOf({ style }: ScopeFacts, { type }: Resource, { config, rank }: RankedRow): string | null {
  if (config.caveat !== null) return config.caveat;
  if (type === BROKER) return null;

  const isCustomized = rank === Rank.own || (rank === Rank.inherited && !isBuiltIn(type, config.key, config.value));
  return isCustomized ? style.explain(type, config.key) : null;
}

function noteOf({ options }: ScopeFacts, rows: readonly PageConfigRow[], describedAt: Message | null, omittedDefaults: number): Message {
  return say.joined(
    '; ',
    describedAt && message`described at ${describedAt}`,
    rows.some(({ config }) => config.defaultOf === 'controller') && literal("the defaults are the controller's"),
    options.onlySet === true &&
      rows.length === 0 &&
      literal(`no ${options.keyFilter ? 'matching ' : ''}key is known to have a non-default value`),
    omittedDefaults > 0 && !isAboutConfigs(options) && message`${say.pluralize(omittedDefaults, 'other key')} not overridden`,
  );
}

/** A footnote that says which inherited value an override replaces; null if there is nothing to say. */
function overrideSentence(facts: ScopeFacts, configured: Configured, config: LastValue): Message | null {
  const text = overriddenText(facts, configured, config);
  const owner = configured.resource.type === TOPIC ? 'topic' : 'group';
  return text && message`the ${owner}'s ${literal(visibleText(config.key))} ${text}`;
}

function toneOf({ type }: Resource, { config, rank }: RankedRow): SectionRow['tone'] {
  if (config.caveat !== null || rank === Rank.explaining) return 'notable';
  return isNonDefault(type, config) ? undefined : 'muted';
}

/** On a terminal, many static configs get a table of their own. It needs no column for the source, so that long values fit. */
export function brokerConfigSections(facts: ScopeFacts, configured: Configured | undefined): Section[] {
  const combinedSection = configSection(facts, configured);
  const isOnTerminal = Boolean(facts.style.width);
  // A section keeps its footnotes in its `facts` field.
  const hasFootnotes = Boolean(combinedSection.facts?.length);
  if (configured === undefined || !isOnTerminal || hasFootnotes) return [combinedSection];

  const isStatic = ({ source }: LastValue) => source === STATIC_BROKER_CONFIG;
  const staticSection = configSection(facts, configured, 'Static configs', isStatic);
  const otherSection = configSection(facts, configured, 'Configs', (config) => !isStatic(config));

  const rowCount = ({ rows = [] }: Section) => rows.length;
  const isWorthSplitting = rowCount(otherSection) > 0 && rowCount(staticSection) >= MIN_STATIC_ROWS;
  return isWorthSplitting ? [otherSection, staticSection] : [combinedSection];
}
