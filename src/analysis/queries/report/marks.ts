import type { ConfigChange } from '../../../configs/levels/change.ts';
import { MAX_REPORT_ROWS } from '../../../limits.ts';
import { compareTimes } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { LinkedText, Mark, ReportFinding } from '../../../wording/report.ts';
import { packetKey } from '../../../wording/report.ts';
import { brokerWithId } from '../../entities/brokers/brokers.ts';
import * as say from '../../names/say.ts';
import { type AdminEvent, configEvents, operationEvents, partitionIncreaseEvents } from './admin-events.ts';
import { millisOf } from './axis.ts';
import type { ReportContext } from './context.ts';
import type { SubjectLabel } from './labels.ts';

/** Config changes and other admin operations, in order of time. `drawnChanges` are those that the config lanes show. */
export function marksOf(context: ReportContext, findings: readonly ReportFinding[], drawnChanges: ReadonlySet<ConfigChange>): Mark[] {
  const events = [...configEvents(context, drawnChanges), ...operationEvents(context, findings), ...partitionIncreaseEvents(context)];
  return context
    .takeAndCountOmitted(mostImportantFirst(events, findings), MAX_REPORT_ROWS, 'change')
    .sort((one, other) => compareTimes(one.at, other.at))
    .map((event) => markOf(context, event));
}

/** Sorts harmful events before harmless ones, and then by the first finding that cites the event's packet, with uncited events last. */
function mostImportantFirst(events: readonly AdminEvent[], findings: readonly ReportFinding[]): AdminEvent[] {
  const citedPackets = findings.map(({ at }) => at && packetKey(at));
  const rankByPacket = new Map(citedPackets.map((packet) => [packet, citedPackets.indexOf(packet)]));
  const rankOf = ({ at }: AdminEvent) => rankByPacket.get(packetKey(at)) ?? citedPackets.length;

  const rankedEvents = events.toSorted((one, other) => rankOf(one) - rankOf(other));
  return [...rankedEvents.filter((event) => event.isHarmful), ...rankedEvents.filter((event) => !event.isHarmful)];
}

function markOf(context: ReportContext, event: AdminEvent): Mark {
  const text = event.text();
  return {
    at: event.at,
    isHarmful: event.isHarmful,
    isInLane: event.isInLane ?? false,
    time: millisOf(event.at),
    ...(event.notBefore && { notBefore: millisOf(event.notBefore) }),
    by: event.request && senderName(context, event.request),
    label: context.text(event.label?.() ?? text),
    text: context.linked(text),
  };
}

function senderName(context: ReportContext, request: RequestInfo): LinkedText {
  const { id, host, nodeId } = request.client;
  if (nodeId !== null) return linkTo(context.brokerLabelAt(request.server, nodeId));

  // Between brokers and controllers, the client id is the node id. Any client may use such an id, so the host must also be that node's.
  if (id !== null && /^\d+$/.test(id)) {
    const broker = brokerWithId(context.model, Number(id), request.server);
    if (broker.servers.some((server) => server.host === host)) return linkTo(context.brokerLabel(broker));
  }
  return context.linked(say.actor(request));
}

function linkTo({ name, subject }: SubjectLabel): LinkedText {
  return [[name, subject]];
}
