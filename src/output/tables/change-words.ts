// The words for a `history` row that both views of `timeline` use: the list of writes, and the history of each key.

import { configValueText, describedValueText } from '../../base/text/config-values.ts';
import { nonBreaking } from '../../base/text/no-break.ts';
import { isStaticChange, ownSource } from '../../configs/semantics/values.ts';
import { conflictMessage, editMessage, effectMessage, MAY_STILL_APPLY, readBackMessage } from '../../configs/wording/changes.ts';
import type { CauseMembers, HistoryRow, HistoryValue, PacketRef } from '../../contract/rows.ts';
import { listenerConfig } from '../../protocol/schema/broker-configs.ts';
import { isSameOrNull, isSameValue } from '../../protocol/schema/config-verdicts.ts';
import { periodText } from '../../wording/change-time.ts';
import { NO_OVERRIDE, sourceText } from '../../wording/config-source.ts';
import { literal, messageText } from '../../wording/message.ts';
import { resourceText } from '../../wording/resources.ts';
import type { Cells } from './cells.ts';
import { changeOf, isOfFirstCreation } from './config-history.ts';
import { actorText, type RowSender } from './row-words.ts';

export const IN_LOG = 'seen in the metadata log';

/** A null value is withheld, or not in the capture. Without an override, a config may still have a static value. */
export function valueText({ key, isSensitive }: HistoryRow, { value, source, isDefault, isSet }: HistoryValue, note = ''): string {
  const isKnown = value !== null || (isSensitive && source !== null && !isDefault);
  if (isKnown) return configValueText(key, describedValueText(value, isSensitive), note);
  return configValueText(key, isSet === false ? NO_OVERRIDE : '?', note);
}

export function originText(row: HistoryRow, { source, isDefault, value, isSet }: HistoryValue): string {
  // Without the general key's name, the listener's own key would seem to be set.
  const generalKey = isSet === false && source === ownSource(changeOf(row).resource) && listenerConfig(row.key);
  if (generalKey) return `${generalKey}, ${sourceText({ key: row.key, source, isDefault })}`;
  if (source !== null) return sourceText({ key: row.key, source, isDefault });
  return value === null && isSet === null ? 'not in the capture' : '';
}

/** Whether the value has a new source, other than the one that is implied by a request that set it. */
export function hasNewSource({ key, by, inherited, from, to, effect, conflictingRead }: HistoryRow): boolean {
  if (effect !== 'changed' || conflictingRead || to.sourceName === null || from.source === to.source) return false;
  return isSameOrNull(key, from.value, to.value) || [...by, ...inherited].every(isRemoval);
}

export function hasSameValue({ key, from, to }: HistoryRow): boolean {
  return isSameValue(key, from.value, to.value);
}

/** What a reader must know before relying on the new value. */
export function caveatTexts(row: HistoryRow, cells: Cells): string[] {
  const { by, evidence, broker, conflictingRead } = row;
  const change = changeOf(row);
  const texts: string[] = [];

  if (by.length > 0 && !evidence.includes('accepted')) texts.push('likely, but no response confirms the request');
  for (const words of [effectMessage(change), readBackMessage(change)]) if (words !== null) texts.push(messageText(words));

  if (conflictingRead) {
    const conflict = messageText(conflictMessage(change, conflictingRead));
    texts.push(`not confirmed: the response at ${cells.times.clock(conflictingRead.time)} ${conflict}; ${MAY_STILL_APPLY}`);
  }
  if (broker !== null) texts.push(`on broker ${broker} only`);
  return texts;
}

/** What is known of a change whose request is not in the capture. */
export function unrequestedText(row: HistoryRow, cells: Cells): string {
  const between = periodText(cells.times.clock(row.notBefore), cells.times.clock(row.notAfter));
  if (isStaticChange(row)) return `changed ${between}; on Apache Kafka, such a value changes with the broker's file and a restart`;

  if (row.possiblyBy) {
    const request = requestText(row.possiblyBy, `sent the new value to ${row.possiblyBy.server}`, cells);
    return `changed ${between}; ${request}, but the capture doesn't show whether that server is in the same cluster`;
  }

  const when = row.evidence.includes('metadata-log') ? IN_LOG : between;
  if (row.isOfNewTopic) return `the topic was created${isOfFirstCreation(row) ? '' : ' again'}, ${when}`;
  return `changed by a request that is not in the capture or was not decoded, ${when}`;
}

/** `client ops deleted the topic (packet 812)` */
export function requestText(cause: RowSender & PacketRef, did: string, cells: Cells): string {
  return `${actorText(cause)} ${did} ${nonBreaking(`(packet ${cells.packetText(cause)})`)}`;
}

/** What a request did to the row's own config: `set it`, `deleted the override`. */
export function actionText({ apiName, op, value }: CauseMembers, row: HistoryRow): string {
  if (apiName === 'CreateTopics') return isOfFirstCreation(row) ? 'created the topic' : 'created the topic again';

  const override = row.effect === 'unknown' ? 'the override, if there was one' : 'the override';
  return messageText(editMessage({ key: row.key, op, value }, literal(isRemoval({ op, value }) ? override : 'it')));
}

/** What a request did to a config that others inherit: `set message.max.bytes on all brokers`. */
export function inheritedActionText(cause: HistoryRow['inherited'][number]): string {
  return `${messageText(editMessage(cause, literal(cause.key)))} on ${resourceText(cause.resourceTypeName, cause.resourceName)}`;
}

function isRemoval({ op, value }: Pick<CauseMembers, 'op' | 'value'>): boolean {
  return op === 'DELETE' || (op === 'REPLACE_ALL' && value === null);
}
