import { groupBy } from '../../../../base/collections.ts';
import type { HeaderMembers, ReplyTime } from '../../../../contract/path-row.ts';
import { isoTime } from '../../../../contract/time.ts';
import type { Replies, WaitInSilence } from '../../../../pipeline/tcp/connection-facts.ts';
import { connectionCount, countConnections } from '../../../entities/connections/connection-counts.ts';
import type { CapturedConnection } from '../../../entities/connections/connections.ts';
import { headerOnlyConnections, notableSilences } from '../../../inference/connections/header-only.ts';
import { medianMillis, repliesOf } from '../../../inference/connections/reply-times.ts';
import { instantAt, secondsOf } from '../../../model/statistics/series.ts';
import type { Scope } from '../../../scope/scope.ts';

/** Those of the connections that are known only from their TCP headers, and match the filter's addresses and times. */
export function chosenHeaderOnly(scope: Scope, connections: readonly CapturedConnection[]): CapturedConnection[] {
  const headerOnly = headerOnlyConnections(scope.model);
  const isChosen = ({ client, server, first, ended }: CapturedConnection) =>
    scope.selectsNetworkEvent({ client, server: server.address, first, last: ended });
  return connections.filter((each) => headerOnly.has(each) && isChosen(each));
}

/** What the TCP headers show of some connections to one server whose payload can't be read. */
export function headerFields(scope: Scope, connections: readonly CapturedConnection[]): HeaderMembers {
  // On a back-to-back connection, the client sends its next request at once after each reply, as a consumer does with its long polls.
  const replies = connections.flatMap((each) => repliesOf(each) ?? []);
  const backToBackReplies = replies.filter(({ isBackToBack }) => isBackToBack);
  const otherReplies = replies.filter(({ isBackToBack }) => !isBackToBack);

  // A silence is a period in which the server sent no data to any client. It is measured by how long connections waited in it. Long polls
  // are only the fallback, because they would have waited for a part of that time anyway.
  const longPollWaits = waitsBySilence(scope, backToBackReplies);
  const otherWaits = waitsBySilence(scope, otherReplies);
  const silenceIds = new Set([...longPollWaits.keys(), ...otherWaits.keys()]);
  const waits = [...silenceIds].flatMap((id) => otherWaits.get(id) ?? longPollWaits.get(id) ?? []);
  const [longestWait] = waits.sort((one, other) => other.millis - one.millis);

  return {
    oldConnections: connectionCount(connections.filter((each) => !beganInCapture(each))),
    newConnections: connectionCount(connections.filter(beganInCapture)),
    ...(countConnections(connections).isLowerBound && { isLowerBound: true }),
    replyTime: replyTime(otherReplies),
    backToBack: replyTime(backToBackReplies),
    silences: silenceIds.size,
    longestSilenceMs: longestWait ? Math.round(longestWait.millis) : null,
    longestSilenceTime: longestWait ? isoTime(longestWait.first) : null,
  };
}

/** The waits of single connections, by the id of the server's silence in which they occurred. */
function waitsBySilence(scope: Scope, replies: readonly Replies[]): Map<number, WaitInSilence[]> {
  const endOf = ({ first, millis }: WaitInSilence) => instantAt(secondsOf(first) + millis / 1000);
  const waits = replies
    .flatMap(({ silences }) => silences)
    .filter((wait) => notableSilences(scope.model).has(wait) && scope.overlapsWindow(wait.first, endOf(wait)));
  return groupBy(waits, ({ id }) => id);
}

/** `clientFirstBytes` is empty if the capture lacks the beginning of the connection. */
function beganInCapture({ synCount, clientFirstBytes }: CapturedConnection): boolean {
  return synCount > 0 || clientFirstBytes.length > 0;
}

function replyTime(replies: readonly Replies[]): ReplyTime | null {
  if (replies.length === 0) return null;
  return { connections: replies.length, medianMs: Number(medianMillis(replies).toFixed(3)) };
}
