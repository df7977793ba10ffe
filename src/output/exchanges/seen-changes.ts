import { grouped, type NonEmpty, unique } from '../../base/collections.ts';
import { visibleText } from '../../base/text/config-values.ts';
import { nonBreaking } from '../../base/text/no-break.ts';
import { countText, many } from '../../base/text/quantities.ts';
import { differingTexts, originText } from './config-rows.ts';
import type { ConfigDifference } from './differences.ts';
import type { MemoryLimit } from './memory-limit.ts';
import { INDENT, STEP, textLines, type View } from './view.ts';

/** With the closing hints, this many histories fit on a screen. */
const LISTED_HISTORIES = 8;
/** Of a config that changes more often, the first changes and the last one are listed. */
const LISTED_STEPS = 4;
const NAMED_RESOURCES = 2;
/** Of a longer value, only the part that changed is listed. */
const MAX_VALUE_CHARACTERS = 48;

/** The values that one server reported for one config, in order. */
interface History {
  readonly server: string;
  readonly resource: string;
  readonly key: string;
  readonly initial: string;
  readonly steps: { readonly value: string; readonly number: number }[];
  count: number;
}

/** Collects the changes that a run shows, for the list at its end. */
export class SeenChanges {
  readonly #histories = new Map<string, History>();
  readonly #limit: MemoryLimit;

  constructor(limit: MemoryLimit) {
    this.#limit = limit;
  }

  /** `number` is that of the exchange with these differences. */
  add(differences: readonly ConfigDifference[], number: number): void {
    for (const difference of differences) {
      if (difference.kind !== 'change') continue;
      const { resource, since } = difference;
      const [initial, value] = stepTexts(difference);
      const key = keyText(difference);
      const id = JSON.stringify([since.server, resource, key]);
      if (!this.#histories.has(id) && this.#limit.reserve(id, id.length))
        this.#histories.set(id, { server: since.server, resource, key, initial, steps: [], count: 0 });
      const history = this.#histories.get(id);
      if (history !== undefined) history.steps[Math.min(history.count++, LISTED_STEPS - 1)] = { value, number };
    }
  }

  /** Resources with the same changes, which they mostly inherit from a broker, share one entry. */
  lines(view: View): string[] {
    const byConfig = grouped(this.#histories.values(), ({ resource, key }) => [resource, key]);
    const distinct = byConfig.flatMap((onePerServer) => {
      const variants = grouped(onePerServer, valuesOf);
      const servers = (variant: readonly History[]) =>
        variants.length === 1 ? '' : ` at ${variant.map(({ server }) => server).join(', ')}`;
      return variants.map((variant) => ({ history: variant[0], where: servers(variant) }));
    });
    const entries = grouped(distinct, ({ history, where }) => [history.key, where, valuesOf(history)]);
    // Changes of single resources come first, in the order in which they were seen.
    entries.sort((one, other) => Number(one.length > 1) - Number(other.length > 1));
    if (entries.length === 0) return [];
    const { theme } = view;
    const more = entries.length - LISTED_HISTORIES;
    return [
      ...textLines('Changes seen in these responses', theme.heading, view, 0),
      ...entries.slice(0, LISTED_HISTORIES).flatMap((entry) => {
        const [{ history, where }] = entry;
        return [
          ...textLines(`${resourcesText(entry)}${where}: ${history.key}`, theme.type, view, INDENT, INDENT + 2 * STEP),
          ...textLines(historyText(history, entry.length > 1), theme.code, view, INDENT + STEP, INDENT + STEP),
        ];
      }),
      ...(more > 0 ? textLines(`and ${countText(more)} more; search above for "changed"`, theme.about, view, INDENT) : []),
    ];
  }
}

function valuesOf({ initial, steps, count }: History): unknown[] {
  return [initial, count, ...steps.map(({ value }) => value)];
}

function keyText({ key, isSynonym, before, after }: ConfigDifference): string {
  const synonym = isSynonym ? (after ?? before) : null;
  return synonym === null ? visibleText(key) : `${visibleText(synonym.key)} (${originText(synonym)}), which ${visibleText(key)} overrides`;
}

/** The old and the new value. If they read the same, their sources are added. */
function stepTexts(difference: ConfigDifference): [old: string, now: string] {
  const { before, after } = difference;
  const [old, now] = differingTexts(difference, MAX_VALUE_CHARACTERS);
  return old === now && before && after ? [`${old} [${originText(before)}]`, `${now} [${originText(after)}]`] : [old, now];
}

/** `604800000 (7 d) → 3600000 (1 h) in #250 → 86400000 (1 d) in #622`. For several resources, the numbers are those of the first. */
function historyText({ initial, steps, count }: History, isOfSeveral: boolean): string {
  const texts = steps.map(({ value, number }) => `→ ${value} ${isOfSeveral ? 'first in' : 'in'} #${number}`);
  if (count > steps.length) texts.splice(-1, 0, `→ ${many(count - steps.length, 'more change')}`);
  return [initial, ...texts].map(nonBreaking).join(' ');
}

function resourcesText(entry: NonEmpty<{ readonly history: History }>): string {
  const names = unique(entry, ({ history }) => history.resource);
  const named = names.slice(0, NAMED_RESOURCES).join(', ');
  return names.length > NAMED_RESOURCES ? `${named} and ${countText(names.length - NAMED_RESOURCES)} more` : named;
}
