import { getOrCreate, unique } from '../../base/collections.ts';
import { durationText } from '../../base/text/quantities.ts';
import { hostOf } from '../../contract/address.ts';
import { LATE_MILLIS } from '../../contract/exchange-timing.ts';
import type { StepRow } from '../../contract/step-row.ts';
import { isoEndTime, isoTime, millisBetween } from '../../contract/time.ts';
import { phraseText } from '../../phrases/description.ts';
import { apiKeysOf, apiNames } from '../../protocol/schema/api-keys.ts';
import { codeName } from '../../protocol/schema/enums.ts';
import { errorNames } from '../../protocol/schema/error-codes.ts';
import { compareTimes, elapsed, isAfter, type PacketNames } from '../../request/instants.ts';
import type { Client } from '../../request/request-info.ts';
import { literal, withMessages } from '../../wording/message.ts';
import { brokerAt, hasSeveralClusters } from '../entities/brokers.ts';
import { withServerAndHost } from '../entities/connections.ts';
import { serverAt } from '../entities/servers.ts';
import { onlyCapturedBrokerFor } from '../inference/capture-point.ts';
import { departuresWithoutLeaving } from '../inference/connections/departures.ts';
import { lacksPackets } from '../inference/coverage.ts';
import { stalls } from '../inference/network/paths.ts';
import type { Member } from '../model/members.ts';
import type { Model } from '../model/model.ts';
import { networkEntries } from './network-steps.ts';
import { mergeRules, type TraceStep } from './step.ts';
import { StepMerger } from './step-merger.ts';
import { stepText } from './step-text.ts';
import type { TracedClient, Tracer } from './tracer.ts';

// Turns the steps that the tracer has collected into output rows. A step is one line of `trace`: a client's similar exchanges or connection
// events, of which `step.entry` is the first. Its kind says how notable it is: `setup` least, then `routine`, and `error` most.

/** From this many setup requests on, at a rate of at least one a second, the step counts as `routine` instead of `setup`. */
const STORM_REQUESTS = 100;

const offsetFetchApis = apiKeysOf('OffsetFetch');
const topologyApis = apiKeysOf('Metadata', 'DescribeTopicPartitions');

/** The steps of a client, or of a host's connections without a client id. */
interface ClientSteps {
  readonly client: Pick<Client, 'id' | 'host'>;
  readonly merger: StepMerger;
}

/** The steps of all clients in order of time. */
export function stepRows(tracer: Tracer, model: Model, packets: PacketNames): StepRow[] {
  return timedStepRows(tracer, model, packets).map(({ row }) => row);
}

/** What the whole trace shows, beyond a single step. */
interface TraceContext {
  readonly model: Model;
  readonly packets: PacketNames;
  /** The client hosts whose connections were reset by a firewall or proxy. */
  readonly hostsWithForeignResets: ReadonlySet<string>;
  /** The members that went away without leaving their group, by the TCP stream that they closed. */
  readonly departedMembers: ReadonlyMap<number, Member>;
  /** See {@link stepsFindingNoOffsetAgain}. */
  readonly stepsLackingOffsetAgain: ReadonlySet<TraceStep>;
  /** The text of the latest response to each request for topic metadata. It is updated as the rows are built, in order of time. */
  readonly latestTopology: Map<string, string>;
}

/** Like {@link stepRows}, with the first packet of each step. */
export function timedStepRows(tracer: Tracer, model: Model, packets: PacketNames): { row: StepRow; first: TraceStep['first'] }[] {
  const foreignResets = stalls(model).filter(({ kind }) => kind === 'foreign-reset');
  const context: TraceContext = {
    model,
    packets,
    hostsWithForeignResets: new Set(foreignResets.map(({ client }) => hostOf(client))),
    departedMembers: new Map(departuresWithoutLeaving(model).map(({ connection, member }) => [connection.stream, member])),
    stepsLackingOffsetAgain: new Set(tracer.clients.flatMap(({ merger }) => stepsFindingNoOffsetAgain(merger.steps))),
    latestTopology: new Map(),
  };

  // A reconnect comes before the step of its connection, which has the same time.
  const rank = ({ entry }: TraceStep) => (entry.mergeRule === mergeRules.reconnect ? 0 : 1);
  return [...tracer.clients, ...networkStepsByClient(tracer, model, packets)]
    .flatMap(({ client, merger }) => merger.steps.map((step) => ({ client, step })))
    .sort((one, other) => compareTimes(one.step.first, other.step.first) || rank(one.step) - rank(other.step))
    .map(({ client, step }) => ({ row: rowOf(context, client, step), first: step.first }));
}

/** The steps of one client in which an OffsetFetch found no committed offset, as the same request had in an earlier step. */
function stepsFindingNoOffsetAgain(steps: readonly TraceStep[]): TraceStep[] {
  const earlierRequests = new Set<string>();
  const repeatingSteps: TraceStep[] = [];
  for (const step of steps) {
    if (!isOfApi(step, offsetFetchApis)) continue;

    const requests = [...step.descriptions].filter(([, { response }]) => response.lacksOffset).map(([request]) => request);
    if (requests.some((request) => earlierRequests.has(request))) repeatingSteps.push(step);
    for (const request of requests) earlierRequests.add(request);
  }
  return repeatingSteps;
}

