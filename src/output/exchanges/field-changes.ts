import { codeName } from '../../protocol/schema/enums.ts';
import { Kind } from '../../protocol/schema/plan.ts';
import { shortList } from '../../wording/exchanges/words.ts';
import type { FieldChange } from './last-values.ts';
import { type ExchangeView, INDENT, labelledLines } from './view.ts';

/** `changed   generationId 7 → 8; memberId`. It says why an exchange that looks routine is shown. */
export function fieldChangeLines(changes: readonly FieldChange[], view: ExchangeView): string[] {
  if (changes.length === 0) return [];

  // The tagged fields that come and go with an error would only distract from it.
  const named = changes.filter(({ field }) => field.kind !== Kind.tags);
  const texts = named.length === 0 ? ['tagged fields'] : [...new Set(named.map(changeText))];
  return labelledLines(`${' '.repeat(INDENT)}changed   `, shortList(texts, String, '; '), view.theme.code, view);
}

function changeText({ field, before, after, isBackwards }: FieldChange): string {
  const { kind, jsonName, names } = field;
  if (kind === Kind.records) return 'producer id or epoch';
  if (typeof before !== 'number' || typeof after !== 'number') return jsonName;
  if (isBackwards) return `${jsonName} goes back from ${before} to ${after}`;

  const valueText = (value: number) => {
    if (kind === Kind.bool) return String(value !== 0);
    return names === null ? String(value) : codeName(names, value);
  };
  return `${jsonName} ${valueText(before)} → ${valueText(after)}`;
}
