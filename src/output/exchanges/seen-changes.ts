import { groupByFields, type NonEmpty, unique } from '../../base/collections.ts';
import { visibleText } from '../../base/text/config-values.ts';
import { nonBreaking } from '../../base/text/no-break.ts';
import { countText, pluralize } from '../../base/text/quantities.ts';
import { loggersText } from '../../configs/loggers.ts';
import type { ConfigDifference, ResponseRef } from '../../configs/recent/differences.ts';
import type { MemoryLimit } from '../../configs/recent/memory-limit.ts';
import { isStaticChange } from '../../configs/values.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { BROKER, BROKER_LOGGER, DYNAMIC_BROKER_CONFIG } from '../../protocol/schema/enums.ts';
import { differingTexts, originText } from './config-rows.ts';
import { INDENT, STEP, textLines, type View } from './view.ts';

/** With the closing hints, this many entries fit on a screen. */
const LISTED_ENTRIES = 8;
/** Of a config that changes more often, the first changes and the last one are listed. */
const LISTED_STEPS = 4;
const LISTED_REPORTS = 6;
const NAMED_RESOURCES = 2;
/** Of a longer value, only the part that changed is listed. */
const MAX_VALUE_CHARACTERS = 48;

/** The values of one config in order, as one server reported them, or several servers between writes. */
interface History {
  readonly servers: Set<string>;
  readonly cluster: number | null;
  readonly resource: string;
  readonly isLogger: boolean;
  readonly key: string;
  readonly initial: string;
  readonly steps: { readonly value: string; readonly number: number }[];
  count: number;
  /** The value before the last step. */
  previous: string;
  /** One of the changes is of a level that each broker has for itself. */
  isOfOneBroker: boolean;
}

/** The values that several servers reported for one config. Either it changed between their responses, or they disagree. */
interface Disagreement {
  readonly resource: string;
  readonly key: string;
  /** By a text such as `60000 at 10.0.0.2:9092`: the value, and the first exchange. One more than are listed shows that there are others. */
  readonly reports: Map<string, { readonly value: string; readonly number: number }>;
}

/** One item of a list: a config of one or more resources, and its values. */
type Entry = readonly [heading: string, values: string];

/** Collects the changes and the differences between servers that a run shows, for the lists at its end. */
export class SeenChanges {
  readonly #histories = new Set<History>();
  /** The history that the next change continues: by the server that reported its last value, and the latest of each cluster. */
  readonly #continued = new Map<string, History>();
  readonly #disagreements = new Map<string, Disagreement>();
  readonly #servers = new Set<string>();
  readonly #limit: MemoryLimit;
  #hasSeveralClusters = false;

  constructor(limit: MemoryLimit) {
    this.#limit = limit;
  }