function isOfApi({ entry: { apiKey } }: TraceStep, apis: ReadonlySet<number>): boolean {
  return apiKey !== null && apis.has(apiKey);
}

function rowOf(context: TraceContext, { host, id: clientId }: ClientSteps['client'], step: TraceStep): StepRow {
  const { entry, first, last, count, servers } = step;
  const { client, server, apiKey, errorCode } = entry;
  const text = textOf(context, host, step);

  const row: StepRow = {
    type: 'step',
    kind: classifyAndTrackTopology(context, step),
    firstTime: isoTime(first),
    lastTime: isoEndTime(first, last),
    ...context.packets.ref(first),
    count,
    clientId,
    client,
    ...(host !== hostOf(client) && { clientHost: host }),
    server,
    brokers: unique([...servers], (address) => brokerLabel(context.model, address)),
    apiName: apiKey === null ? null : codeName(apiNames, apiKey),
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

/** Whether a request was still waiting at the end of the capture, clearly longer than it allows the broker to hold it. */
function isLongPending({ capture }: Model, { entry, first }: TraceStep): boolean {
  return entry.isPending && elapsed(first, capture.end) > (entry.transfer?.waitMillis ?? 0) + LATE_MILLIS;
}

/**
 * The kind of a complete step. Notable setup is promoted to `routine`, and routine that says nothing new is demoted to `setup`. To tell
 * whether topic metadata is new, this updates `latestTopology`, so it must be called once for each step, in order of time.
 */
function classifyAndTrackTopology({ model, latestTopology }: TraceContext, step: TraceStep): StepRow['kind'] {
  const { entry, first, last, count } = step;
  // A missing response is no error if the capture lacks packets.
  if (entry.isOverdue && !lacksPackets(model)) return 'error';

  const { kind } = entry.mergeRule;
  const durationSeconds = elapsed(first, last) / 1000;
  const isStorm = count >= STORM_REQUESTS && count >= durationSeconds;
  if (isStorm || step.wasAbandoned || isLongPending(model, step)) return kind === 'setup' ? 'routine' : kind;

  if (kind === 'routine' && onlyClosesFetchSession(step)) return 'setup';
  if (!isOfApi(step, topologyApis)) return kind;

  const hasChanged = updateTopology(latestTopology, step);
  return kind === 'routine' && !hasChanged ? 'setup' : kind;
}

/** The last Fetch of a consumer has no partitions, and only closes its session. */
function onlyClosesFetchSession({ count, entry: { transfer } }: TraceStep): boolean {
  return count === 1 && transfer?.kind === 'fetch' && transfer.partitions.all.length === 0;
}

/** Stores the responses of a step, and returns whether any differs from the previous response to the same request. */
function updateTopology(latestTopology: Map<string, string>, { descriptions }: TraceStep): boolean {
  let hasChanged = false;
  for (const { request, response } of descriptions.values()) {
    if (latestTopology.get(request.text) !== phraseText(response)) hasChanged = true;
    latestTopology.set(request.text, phraseText(response));
  }
  return hasChanged;
}

/**
 * The steps for TCP and TLS events, by client, or by host if the client is unknown. Such events can't match an option like `--topic`. Under
 * such a filter, an event is kept if its client has other steps. An event of an unknown client is kept if it is a fault, and a client on
 * the same host has steps.
 */
function networkStepsByClient(tracer: Tracer, model: Model, packets: PacketNames): Iterable<ClientSteps> {
  const { clientByStream, stoppedAt, scope } = tracer;
  const hostsWithSteps = new Set(tracer.clients.flatMap(({ client, merger }) => (merger.steps.length > 0 ? client.host : [])));
  const clients = new Map<TracedClient | string, ClientSteps>();
  const alerts = tracer.alerts.map((each) => withServerAndHost(model, each));
  // On a `forwarded` stream, a proxy passes on requests that were already read on another stream.
  const hasReadableRequest = (stream: number) => clientByStream[stream] !== undefined || model.network.forwarded.has(stream);

  for (const entry of networkEntries(model, packets, alerts, hasReadableRequest)) {
    const { stream, client, server, first, last, mergeRule } = entry;
    if (stoppedAt !== null && isAfter(first, stoppedAt)) break;

    // The owner is null if the filter excludes the connection's client, and undefined if no request identifies the client.
    const owner = clientByStream[stream];
    // The type of a connection requires `fromStart`, but the filter doesn't test it.
    const connection = { stream, client, server, fromStart: false };
    if (owner === null || scope.filter?.admitsConnection(connection) === false || !scope.overlapsWindow(first, last)) continue;

    const host = hostOf(client);
    const clientId = owner?.client.id ?? null;
    const isFaultOfShownHost = mergeRule.kind === 'error' && hostsWithSteps.has(host);
    const concernsShownClient = owner ? owner.merger.steps.length > 0 : isFaultOfShownHost;
    if (!concernsShownClient && !tracer.selectsWholeConnection(connection, clientId)) continue;

    const { merger } = getOrCreate(clients, owner ?? host, () => ({ client: { id: clientId, host }, merger: new StepMerger() }));
    merger.add(entry);
  }
  return clients.values();
}
