// A config's lane in the report's timeline has a band, which is a coloured period, for each value that the config had.

import { configQuantity } from '../../../base/text/config-values.ts';
import { type ConfigChange, notBeforeOf } from '../../../configs/levels/change.ts';
import { isAccepted, isCreation } from '../../../configs/messages/writes.ts';
import type { ConfigValue } from '../../../configs/semantics/values.ts';
import { valueMessage } from '../../../configs/wording/changes.ts';
import { isDefaultConfig, isSameValue } from '../../../protocol/schema/config-verdicts.ts';
import { DEFAULT_CONFIG } from '../../../protocol/schema/enums.ts';
import { isBefore } from '../../../request/instants.ts';
import { NO_OVERRIDE, sourceText } from '../../../wording/config-source.ts';
import { typed } from '../../../wording/message.ts';
import type { Band } from '../../../wording/report.ts';
import type { Changes } from '../../inference/configs/batches.ts';
import { millisOf } from './axis.ts';
import type { ReportContext } from './context.ts';

/** With more bands in a lane, they would be narrower than a pixel. */
export const MAX_CHANGES_PER_LANE = 400;

type BandLook = Pick<Band, 'text' | 'briefText' | 'tone'>;
type BandStart = Omit<Band, 'end'>;

/** A band for the original value, and one for each change. Each lasts until the next one starts. */
export function bandsOf(context: ReportContext, history: Changes, harmful: ReadonlySet<ConfigChange>): Band[] {
  const { span } = context.axis;
  if (span === null) return [];

  const [firstChange] = history;
  const config = { resource: firstChange.resource, key: firstChange.key, isSecret: history.some(({ isSecret }) => isSecret) };
  const startOf = (change: ConfigChange) => startMillisOf(change) ?? span.start;

  const originalLook = lookOf(context, config, firstChange.from, 'original');
  const bandStarts: BandStart[] = [{ ...originalLook, start: creationMillis(context, firstChange) ?? span.start }];
  for (const change of history.slice(0, MAX_CHANGES_PER_LANE)) {
    const tone = isBackToOriginal(change.key, change.to, firstChange.from) ? 'original' : 'changed';
    const look = lookOf(context, config, change.to, harmful.has(change) ? 'harmful' : tone);
    const isUnconfirmed = change.conflictingRead !== undefined;
    bandStarts.push(...uncertainBands(change, bandStarts.at(-1), look));
    if (isUnconfirmed) bandStarts.push({ text: `not confirmed: ${look.text}`, tone: 'unknown', start: startOf(change) });
    else bandStarts.push({ ...look, start: startOf(change) });
  }

  const firstOmitted = history[MAX_CHANGES_PER_LANE];
  if (firstOmitted)
    bandStarts.push({ text: `${history.length - MAX_CHANGES_PER_LANE} more changes`, tone: 'unknown', start: startOf(firstOmitted) });

  return bandStarts.map((band, index) => ({ ...band, end: bandStarts[index + 1]?.start ?? span.end }));
}

/** The period in which a change without a captured request happened, so that either value may have applied. Empty for any other change. */
function uncertainBands(change: ConfigChange, previous: BandStart | undefined, next: BandLook): BandStart[] {
  const notBefore = change.writesToDefault.length === 0 ? notBeforeOf([change], change.at) : null;
  const start = notBefore && millisOf(change.oldStateAt ?? notBefore);
  if (start === null || previous === undefined) return [];

  const text = `${previous.briefText ?? previous.text} or ${next.briefText ?? next.text}`;
  // A harmful value that only one response had has no width of its own.
  const tone = previous.tone === 'harmful' || next.tone === 'harmful' ? 'notice' : 'unknown';
  return [{ text, tone, start: Math.max(start, previous.start) }];
}

/** When a change took effect. A change that the resource inherited took effect with the last write to the default. */
export function startMillisOf({ at, madeBy: ownRequest, writesToDefault }: ConfigChange): number | null {
  const changeOfDefault = writesToDefault.at(-1);
  const isInherited = ownRequest === null && changeOfDefault !== undefined;
  return millisOf(isInherited ? changeOfDefault.write.sentAt : at);
}

/** When the changed resource was created; null if the capture doesn't show that. */
function creationMillis({ model }: ReportContext, { resource, server, at }: ConfigChange): number | null {
  const writes = model.configs.get(resource.type, resource.name, server)?.writes;
  const creation = writes?.findLast((write) => isCreation(write) && isAccepted(write) && isBefore(write.sentAt, at));
  return creation ? millisOf(creation.sentAt) : null;
}

function isBackToOriginal(key: string, current: ConfigValue, original: ConfigValue): boolean {
  if (current.value !== null) return isSameValue(key, current.value, original.value);

  const isBackToDefault = overrideOf(current) === 'absent';
  const mayHaveBegunWithDefault = overrideOf(original) !== 'present';
  return isBackToDefault && mayHaveBegunWithDefault;
}

function overrideOf({ isSet }: ConfigValue): 'present' | 'absent' | 'unknown' {
  if (isSet === null) return 'unknown';
  return isSet ? 'present' : 'absent';
}

/** A band's text is the value if that can be shown, or else the source of the value, or else the reason why there is no value. */
function lookOf(
  context: ReportContext,
  { resource, key, isSecret }: Pick<ConfigChange, 'resource' | 'key' | 'isSecret'>,
  state: ConfigValue,
  tone: 'original' | 'changed' | 'harmful',
): BandLook {
  const source = overrideOf(state) === 'absent' ? inheritedSourceText(resource.type, key, state) : null;
  if (state.value !== null && !isSecret) {
    const quantity = configQuantity(key, state.value);
    const brief = quantity === null ? valueMessage(key, state.value) : typed('value', state.value, quantity);
    return { text: context.text(valueMessage(key, state.value, source ?? '')), briefText: context.text(brief), tone };
  }
  if (source) return { text: source, tone };

  const isUnseenOriginal = tone === 'original' && overrideOf(state) === 'unknown';
  if (isUnseenOriginal) return { text: 'not seen', tone: 'unknown' };
  return { text: isSecret ? 'secret' : 'value not seen', tone };
}

/** Where the value comes from while the resource has no override. */
function inheritedSourceText(type: number, key: string, { value, source }: ConfigValue): string {
  // Without the value, Kafka's default can't be told from the broker's.
  if (!source || (value === null && source === DEFAULT_CONFIG)) return NO_OVERRIDE;
  return sourceText({ key, source, isDefault: isDefaultConfig(type, { key, value, source }) });
}
