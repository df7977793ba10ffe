import { groupByFields } from '../../../base/collections.ts';
import { type ConfigChange, mayHaveEffect } from '../../../configs/facts.ts';
import type { ConfigValue } from '../../../configs/values.ts';
import { actionMessage, valueMessage, valuesMessage } from '../../../configs/wording.ts';
import { isAccepted, isCreation } from '../../../configs/writes.ts';
import type { FindingCode } from '../../../contract/findings.ts';
import { MAX_REPORT_ROWS } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { isDefaultConfig, isSameValue } from '../../../protocol/schema/config-verdicts.ts';
import { DEFAULT_CONFIG, TOPIC } from '../../../protocol/schema/enums.ts';
import { compareTimes, elapsed, isAfter } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { NO_OVERRIDE, sourceText } from '../../../wording/config-source.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import type { Band, Lane, LinkedText, Mark, ReportFinding } from '../../../wording/report.ts';
import { brokerWithId, clusterIdOf } from '../../entities/brokers.ts';
import { topicAt } from '../../entities/topics.ts';
import type { Finding } from '../../findings/rule.ts';
import { configsMessage, conflictSuffix, keysMessage, repeatsAction, resourcesMessage } from '../../findings/wording/config-changes.ts';
import { operationMessage } from '../../findings/wording/operations.ts';
import { alikeIncreases, increaseMessage } from '../../findings/wording/partition-increases.ts';
import { type Changes, isBlindDelete } from '../../inference/configs/batches.ts';
import { isHarmful } from '../../inference/configs/config-harm.ts';
import { repeatsAmong } from '../../inference/configs/redundant-writes.ts';
import { adminOperations } from '../../inference/requests/operations.ts';
import { unrequestedIncreases } from '../../inference/requests/partition-increases.ts';
import { chosenChanges } from '../../scope/chosen-changes.ts';
import * as say from '../../wording/say.ts';
import type { Found } from '../findings.ts';
import { millisOf } from './axis.ts';
import type { ReportContext } from './context.ts';
import type { Label } from './labels.ts';

const CONFIG_LANES = 8;
/** With more bands in a lane, they would be narrower than a pixel. */
const LANE_BANDS = 400;
/** The findings whose time is that of a config change, and not that of its consequences. */
const CHANGE_FINDINGS: ReadonlySet<FindingCode> = new Set(['config-changed', 'configs-reset', 'retention-cut', 'safety-lowered']);

interface Event {
  readonly at: PacketPosition;
  readonly by: RequestInfo | null;
  readonly isHarmful: boolean;
  readonly isInLane?: boolean;
  message(): Message;
  label?(): Message;
}

/**
 * Whether a change is shown by itself. A topic's creation is shown as an admin operation instead, and a change of a default is shown once,
 * not for each resource that inherits it.
 */
function isShownSeparately({ op, by, inherited }: ConfigChange): boolean {
  return op !== 'CREATE' && (by !== null || inherited.length === 0);
}

/**
 * Config changes and other admin operations, in order of time. If there are too many, harmful ones and those cited by findings are kept.
 */
