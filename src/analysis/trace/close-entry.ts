import { durationText } from '../../base/text/quantities.ts';
import { LATE_MILLIS } from '../../contract/exchange-timing.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Closing, KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import { apiNameOf } from '../../protocol/schema/enums.ts';
import { elapsed, isAfter, isBefore } from '../../request/instants.ts';
import { joined, shortList } from '../../wording/exchanges/words.ts';
import type { LifeCycle } from '../model/clients/life-cycle.ts';
import { preparingApis } from '../model/clients/start-up-apis.ts';
import type { ConnectionHistory, TracedRequest } from './connection-history.ts';
import { connectionsText } from './connection-steps.ts';
import { type ConnectionEvent, connectionEventEntry, mergeRules, type TraceEntry } from './step.ts';

// Builds the entry of `trace` for a closed connection. Similar closes are later merged into one line of `trace`, which is called a step.

/** A request whose response was not complete when its connection was closed. */
interface InFlight {
  readonly request: TracedRequest;
  /** From the request to the close; negative if the request was sent after the close, and NaN if the packets have no timestamps. */
  readonly waitedMillis: number;
  readonly hasPartialResponse: boolean;
}

const rulesByCloseKind = {
  ordinary: mergeRules.close,
  /** The client closed the connection after successful admin requests. */
  afterAdminWork: mergeRules.adminClose,
  /** The client closed a bootstrap connection, which is a normal part of its setup. */
  afterBootstrap: mergeRules.setup,
  /** The client went away while still preparing its work. Like a connect, this is shown as a connection event that ends no step. */
  exitBeforeWork: mergeRules.connect,
};
type CloseKind = keyof typeof rulesByCloseKind;

/** `server closed a connection 30 s into Fetch v12` */
export function closeEntry(
  { stream, client, server }: KafkaConnection,
  closing: Closing,
  history: ConnectionHistory,
  lifeCycle: LifeCycle | null,
): TraceEntry {
  const { by, at } = closing;
  const inFlight = inFlightAt(history, at);
  const abandonsRequest = inFlight !== null && (inFlight.waitedMillis > LATE_MILLIS || inFlight.hasPartialResponse);
  const closeKind = by === 'client' && !abandonsRequest ? plannedCloseKind(history, lifeCycle) : 'ordinary';
  const mergeRule = rulesByCloseKind[closeKind];

  const moment = inFlight === null ? idleMoment(history) : inFlightMoment(inFlight, by);
  const text = closeText(closing, moment, closeKind);

  // Closes share a line only if they have the same key. `kind` and `disruption` together identify the merge rule.
  const mergeKey = `${mergeRule.kind} ${mergeRule.disruption} ${by} ${closeVerb(closing)} ${abandonsRequest}`;
  const event: ConnectionEvent = {
    text,
    notes: [moment.note],
    // `memberStream` lets the step look up a group member that went away with this connection.
    ...(history.hasMemberRequest && { memberStream: stream }),
  };
  return connectionEventEntry(mergeKey, mergeRule, { client, server, first: at, last: at }, event);
}

function inFlightAt({ oldestUnanswered, lastFinished }: ConnectionHistory, closedAt: PacketPosition): InFlight | null {
  if (oldestUnanswered !== null) {
    const hasPartialResponse = oldestUnanswered.responseStart !== null && isBefore(oldestUnanswered.responseStart, closedAt);
    return { request: oldestUnanswered, waitedMillis: elapsed(oldestUnanswered.sentAt, closedAt), hasPartialResponse };
  }
  // A response can still arrive after one side has closed. Its exchange is then complete, but was in flight at the close.
  if (lastFinished?.responseEnd && isAfter(lastFinished.responseEnd, closedAt)) {
    return { request: lastFinished, waitedMillis: elapsed(lastFinished.sentAt, closedAt), hasPartialResponse: false };
  }
  return null;
}

/** Classifies a close by the client that abandons no request. */
function plannedCloseKind(history: ConnectionHistory, lifeCycle: LifeCycle | null): CloseKind {
  if (history.isPastBootstrap) return history.hasOnlyAdminSuccesses ? 'afterAdminWork' : 'ordinary';

  // The life cycle covers all connections of the client. It has an `end` if the client has gone away.
  const endedBeforeWork = lifeCycle?.end && preparingApis.has(lifeCycle.lastRequest.apiKey);
  return endedBeforeWork ? 'exitBeforeWork' : 'afterBootstrap';
}

/** When a connection was closed, such as `after Metadata` or `30 s into Fetch`. */
interface CloseMoment {
  /** For a line that merges several closes. A wait is rounded to seconds, so that the closes after one timeout have the same note. */
  readonly note: string;
  /** Replaces the note in a line with a single close, if the wait is known. */
  readonly exact?: string;
}

function idleMoment({ lastFinished, followsGap }: ConnectionHistory): CloseMoment {
  if (lastFinished === null || followsGap) return { note: 'after unread data' };
  return { note: `after ${apiNameOf(lastFinished.apiKey)}` };
}

function inFlightMoment({ request, waitedMillis, hasPartialResponse }: InFlight, closedBy: Closing['by']): CloseMoment {
  // Show the version, because a broker closes the connection when it gets a request version that it doesn't support.
  const api = joined(' ', apiNameOf(request.apiKey), closedBy === 'server' && `v${request.apiVersion}`);

  const wasClosedBeforeRequest = waitedMillis < 0;
  if (wasClosedBeforeRequest) return { note: hasPartialResponse ? `before the response to ${api}` : `before ${api}` };
  if (hasPartialResponse) return { note: `during the response to ${api}` };
  if (Number.isNaN(waitedMillis)) return { note: `during ${api}` };

  const exact = `${durationText(waitedMillis)} into ${api}`;
  if (waitedMillis <= LATE_MILLIS) return { note: `during ${api}`, exact };

  const roundedMillis = Math.round(waitedMillis / 1000) * 1000;
  return { note: `${durationText(roundedMillis)} into ${api}`, exact };
}

/** The text of a line, as a function of how many closes were merged into the line, and of their notes. */
function closeText(closing: Closing, moment: CloseMoment, closeKind: CloseKind): ConnectionEvent['text'] {
  const { by, beganWithReset } = closing;
  const verb = closeVerb(closing);
  return (count, { notes, hasForeignResets }) => {
    // Where a firewall or proxy is known to send resets, this one may not be from the endpoint itself.
    const who = beganWithReset && hasForeignResets ? `the ${by}'s side` : by;
    if (count !== 1) return `${who} ${verb} ${connectionsText(count)} ${shortList(notes)}`;

    const connection = closeKind === 'exitBeforeWork' ? 'its last connection' : 'a connection';
    return `${who} ${verb} ${connection} ${moment.exact ?? shortList(notes)}`;
  };
}

function closeVerb({ beganWithReset }: Closing): string {
  return beganWithReset ? 'reset' : 'closed';
}
