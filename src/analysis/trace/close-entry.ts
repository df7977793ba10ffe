import { durationText } from '../../base/text/quantities.ts';
import { LATE_MILLIS } from '../../contract/exchange-timing.ts';
import type { Closing, KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import { apiNameOf } from '../../protocol/schema/enums.ts';
import { elapsed } from '../../request/instants.ts';
import { joined, shortList } from '../../wording/exchanges/words.ts';
import type { LifeCycle } from '../model/clients/life-cycle.ts';
import { preparingApis } from '../model/clients/start-up-apis.ts';
import { type CloseMoment, type CloseStage, cutsResponseShort } from '../model/connections/recent-requests.ts';
import type { ConnectionHistory, TracedRequest } from './connection-history.ts';
import { connectionsText } from './connection-steps.ts';
import { type ConnectionEvent, connectionEventEntry, mergeRules, type TraceEntry } from './step.ts';

// Builds the entry of `trace` for a closed connection. Similar closes are later merged into one line of `trace`, which is called a step.

/** The stages in which the client had yet to get a whole response. */
const IN_FLIGHT: readonly CloseStage[] = ['before-request', 'waiting', 'during-response'];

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
  const moment = history.momentOfClose(at);
  const inFlight = moment !== null && IN_FLIGHT.includes(moment.stage) ? moment : null;
  const waitedMillis = elapsed(inFlight?.sentRequest.call.first ?? null, at);
  const abandonsRequest = waitedMillis > LATE_MILLIS || (inFlight !== null && cutsResponseShort(inFlight));
  const closeKind = by === 'client' && !abandonsRequest ? plannedCloseKind(history, lifeCycle) : 'ordinary';
  const mergeRule = rulesByCloseKind[closeKind];

  const when = inFlight === null ? whenIdle(history) : whenInFlight(inFlight, waitedMillis, by);
  const text = closeText(closing, when, closeKind);

  // Closes share a line only if they have the same key. `kind` and `disruption` together identify the merge rule.
  const mergeKey = `${mergeRule.kind} ${mergeRule.disruption} ${by} ${closeVerb(closing)} ${abandonsRequest}`;
  const event: ConnectionEvent = {
    text,
    notes: [when.note],
    // `memberStream` lets the step look up a group member that went away with this connection.
    ...(history.hasMemberRequest && { memberStream: stream }),
  };
  return connectionEventEntry(mergeKey, mergeRule, { client, server, first: at, last: at }, event);
}

/** Classifies a close by the client that abandons no request. */
function plannedCloseKind(history: ConnectionHistory, lifeCycle: LifeCycle | null): CloseKind {
  if (history.isPastBootstrap) return history.hasOnlyAdminSuccesses ? 'afterAdminWork' : 'ordinary';

  // The life cycle covers all connections of the client. It has an `end` if the client has gone away.
  const endedBeforeWork = lifeCycle?.end && preparingApis.has(lifeCycle.lastRequest.apiKey);
  return endedBeforeWork ? 'exitBeforeWork' : 'afterBootstrap';
}

/** When a connection was closed, such as `after Metadata` or `30 s into Fetch`. */
interface When {
  /** For a line that merges several closes. A wait is rounded to seconds, so that the closes after one timeout have the same note. */
  readonly note: string;
  /** Replaces the note in a line with a single close, if the wait is known. */
  readonly exact?: string;
}

function whenIdle({ latest, followsGap }: ConnectionHistory): When {
  if (latest === null || followsGap) return { note: 'after unread data' };
  return { note: `after ${apiNameOf(latest.apiKey)}` };
}

function whenInFlight({ sentRequest, stage }: CloseMoment<TracedRequest>, waitedMillis: number, closedBy: Closing['by']): When {
  // Show the version, because a broker closes the connection when it gets a request version that it doesn't support.
  const api = joined(' ', apiNameOf(sentRequest.apiKey), closedBy === 'server' && `v${sentRequest.apiVersion}`);

  if (stage === 'before-request') return { note: `before ${api}` };
  if (stage === 'during-response') return { note: `during the response to ${api}` };
  if (Number.isNaN(waitedMillis)) return { note: `during ${api}` };

  const exact = `${durationText(waitedMillis)} into ${api}`;
  if (waitedMillis <= LATE_MILLIS) return { note: `during ${api}`, exact };

  const roundedMillis = Math.round(waitedMillis / 1000) * 1000;
  return { note: `${durationText(roundedMillis)} into ${api}`, exact };
}

/** The text of a line, as a function of how many closes were merged into the line, and of their notes. */
function closeText(closing: Closing, when: When, closeKind: CloseKind): ConnectionEvent['text'] {
  const { by, beganWithReset } = closing;
  const verb = closeVerb(closing);
  return (count, { notes, hasForeignResets }) => {
    // Where a firewall or proxy is known to send resets, this one may not be from the endpoint itself.
    const who = beganWithReset && hasForeignResets ? `the ${by}'s side` : by;
    if (count !== 1) return `${who} ${verb} ${connectionsText(count)} ${shortList(notes)}`;

    const connection = closeKind === 'exitBeforeWork' ? 'its last connection' : 'a connection';
    return `${who} ${verb} ${connection} ${when.exact ?? shortList(notes)}`;
  };
}

function closeVerb({ beganWithReset }: Closing): string {
  return beganWithReset ? 'reset' : 'closed';
}