export function marksOf(context: ReportContext, findings: readonly ReportFinding[], inLanes: ReadonlySet<ConfigChange>): Mark[] {
  const { scope, model } = context;
  const operations = adminOperations(context.model).filter(({ request }) => scope.hasRequest(request));
  const own = chosenChanges(scope).filter(isShownSeparately);
  const effective = own.filter(({ effect }) => effect !== 'none');
  const harmful = new Set(effective.filter((change) => change.effect === 'not-applied' || isHarmful(change, model)));
  const identity = (change: ConfigChange) => {
    const { at, resource, key, from, to } = change;
    const isFolded = isBlindDelete(change) && !harmful.has(change);
    return [at.capture, at.number, resource.type, isFolded || [key, from.value, to.value, harmful.has(change)]];
  };
  const eventOf = (changes: Changes, describe: (changes: Changes) => Message): Event => {
    const [first] = changes;
    return {
      at: first.at,
      by: first.by,
      isHarmful: harmful.has(first),
      isInLane: changes.every((change) => inLanes.has(change)),
      message: () => describe(changes),
      label: () => message`${keysMessage(changes)}${resultOf(changes)}, ${resourcesMessage(changes)}`,
    };
  };
  const changeMessage = (alike: Changes) => message`${actionMessage(alike[0], configsMessage(alike))}${effectSuffix(alike)}`;
  const problems = new Set(findings.flatMap(({ severity, at }) => (severity === 'problem' ? [at?.number] : [])));
  const events: Event[] = [
    ...groupByFields(effective, identity).map((alike) => eventOf(alike, changeMessage)),
    ...repeatsAmong(own, model).map((repeats) => eventOf(repeats, repeatsAction)),
    ...groupByFields(operations, ({ request, kind }) => [request.sentAt.capture, request.sentAt.number, kind]).map((alike) => ({
      at: alike[0].request.sentAt,
      by: alike[0].request,
      isHarmful: problems.has(alike[0].request.sentAt.number),
      message: () => message`${operationMessage(alike[0])}${alike.length > 1 ? message`, and ${alike.length - 1} more like it` : ''}`,
    })),
    ...alikeIncreases(unrequestedIncreases(model).filter(({ to }) => scope.hasPacket(to.request.sentAt))).map((alike) => ({
      at: alike[0].to.request.answeredAt,
      by: null,
      isHarmful: false,
      message: () => increaseMessage(alike),
    })),
  ];
  const cited = findings.map(({ at }) => at?.number);
  const places = new Map(cited.map((packet) => [packet, cited.indexOf(packet)]));
  const place = ({ at }: Event) => places.get(at.number) ?? cited.length;
  return context
    .take(
      events.sort((one, other) => Number(other.isHarmful) - Number(one.isHarmful) || place(one) - place(other)),
      MAX_REPORT_ROWS,
      'change',
    )
    .sort((one, other) => compareTimes(one.at, other.at))
    .map(({ at, by, isHarmful, isInLane = false, message, label = message }) => ({
      at,
      isHarmful,
      isInLane,
      time: millisOf(at),
      by: by && senderName(context, by),
      label: context.text(label()),
      text: context.linked(message()),
    }));
}

/** Between brokers and controllers, the client id is the node id. Any client may use such an id, so the host must also be that node's. */
function senderName(context: ReportContext, by: RequestInfo): LinkedText {
  const { id, host, nodeId } = by.client;
  const linkTo = ({ name, subject }: Label) => [[name, subject] as const];
  if (nodeId !== null) return linkTo(context.broker(by.server, nodeId));
  const broker = /^\d+$/.test(id ?? '') ? brokerWithId(context.model, Number(id), by.server) : undefined;
  return broker?.servers.some((server) => server.host === host) ? linkTo(context.brokerLabel(broker)) : context.linked(say.actor(by));
}

/**
 * `from 2 to 1`, with the leading space. Changes of different keys are grouped only if they are deletions of keys that may never
 * have been set, and get no values.
 */
function resultOf(alike: Changes): Message {
  const [first] = alike;
  const values = alike.every(({ key }) => key === first.key) ? valuesMessage(first) : [];
  return message`${first.effect === 'none' ? ' unchanged' : values}${effectSuffix(alike)}`;
}

function effectSuffix(alike: Changes): Message {
  return alike[0].effect === 'not-applied' ? literal(', with no effect') : conflictSuffix(alike);
}

interface ConfigLanes {
  readonly lanes: Lane[];
  /** The changes that have a band in one of the lanes. */
  readonly drawn: ReadonlySet<ConfigChange>;
}

/** The ids of the findings that only report config changes which the lanes show. */
export function findingsInLanes({ scope }: ReportContext, found: readonly Found[], inLanes: ReadonlySet<ConfigChange>): string[] {
  const changes = chosenChanges(scope).filter((change) => isShownSeparately(change) && mayHaveEffect(change));
  const isInLanes = ({ first, last, about }: Finding) => {
    const own = changes.filter(({ key, at }) => about.configKeys?.includes(key) && elapsed(first, at) >= 0 && elapsed(at, last) >= 0);
    return own.length > 0 && own.every((change) => inLanes.has(change));
  };
  return found.filter(({ row, linked }) => CHANGE_FINDINGS.has(row.code) && isInLanes(linked.finding)).flatMap(({ row }) => row.id ?? []);
}