  add(differences: readonly ConfigDifference[], { number, exchange, cluster }: DecodedExchange): void {
    this.#hasSeveralClusters ||= Boolean(cluster?.number);
    const { server } = exchange.connection;
    if (!this.#servers.has(server) && this.#limit.reserve(server)) this.#servers.add(server);
    for (const difference of differences) {
      if (difference.kind === 'change') this.#addChange(difference, number, cluster?.number ?? null);
      else if (difference.kind === 'other-server' && !difference.isSynonym) this.#addDisagreement(difference, number, server);
    }
  }

  #addChange(difference: ConfigDifference, number: number, cluster: number | null): void {
    const { resource, resourceType, since, seen } = difference;
    const [initial, value] = stepTexts(difference);
    const key = keyText(difference);
    const idAt = (serverOrCluster: string | number) => JSON.stringify([serverOrCluster, resource, key]);
    const id = idAt(seen.serverId);
    const latest = this.#continued.get(idAt(cluster ?? 0));
    // A change that was seen across servers shows again when one of them is asked a second time.
    const isInLatest = latest !== undefined && latest.servers.size > 1 && latest.servers.has(seen.server);
    if (isInLatest && latest.previous === initial && lastValueOf(latest) === value) return;
    const continuesLatest = (isInLatest || since.serverId !== seen.serverId) && latest !== undefined && lastValueOf(latest) === initial;
    let history = continuesLatest ? latest : this.#continued.get(id);
    // Other servers may have continued this server's history since.
    if (history !== undefined && history.servers.size > 1 && lastValueOf(history) !== initial) history = undefined;
    if (history === undefined) {
      if (!this.#limit.reserve(id, 3 * id.length)) return;
      const isLogger = resourceType === BROKER_LOGGER;
      history = {
        servers: new Set(),
        cluster,
        resource,
        isLogger,
        key,
        initial,
        steps: [],
        count: 0,
        previous: initial,
        isOfOneBroker: false,
      };
      this.#histories.add(history);
    }
    if (this.#continued.has(id) || !continuesLatest || this.#limit.reserve(id)) this.#continued.set(id, history);
    this.#continued.set(idAt(cluster ?? 0), history);
    history.servers.add(since.server).add(seen.server);
    history.steps[Math.min(history.count++, LISTED_STEPS - 1)] = { value, number };
    history.previous = initial;
    history.isOfOneBroker ||= isOfOneBroker(difference);
  }

  #addDisagreement(difference: ConfigDifference, number: number, server: string): void {
    const { resource, since } = difference;
    const key = keyText(difference);
    const id = JSON.stringify([since.cluster ?? 0, resource, key]);
    if (!this.#disagreements.has(id) && this.#limit.reserve(id)) this.#disagreements.set(id, { resource, key, reports: new Map() });
    const reports = this.#disagreements.get(id)?.reports;
    const add = (value: string, by: Pick<ResponseRef, 'server' | 'number'>) => {
      const text = `${value} at ${by.server}`;
      if (reports?.has(text) === false && reports.size <= LISTED_REPORTS && this.#limit.reserve(text))
        reports.set(text, { value, number: by.number });
    };
    const [old, now] = stepTexts(difference);
    add(old, since);
    add(now, { server, number });
  }

  get hasChanges(): boolean {
    return this.#histories.size > 0;
  }

  paragraphs(view: View): string[][] {
    return [
      listLines('Changes seen in these responses', this.#changeEntries(), 'changed', view),
      listLines('Differences seen between servers (a change, or they disagree)', this.#disagreementEntries(), 'differs', view),
    ];
  }

  /** Resources with the same changes, which they mostly inherit from a broker, share one entry. So do the loggers of one broker. */
  #changeEntries(): Entry[] {
    const byConfig = groupByFields(this.#histories.values(), ({ resource, key }) => [resource, key]);
    const distinct = byConfig.flatMap((onePerServer) => {
      const variants = groupByFields(onePerServer, (history) => [history.cluster ?? 0, valuesOf(history)]);
      return variants.map((variant) => {
        const mayBeSeveralClusters = this.#hasSeveralClusters || (variant.length > 1 && variant.some(({ cluster }) => cluster === null));
        const servers = [...new Set(variant.flatMap((history) => [...history.servers]))];
        const mayDiffer = variant[0].isOfOneBroker && servers.length < this.#servers.size;
        const where = variants.length > 1 || mayBeSeveralClusters || mayDiffer ? ` at ${servers.join(', ')}` : '';
        return { ...variant[0], where, hasOthers: where !== '' && variant.length > 1 };
      });
    });
    const entries = groupByFields(distinct, (history) => [
      history.isLogger ? [history.resource, history.steps] : history.key,
      history.where,
      valuesOf(history),
    ]);
    return sharedLast(entries).map((same) => {
      const [history] = same;
      const key = history.isLogger && same.length > 1 ? loggersText(same.map((each) => each.key)) : history.key;
      const isOfSeveral = (same.length > 1 && !history.isLogger) || history.hasOthers;
      return [`${resourcesText(same)}${history.where}: ${key}`, historyText(history, isOfSeveral)];
    });
  }

  /** Leaves out a config if its changes have all its values: some servers were then only asked before a change, and others after it. */
  #disagreementEntries(): Entry[] {
    const inChanges = new Set<string>();
    for (const { resource, key, initial, steps } of this.#histories.values())
      for (const value of [initial, ...steps.map((step) => step.value)]) inChanges.add(JSON.stringify([resource, key, value]));
    const listed = [...this.#disagreements.values()].filter(({ resource, key, reports }) =>
      [...reports.values()].some(({ value }) => !inChanges.has(JSON.stringify([resource, key, value]))),
    );
    return sharedLast(groupByFields(listed, ({ key, reports }) => [key, ...reports.keys()])).map((same) => {
      const [{ key, reports }] = same;
      const texts = Array.from(reports, ([text, { number }], index) => (index < LISTED_REPORTS ? `${text} in #${number}` : 'and more'));
      return [`${resourcesText(same)}: ${key}`, texts.map(nonBreaking).join(', ')];
    });
  }
}

/** Entries of single resources come first, in the order in which they were seen. */
function sharedLast<Item>(groups: NonEmpty<Item>[]): NonEmpty<Item>[] {
  return groups.sort((one, other) => Number(one.length > 1) - Number(other.length > 1));
}

function listLines(title: string, entries: readonly Entry[], searchWord: string, view: View): string[] {
  if (entries.length === 0) return [];
  const { theme } = view;
  const more = entries.length - LISTED_ENTRIES;
  return [
    ...textLines(title, theme.heading, view, 0),
    ...entries
      .slice(0, LISTED_ENTRIES)
      .flatMap(([heading, values]) => [
        ...textLines(heading, theme.type, view, INDENT, INDENT + 2 * STEP),
        ...textLines(values, theme.code, view, INDENT + STEP, INDENT + STEP),
      ]),
    ...(more > 0 ? textLines(`and ${countText(more)} more; search above for "${searchWord}"`, theme.about, view, INDENT) : []),
  ];
}

function lastValueOf({ steps }: History): string | undefined {
  return steps.at(-1)?.value;
}

function valuesOf({ initial, steps, count }: History): unknown[] {
  return [initial, count, ...steps.map(({ value }) => value)];
}

/** Whether a topic or group changed with the file or the own dynamic config of the broker that described it. */
function isOfOneBroker({ resourceType, before: from, after: to }: ConfigDifference): boolean {
  if (resourceType === BROKER || from === null || to === null) return false;
  return isStaticChange({ from, to }) || from.source === DYNAMIC_BROKER_CONFIG || to.source === DYNAMIC_BROKER_CONFIG;
}

function keyText({ key, isSynonym, config, before, after }: ConfigDifference): string {
  const synonym = isSynonym ? (after ?? before) : null;
  if (synonym === null) return visibleText(key);
  const level = config !== null && synonym.key === key ? ` (${originText(config)})` : '';
  return `${visibleText(synonym.key)} (${originText(synonym)}), which ${visibleText(key)} overrides${level}`;
}

/** The old and the new value. If they read the same, their sources are added. */
function stepTexts(difference: ConfigDifference): [old: string, now: string] {
  const { before, after } = difference;
  const [old, now] = differingTexts(difference, MAX_VALUE_CHARACTERS);
  return old === now && before && after ? [`${old} [${originText(before)}]`, `${now} [${originText(after)}]`] : [old, now];
}

/** `604800000 (7 days) → 3600000 (1 hour) in #250 → 86400000 (1 day) in #622`. For several resources or servers, the numbers are those of the first. */
function historyText({ initial, steps, count }: History, isOfSeveral: boolean): string {
  const texts = steps.map(({ value, number }) => `→ ${value} ${isOfSeveral ? 'first in' : 'in'} #${number}`);
  if (count > steps.length) texts.splice(-1, 0, `→ ${pluralize(count - steps.length, 'more change')}`);
  return [initial, ...texts].map(nonBreaking).join(' ');
}

function resourcesText(entry: readonly { readonly resource: string }[]): string {
  const names = unique(entry, ({ resource }) => resource);
  const named = names.slice(0, NAMED_RESOURCES).join(', ');
  return names.length > NAMED_RESOURCES ? `${named} and ${countText(names.length - NAMED_RESOURCES)} more` : named;
}
