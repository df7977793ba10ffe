import { groupBy, type NonEmpty, unique } from '../../../../base/collections.ts';
import { elapsed, isKnownBefore } from '../../../../request/instants.ts';
import { IDLE_MILLIS } from '../../../../request/timings.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { connectionOf, mayLackCloses } from '../../../entities/connections/connections.ts';
import { blockedDuring } from '../../../findings/harm.ts';
import { repeatedCloses } from '../../../findings/repetitions.ts';
import { aboutServers, type Finding, findingFromRequests } from '../../../findings/rule.ts';
import { lacksBrokers } from '../../../inference/capture/capture-point.ts';
import type { UnansweredClose } from '../../../inference/connections/close-reasons.ts';
import { closings, RECONNECT_MILLIS } from '../../../inference/connections/closings.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { MAY_HAVE_RETRIED_ELSEWHERE, requestsPhrase } from '../../../wording/connections/closing-findings.ts';
import { theClient } from '../../../wording/connections/connection-advice.ts';

/** One finding for each server whose clients wrote to connections that it had closed, and were not seen to reconnect. */
export function closedBeforeRequest(model: Model): Finding[] {
  const lateRequests = closings(model).filter(({ why }) => why === 'already-closed');
  const byServer = groupBy(lateRequests, ({ request }) => request.server);
  return [...byServer.values()].map((group) => findingOf(model, group));
}

function findingOf(model: Model, group: NonEmpty<UnansweredClose>): Finding {
  const [{ request, lastResponseAt }] = group;
  const { server } = request;
  const requests = group.map((each) => each.request);
  const clients = unique(requests, ({ client }) => client);
  const count = unique(requests, (each) => connectionOf(model, each)).length;
  const connections = say.atLeastIf(mayLackCloses(model, requests), say.pluralize(count, 'connection'));

  const wouldShowReconnect = requests.some(({ sentAt }) => elapsed(sentAt, model.capture.end) >= RECONNECT_MILLIS);
  // A connection from before the capture that was never seen to work may be a client's spare one.
  const wasInUse = group.some((each) => each.lastResponseAt !== null);
  const mayHaveFailed = wouldShowReconnect && wasInUse;
  const idleTime = idleTimeOf(model, group);

  return findingFromRequests(requests, {
    title: message`a client wrote to ${connections} that ${say.listener(model, server, 'short')} had already closed`,
    text: [
      message`${say.clients(clients)} sent ${requestsPhrase(requests, count)} after ${say.listener(model, server)} had closed the connection, so nothing was delivered`,
      idleTime && message`the connection had been idle for ${idleTime} when it was closed`,
      wouldShowReconnect
        ? message`the capture shows no working connection of the client in the next ${say.duration(RECONNECT_MILLIS)}`
        : message`the capture ends too early to show whether the client reconnects`,
    ],
    probableCause: idleTime && message`an idle timeout had expired (connections.max.idle.ms on a broker)`,
    action: message`check in the log of ${theClient(clients)} that it sent the request again. If it did not, turn on its retries`,
    routine: !wasInUse && count === 1 && message`one old connection that ${say.listener(model, server, 'short')} closed`,
    about: aboutServers(model, [server]),
    variant: 'already-closed',
    count,
    evidence: { view: 'trace', server, clients, since: lastResponseAt },
    course: [repeatedCloses(requests, null)],
    ...(mayHaveFailed && (lacksBrokers(model) ? MAY_HAVE_RETRIED_ELSEWHERE : { harm: blockedDuring(requests) })),
  });
}

/** Null unless all the connections had long been idle at a close that the capture has. */
function idleTimeOf(model: Model, group: readonly UnansweredClose[]): Message | null {
  const idleMillis = group.map(({ request, lastResponseAt }) => {
    const closedAt = connectionOf(model, request)?.ended ?? null;
    return isKnownBefore(closedAt, request.sentAt) ? elapsed(lastResponseAt, closedAt) : 0;
  });
  return idleMillis.every((millis) => millis >= IDLE_MILLIS) ? say.atLeast(idleMillis, say.duration) : null;
}