/** One lane for each changed config. Resources on which the config changed in the same way share a lane. */
export function configLanes(context: ReportContext): ConfigLanes {
  const { model, axis } = context;
  if (axis.edges.length === 0) return { lanes: [], drawn: new Set() };
  const hasEffect = (change: ConfigChange) => change.op !== 'CREATE' && mayHaveEffect(change);
  const histories = groupByFields(model.configs.changes().filter(hasEffect), ({ resource, key, broker, server }) => [
    model.configs.history.servers.clusterOf(server),
    resource.type,
    resource.name,
    key,
    broker,
  ]);
  const stepKey = (step: ConfigChange) => [
    step.from.value,
    step.to.value,
    step.to.isSet,
    step.conflictingRead !== undefined,
    axis.indexOf((startOf(step) ?? 0) / 1000),
  ];
  const chosen = new Set(chosenChanges(context.scope));
  const candidates = groupByFields(
    histories.filter((steps) =>
      steps.some((step) => isShownSeparately(step) && chosen.has(step) && (!isBlindDelete(step) || isHarmful(step, model))),
    ),
    (steps) => [clusterIdOf(model, steps[0].server), steps[0].resource.type, steps[0].key, steps[0].broker, steps.map(stepKey)],
  ).map((alike) => {
    const [{ key, resource, by, server }] = alike[0];
    const hasProblem = resource.type === TOPIC && context.isFeatured(context.topicLabel(topicAt(model, resource.name, server)).subject);
    const weightOfAuthor = by === null ? 0 : 1;
    return { alike, subject: `config ${context.text(literal(key))}` as const, weight: hasProblem ? 2 : weightOfAuthor };
  });

  const kept = context.take(context.ranked(candidates), CONFIG_LANES, 'config lane');
  const lanes = kept.map(({ alike, subject }) => {
    const [steps] = alike;
    const [{ key, broker, server }] = steps;
    const where = broker === null ? context.ofCluster(clusterIdOf(model, server)) : `, on ${context.broker(server).name}`;
    const detail = `${context.text(resourcesMessage([steps[0]]))}${alike.length > 1 ? ` and ${alike.length - 1} more` : ''}${where}`;
    return { name: context.text(literal(key)), detail, subject, bands: bandsOf(context, steps) };
  });
  return { lanes, drawn: new Set(kept.flatMap(({ alike }) => alike.flatMap((steps) => steps.slice(0, LANE_BANDS)))) };
}

/** When a change took effect: at its request (which may have changed an inherited default), or else when the new value was first seen. */
function startOf({ at, by, inherited }: ConfigChange): number | null {
  return millisOf(by === null ? (inherited.at(-1)?.write.sentAt ?? at) : at);
}

/** Where the value comes from while the resource has no override. */
function fallbackSource(type: number, key: string, { value, source }: ConfigValue): string {
  // Without the value, Kafka's default can't be told from the broker's.
  if (!source || (value === null && source === DEFAULT_CONFIG)) return NO_OVERRIDE;
  return sourceText({ key, source, isDefault: isDefaultConfig(type, { key, value, source }) });
}

function bandsOf(context: ReportContext, steps: Changes): Band[] {
  const edges = context.axis.millis;
  const [{ key, from: original, resource, at, server }] = steps;
  const { writes = [] } = context.model.configs.get(resource.type, resource.name, server) ?? {};
  const creation = writes.findLast((write) => isCreation(write) && isAccepted(write) && isAfter(at, write.sentAt));
  const isSecret = steps.some((step) => step.isSecret);
  const state = (config: ConfigValue, isChanged: boolean): Pick<Band, 'text' | 'tone'> => {
    const { value, isSet } = config;
    const tone = isChanged ? 'changed' : 'original';
    const fallback = isSet === false ? fallbackSource(resource.type, key, config) : '';
    if (value !== null && !isSecret) return { text: context.text(valueMessage(key, value, fallback)), tone };
    if (isSet === null && !isChanged) return { text: 'not seen', tone: 'unknown' };
    return { text: fallback || (isSecret ? 'secret' : 'value not seen'), tone };
  };
  const isRestored = (to: ConfigValue) =>
    to.value === null ? to.isSet === false && !original.isSet : isSameValue(to.value, original.value);
  const stateAfter = ({ to, conflictingRead }: ConfigChange): Pick<Band, 'text' | 'tone'> => {
    const written = state(to, !isRestored(to));
    return conflictingRead ? { text: `not confirmed: ${written.text}`, tone: 'unknown' } : written;
  };
  const states = [
    { ...state(original, false), start: millisOf(creation?.sentAt ?? null) ?? (edges[0] as number) },
    ...steps.slice(0, LANE_BANDS + 1).map((step, index) => ({
      ...(index < LANE_BANDS ? stateAfter(step) : { text: `${steps.length - index} more changes`, tone: 'unknown' as const }),
      start: startOf(step) ?? (edges[0] as number),
    })),
  ];
  return states.map((each, index) => ({ ...each, end: states[index + 1]?.start ?? (edges.at(-1) as number) }));
}
