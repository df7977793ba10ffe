import { groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { type ConfigChange, mayHaveEffect } from '../../../configs/facts.ts';
import type { ConfigValue } from '../../../configs/values.ts';
import { valueMessage } from '../../../configs/wording.ts';
import { isAccepted, isCreation } from '../../../configs/writes.ts';
import type { FindingCode } from '../../../contract/findings.ts';
import { isDefaultConfig, isSameValue } from '../../../protocol/schema/config-verdicts.ts';
import { DEFAULT_CONFIG, TOPIC } from '../../../protocol/schema/enums.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import { NO_OVERRIDE, sourceText } from '../../../wording/config-source.ts';
import { literal } from '../../../wording/message.ts';
import type { Band, Lane } from '../../../wording/report.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import { topicAt } from '../../entities/topics.ts';
import type { Finding } from '../../findings/rule.ts';
import { resourcesMessage } from '../../findings/wording/config-changes.ts';
import { type Changes, isBlindDelete } from '../../inference/configs/batches.ts';
import { isHarmful } from '../../inference/configs/config-harm.ts';
import { chosenChanges } from '../../scope/chosen-changes.ts';
import type { RenderedFinding } from '../findings.ts';
import { millisOf } from './axis.ts';
import type { ReportContext } from './context.ts';

// A lane is a row of the report's timeline. A config's lane has a coloured band for each value that the config had.
//
// A history is all changes of one key on one resource, in order. In a change, `by` is the request that wrote the key (null if none was
// captured), and `inherited` has the requests that changed a default which the key follows. In a value, `isSet` says whether the resource
// overrides the default (null if that is unknown).

const CONFIG_LANES = 8;
/** With more bands in a lane, they would be narrower than a pixel. */
const LANE_BANDS = 400;
/** The findings whose time is that of a config change, and not that of its consequences. */
const CHANGE_FINDINGS: ReadonlySet<FindingCode> = new Set(['config-changed', 'configs-reset', 'retention-cut', 'safety-lowered']);

interface ConfigLanes {
  readonly lanes: Lane[];
  /** The changes that have a band in one of the lanes. */
  readonly drawn: ReadonlySet<ConfigChange>;
}

/** A lane for which the report may have no room. */
interface LaneCandidate {
  /** The changes of one key on each of several resources, all with the same values at about the same times. */
  readonly histories: NonEmpty<Changes>;
  readonly subject: Lane['subject'];
  readonly weight: number;
}

/** Lanes with more weight are preferred. */
const Weight = { topicWithProblem: 2, knownAuthor: 1, other: 0 } as const;

type BandLook = Pick<Band, 'text' | 'tone'>;

/** One lane for each changed config. Resources on which the config changed in the same way share a lane. */
export function configLanes(context: ReportContext): ConfigLanes {
  if (context.axis.edges.length === 0) return { lanes: [], drawn: new Set() };

  const similarHistories = groupByFields(notableHistories(context), (history) => laneIdentity(context, history));
  const candidates = similarHistories.map((histories) => candidateOf(context, histories));
  const drawnCandidates = context.takeAndCountOmitted(context.ranked(candidates), CONFIG_LANES, 'config lane');

  const drawnChanges = drawnCandidates.flatMap(({ histories }) => histories).flatMap((history) => history.slice(0, LANE_BANDS));
  return { lanes: drawnCandidates.map((candidate) => laneOf(context, candidate)), drawn: new Set(drawnChanges) };
}

/** The ids of the findings that only report config changes which the lanes show. */
export function findingsInLanes(
  { scope }: ReportContext,
  found: readonly RenderedFinding[],
  drawnChanges: ReadonlySet<ConfigChange>,
): string[] {
  const changes = chosenChanges(scope).filter((change) => isShownSeparately(change) && mayHaveEffect(change));
  const isInLanes = ({ first, last, about }: Finding) => {
    const isDuringFinding = ({ at }: ConfigChange) => elapsed(first, at) >= 0 && elapsed(at, last) >= 0;
    const reportedChanges = changes.filter((change) => about.configKeys?.includes(change.key) && isDuringFinding(change));
    return reportedChanges.length > 0 && reportedChanges.every((change) => drawnChanges.has(change));
  };
  return found.filter(({ row, linked }) => CHANGE_FINDINGS.has(row.code) && isInLanes(linked.finding)).flatMap(({ row }) => row.id ?? []);
}

/**
 * Whether a change is shown by itself. A topic's creation is shown as an admin operation instead, and a change of a default is shown once,
 * not for each resource that inherits it.
 */
export function isShownSeparately({ op, by, inherited }: ConfigChange): boolean {
  const onlyFollowsDefault = by === null && inherited.length > 0;
  return op !== 'CREATE' && !onlyFollowsDefault;
}

/** The histories in which at least one change matches the filter and is worth showing. */
function notableHistories({ model, scope }: ReportContext): Changes[] {
  const changes = model.configs.changes().filter((change) => change.op !== 'CREATE' && mayHaveEffect(change));
  const histories = groupByFields(changes, ({ resource, key, broker, server }) => [
    model.configs.history.servers.clusterOf(server),
    resource.type,
    resource.name,
    key,
    broker,
  ]);

  const matchingChanges = new Set(chosenChanges(scope));
  const isNotable = (change: ConfigChange) => {
    if (!isShownSeparately(change) || !matchingChanges.has(change)) return false;
    // A blind delete removes a key that may never have been set.
    return !isBlindDelete(change) || isHarmful(change, model);
  };
  return histories.filter((history) => history.some(isNotable));
}

/** Equal for histories that would be drawn alike. */
function laneIdentity({ model, axis }: ReportContext, history: Changes): unknown {
  const [{ server, resource, key, broker }] = history;
  const steps = history.map((change) => {
    const axisInterval = axis.indexOf((startMillisOf(change) ?? 0) / 1000);
    return [change.from.value, change.to.value, change.to.isSet, change.conflictingRead !== undefined, axisInterval];
  });
  return [clusterIdOf(model, server), resource.type, key, broker, steps];
}

/** When a change took effect: at its request (which may have changed an inherited default), or else when the new value was first seen. */
function startMillisOf({ at, by, inherited }: ConfigChange): number | null {
  const changeOfDefault = inherited.at(-1);
  if (by === null && changeOfDefault !== undefined) return millisOf(changeOfDefault.write.sentAt);
  return millisOf(at);
}

function candidateOf(context: ReportContext, histories: NonEmpty<Changes>): LaneCandidate {
  const [firstChange] = histories[0];
  return { histories, weight: weightOf(context, firstChange), subject: `config ${context.text(literal(firstChange.key))}` };
}

function weightOf(context: ReportContext, { resource, by, server }: ConfigChange): number {
  if (resource.type === TOPIC) {
    const { subject } = context.topicLabel(topicAt(context.model, resource.name, server));
    if (context.isFeatured(subject)) return Weight.topicWithProblem;
  }
  return by === null ? Weight.other : Weight.knownAuthor;
}

function laneOf(context: ReportContext, { histories, subject }: LaneCandidate): Lane {
  const [history] = histories;
  const [firstChange] = history;
  const { key, broker, server } = firstChange;

  // A change has a `broker` only if it applies to that broker alone.
  const location = broker === null ? context.ofCluster(clusterIdOf(context.model, server)) : `, on ${context.broker(server).name}`;
  const firstResource = context.text(resourcesMessage([firstChange]));
  const otherResources = histories.length > 1 ? ` and ${histories.length - 1} more` : '';
  return {
    name: context.text(literal(key)),
    detail: `${firstResource}${otherResources}${location}`,
    subject,
    bands: bandsOf(context, history),
  };
}

/** A band for the original value, and one for each change. Each lasts until the next one starts. */
function bandsOf(context: ReportContext, history: Changes): Band[] {
  const { span } = context.axis;
  if (span === null) return [];

  const [firstChange] = history;
  const config = { ...firstChange, isSecret: history.some(({ isSecret }) => isSecret) };
  const startOf = (change: ConfigChange) => startMillisOf(change) ?? span.start;

  const states = [{ ...lookOf(context, config, firstChange.from, 'original'), start: creationMillis(context, firstChange) ?? span.start }];
  for (const change of history.slice(0, LANE_BANDS)) {
    const look = lookOf(context, config, change.to, restores(change.to, firstChange.from) ? 'original' : 'changed');
    // A conflicting read is a later response with another value, while no response had the new one.
    if (change.conflictingRead) states.push({ text: `not confirmed: ${look.text}`, tone: 'unknown', start: startOf(change) });
    else states.push({ ...look, start: startOf(change) });
  }

  const firstOmitted = history[LANE_BANDS];
  if (firstOmitted) states.push({ text: `${history.length - LANE_BANDS} more changes`, tone: 'unknown', start: startOf(firstOmitted) });

  return states.map((state, index) => ({ ...state, end: states[index + 1]?.start ?? span.end }));
}

/** When the changed resource was created; null if the capture doesn't show that. */
function creationMillis({ model }: ReportContext, { resource, server, at }: ConfigChange): number | null {
  const writes = model.configs.get(resource.type, resource.name, server)?.writes;
  const creation = writes?.findLast((write) => isCreation(write) && isAccepted(write) && isAfter(at, write.sentAt));
  return creation ? millisOf(creation.sentAt) : null;
}

/**
 * Whether a config is back in its original state. If its new value is unknown, it counts as restored if it has no override now, and was not
 * known to have one originally.
 */
function restores(state: ConfigValue, original: ConfigValue): boolean {
  if (state.value !== null) return isSameValue(state.value, original.value);
  return state.isSet === false && !original.isSet;
}

/** A band's text is the value if that can be shown, or else the source of the value, or else the reason why there is no value. */
function lookOf(
  context: ReportContext,
  { resource, key, isSecret }: Pick<ConfigChange, 'resource' | 'key' | 'isSecret'>,
  state: ConfigValue,
  tone: 'original' | 'changed',
): BandLook {
  const source = state.isSet === false ? fallbackSource(resource.type, key, state) : null;
  if (state.value !== null && !isSecret) return { text: context.text(valueMessage(key, state.value, source ?? '')), tone };
  if (source) return { text: source, tone };
  if (state.isSet === null && tone === 'original') return { text: 'not seen', tone: 'unknown' };
  return { text: isSecret ? 'secret' : 'value not seen', tone };
}

/** Where the value comes from while the resource has no override. */
function fallbackSource(type: number, key: string, { value, source }: ConfigValue): string {
  // Without the value, Kafka's default can't be told from the broker's.
  if (!source || (value === null && source === DEFAULT_CONFIG)) return NO_OVERRIDE;
  return sourceText({ key, source, isDefault: isDefaultConfig(type, { key, value, source }) });
}
