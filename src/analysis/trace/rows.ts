import { unique } from '../../base/collections.ts';
import { hostOf } from '../../base/text/endpoint.ts';
import { durationText } from '../../base/text/quantities.ts';
import type { StepRow, TableStep } from '../../contract/step-row.ts';
import { isoEndTime, isoTime, millisBetween } from '../../contract/time.ts';
import { apiKeysOf } from '../../protocol/schema/api-keys.ts';
import { apiNameOf, codeName } from '../../protocol/schema/enums.ts';
import { errorNames } from '../../protocol/schema/error-codes.ts';
import { compareTimes, elapsed, type PacketNames } from '../../request/instants.ts';
import { literal, withMessages } from '../../wording/message.ts';
import { brokerAt, hasSeveralClusters } from '../entities/brokers/brokers.ts';
import { serverAt } from '../entities/brokers/servers.ts';
import { onlyCapturedBrokerFor } from '../inference/capture/captured-broker.ts';
import { departuresWithoutLeaving } from '../inference/connections/departures.ts';
import { stalls } from '../inference/network/paths.ts';
import type { Member } from '../model/groups/members.ts';
import type { Model } from '../model/model.ts';
import { type ClientSteps, networkStepsByClient } from './network-clients.ts';
import { SteadySteps } from './steady-steps.ts';
import { mergeRules, type TraceStep } from './step.ts';
import { isLongPending, isOfApi, StepClassifier } from './step-kinds.ts';
import { stepText } from './step-text.ts';
import type { Tracer } from './tracer.ts';

// Turns the steps that the tracer has collected into output rows. A step is one line of `trace`: a client's similar exchanges or connection
// events, of which `step.entry` is the first.

const offsetFetchApis = apiKeysOf('OffsetFetch');

/** The steps of all clients in order of time. */
export function stepRows(tracer: Tracer, model: Model, packets: PacketNames, isForTables: boolean): TableStep[] {
  const rows = timedStepRows(tracer, model, packets);
  if (!isForTables) return rows.map(({ row }) => row);

  const steadySteps = new SteadySteps(tracer, model);
  return rows.map(({ row, step, isOfBroker }) => Object.assign(row, { isSteady: steadySteps.includes(step, row.kind), isOfBroker }));
}

/** What the whole trace shows, beyond a single step. */
interface TraceContext {
  readonly model: Model;
  readonly packets: PacketNames;
  /** The client hosts whose connections were reset by a firewall or proxy. */
  readonly hostsWithForeignResets: ReadonlySet<string>;
  /** The members that went away without leaving their group, by the TCP stream that they closed. */
  readonly departedMembers: ReadonlyMap<number, Member>;
  /** The steps in which a repeated OffsetFetch still found no committed offset. */
  readonly stepsLackingOffsetAgain: ReadonlySet<TraceStep>;
}

/** Like {@link stepRows}, with the step that each row was made from. */
export function timedStepRows(
  tracer: Tracer,
  model: Model,
  packets: PacketNames,
): { row: StepRow; step: TraceStep; isOfBroker: boolean }[] {
  const foreignResets = stalls(model).filter(({ kind }) => kind === 'foreign-reset');
  const context: TraceContext = {
    model,
    packets,
    hostsWithForeignResets: new Set(foreignResets.map(({ client }) => hostOf(client))),
    departedMembers: new Map(departuresWithoutLeaving(model).map(({ connection, member }) => [connection.stream, member])),
    stepsLackingOffsetAgain: new Set(tracer.clients.flatMap(({ merger }) => findStepsLackingOffsetAgain(merger.steps))),
  };

  const clients = [...tracer.clients, ...networkStepsByClient(tracer, model, packets)];
  const steps = clients.flatMap(({ client, merger }) => merger.steps.map((step) => ({ client, step })));
  steps.sort((one, other) => compareSteps(one.step, other.step));

  const classifier = new StepClassifier(model);
  return steps.map(({ client, step }) => {
    const kind = classifier.classifyNext(step);
    return { row: rowOf(context, client, step, kind), step, isOfBroker: typeof client.nodeId === 'number' };
  });
}

/** Orders steps by time. A reconnect comes before the step of its connection, which has the same time. */
function compareSteps(one: TraceStep, other: TraceStep): number {
  return compareTimes(one.first, other.first) || reconnectFirst(one) - reconnectFirst(other);
}

function reconnectFirst({ entry }: TraceStep): number {
  return entry.mergeRule === mergeRules.reconnect ? 0 : 1;
}

/** The steps of one client in which an OffsetFetch found no committed offset, as the same request had in an earlier step. */
function findStepsLackingOffsetAgain(steps: readonly TraceStep[]): TraceStep[] {
  const earlierRequests = new Set<string>();
  const repeatingSteps: TraceStep[] = [];
  for (const step of steps) {
    if (!isOfApi(step, offsetFetchApis)) continue;

    const requestsLackingOffset: string[] = [];
    for (const [request, { response }] of step.descriptions) if (response.lacksOffset) requestsLackingOffset.push(request);

    if (requestsLackingOffset.some((request) => earlierRequests.has(request))) repeatingSteps.push(step);
    for (const request of requestsLackingOffset) earlierRequests.add(request);
  }
  return repeatingSteps;
}

function rowOf(context: TraceContext, { host, id: clientId }: ClientSteps['client'], step: TraceStep, kind: StepRow['kind']): StepRow {
  const { entry, first, last, count, servers } = step;
  const { client, server, apiKey, errorCode } = entry;
  const text = textOf(context, host, step);

  const row: StepRow = {
    type: 'step',
    kind,
    firstTime: isoTime(first),
    lastTime: isoEndTime(first, last),
    ...context.packets.ref(first),
    count,
    clientId,
    client,
    ...(host !== hostOf(client) && { clientHost: host }),
    server,
    brokers: unique([...servers], (address) => brokerLabel(context.model, address)),
    apiName: apiKey === null ? null : apiNameOf(apiKey),
    errorName: errorCode === 0 ? null : codeName(errorNames, errorCode),
    maxLatencyMs: step.maxLatencyMillis,
    ...(entry.connectionEvent?.isStall && { isStall: true }),
    text,
    durationMs: millisBetween(first, last),
  };
  // `text` is already redacted: the describer has inserted the pseudonyms.
  return withMessages(row, { text: literal(text) });
}

/** The node id, or the address if the node id is unknown or could belong to several clusters. */
function brokerLabel(model: Model, address: string): string {
  if (hasSeveralClusters(model)) return address;
  return String(brokerAt(model, serverAt(model, address)).nodeId ?? address);
}

function textOf(
  { model, hostsWithForeignResets, departedMembers, stepsLackingOffsetAgain }: TraceContext,
  host: string,
  step: TraceStep,
): string {
  // If the capture has only one broker's traffic, a client that seems to pause may have been busy with other brokers. The text then says
  // "after a pause of 20 s at broker 1". Other steps don't need the broker.
  const onlyBroker = step.pauseMillis === null ? null : onlyCapturedBrokerFor(model, { host });
  const text = stepText(step, {
    hasForeignResets: hostsWithForeignResets.has(hostOf(step.entry.client)),
    departed: step.memberStreams?.map((stream) => departedMembers.get(stream)).find((member) => member !== undefined),
    lacksOffsetAgain: stepsLackingOffsetAgain.has(step),
    onlyBroker: onlyBroker?.nodeId ?? null,
  });

  if (!isLongPending(model, step) || step.entry.description?.isBad) return text;
  return `${text}; sent ${durationText(elapsed(step.first, model.capture.end))} before the end`;
}
