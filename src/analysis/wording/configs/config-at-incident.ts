import type { ConfigChange } from '../../../configs/levels/change.ts';
import { MAX_LAG_MILLIS } from '../../../configs/messages/facts.ts';
import { allDescriptions } from '../../../configs/messages/writes.ts';
import type { ConfigValue } from '../../../configs/semantics/values.ts';
import { conflictMessage, valueMessage } from '../../../configs/wording/changes.ts';
import type { Instant } from '../../../contract/time.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { isDefaultConfig, isSameValue } from '../../../protocol/schema/config-verdicts.ts';
import { UNKNOWN_SOURCE } from '../../../protocol/schema/special-values.ts';
import { elapsed, isAfter, isBefore, type Span } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { sourceText } from '../../../wording/config-source.ts';
import { literal, type Message, message, messageText } from '../../../wording/message.ts';
import { unconfirmedChangeAt } from '../../inference/configs/unconfirmed-changes.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';

/** When and where the finding or error occurred for which values are looked up. */
export interface Incident {
  readonly model: Model;
  /** Undefined if no packet marks the start. The values at the end of the capture are used then. */
  readonly start: PacketPosition | undefined;
  readonly end: Instant | null;
  readonly server: Server | undefined;
}

/** The words that follow "KEY was". Null if the value is secret or unknown. */
export function valueAtStart(resource: Resource, key: string, incident: Incident): Message | null {
  const { model, start, server } = incident;
  if (model.configs.history.secrecy.isSecret(resource.type, key)) return null;

  const unconfirmed = start ? unconfirmedChangeAt(model, resource, key, start, server) : null;
  if (unconfirmed && unconfirmed.to.value !== null) return disputedValueMessage(unconfirmed, unconfirmed.to.value, unconfirmed.from);

  const state = model.configs.valueAt(resource, key, lookupTime(resource, key, incident), server);
  if (state === null) return null;

  // If a change set this value but the responses after it have another, mention both: the broker may lag, or the change was undone.
  const change = state.contradictedChange;
  if (change?.conflictingRead) return disputedValueMessage(change, state.value, change.conflictingRead.state);
  return valueWithSourceMessage(resource, key, state, observationRemark(resource, key, state.value, incident));
}

function disputedValueMessage(change: ConfigChange, newValue: string, reported: ConfigValue): Message {
  return message`changed to ${valueMessage(change.key, newValue)}, but a later DescribeConfigs response ${conflictMessage(change, reported)}`;
}

/**
 * `1048588 (1 MiB, Kafka's default)`. `remark` is added in the parentheses. It is not redacted, so it must not have names from the capture.
 */
export function valueWithSourceMessage(
  { type }: Resource,
  key: string,
  { value, source }: Pick<ConfigValue, 'value' | 'source'>,
  remark: Message | null = null,
): Message {
  const knownSource = source === UNKNOWN_SOURCE ? null : source;
  const origin = sourceText({ key, source: knownSource, isDefault: isDefaultConfig(type, { key, value, source }) });
  return valueMessage(key, value ?? '', messageText(say.joined(', ', literal(origin), remark)));
}

/**
 * The time for which to look up a value: normally the start of the incident. But a change whose request was not captured happened at an
 * unknown time between two responses. If the incident began between them, the later one is used, so that the new value is shown.
 */
function lookupTime(resource: Resource, key: string, { model, start, server }: Incident): PacketPosition | undefined {
  if (start === undefined) return undefined;

  // A change happened between its `notBefore` and its `notAfter`. `madeBy` is its request, or null if that was not captured.
  const nextChange = model.configs.history.changesOf(resource, key, server).find(({ notAfter }) => isAfter(notAfter, start));
  const mayPrecedeIncident = nextChange !== undefined && nextChange.madeBy === null && isBefore(nextChange.notBefore, start);
  return mayPrecedeIncident ? nextChange.notAfter : start;
}

/** A remark on when the value was observed, if it may have been different when the incident began; otherwise null. */
function observationRemark({ type, name }: Resource, key: string, value: string, { model, start, end, server }: Incident): Message | null {
  const resource = model.configs.get(type, name, server);
  if (start === undefined || resource === undefined) return null;

  // The value was observed whenever a DescribeConfigs response had it, or a change set it.
  const descriptions = allDescriptions(resource).filter(({ configs }) => isSameValue(key, configs.get(key)?.value ?? null, value));
  const changesToValue = model.configs.history.changesOf(resource, key, server).filter(({ to }) => isSameValue(key, to.value, value));
  const observations: Span[] = [...descriptions, ...changesToValue.map(({ at, notAfter }) => ({ first: at, last: notAfter }))];
  const millisSinceEarlier = millisSinceLastObservation(observations, start);
  const millisUntilLater = millisUntilNextObservation(observations, start);
  const wasSeenEarlier = millisSinceEarlier !== null;
  const wasSeenLater = millisUntilLater !== null;

  if (wasSeenEarlier && !wasSeenLater) {
    const isStale = millisSinceEarlier > MAX_LAG_MILLIS;
    if (isStale) return message`last seen ${say.duration(millisSinceEarlier)} earlier`;
  }

  if (wasSeenLater && !wasSeenEarlier) {
    const wasSetInCapture = changesToValue.length > 0;
    // A change that the capture lacks may be what ended the incident.
    const wasSeenOnlyAfterIncident = millisUntilLater > elapsed(start, end);
    if (wasSetInCapture || wasSeenOnlyAfterIncident) return message`first observed ${say.duration(millisUntilLater)} later`;
  }
  return null;
}

function millisSinceLastObservation(observations: readonly Span[], at: PacketPosition): number | null {
  const earlierObservations = observations.filter(({ first }) => !isAfter(first, at));
  return shortest(earlierObservations.map(({ last }) => elapsed(last, at)));
}

function millisUntilNextObservation(observations: readonly Span[], at: PacketPosition): number | null {
  const laterObservations = observations.filter(({ first }) => isAfter(first, at));
  return shortest(laterObservations.map(({ first }) => elapsed(at, first)));
}

/** Null if there is no duration, or if one is unknown (NaN). */
function shortest(durations: readonly number[]): number | null {
  const minimum = durations.reduce((one, other) => Math.min(one, other), Number.POSITIVE_INFINITY);
  return Number.isFinite(minimum) ? minimum : null;
}
