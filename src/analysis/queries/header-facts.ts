import { groupBy } from '../../base/collections.ts';
import type { HeaderMembers, ReplyTime } from '../../contract/path-row.ts';
import { isoTime } from '../../contract/time.ts';
import type { Replies, Silence } from '../../pipeline/tcp/connection-facts.ts';
import { connectionCount, countConnections } from '../entities/connection-counts.ts';
import type { Connection } from '../entities/connections.ts';
import { headerOnlyConnections, medianMillis, notableSilences, repliesOf } from '../inference/connections/header-only.ts';
import { instantAt, secondsOf } from '../model/series.ts';
import type { Scope } from '../scope/scope.ts';

/** Those of the connections that are known only from their TCP headers, and match the filter's addresses and times. */
export function chosenHeaderOnly(scope: Scope, connections: readonly Connection[]): Connection[] {
  const headerOnly = headerOnlyConnections(scope.model);
  const isChosen = ({ client, server, first, ended }: Connection) =>
    scope.hasOccurrence({ client, server: server.address, first, last: ended });
  return connections.filter((each) => headerOnly.has(each) && isChosen(each));
}

/** The numbers of some {@link headerOnlyConnections} to one address. */
export function headerMembers(scope: Scope, connections: readonly Connection[]): HeaderMembers {
  const replies = connections.flatMap((each) => repliesOf(each) ?? []);
  const byBackToBack = groupBy(replies, ({ isBackToBack }) => isBackToBack);
  const isChosen = ({ first, millis }: Silence) => scope.overlaps(first, instantAt(secondsOf(first) + millis / 1000));
  const silencesOf = (all: readonly Replies[] = []) => {
    const waits = all.flatMap(({ silences }) => silences).filter((each) => notableSilences(scope.model).has(each) && isChosen(each));
    return groupBy(waits, ({ id }) => id);
  };
  // A long poll would have waited for a part of a silence anyway, so the waits of other connections take precedence.
  const silences = new Map([...silencesOf(byBackToBack.get(true)), ...silencesOf(byBackToBack.get(false))]);
  const [longest] = [...silences.values()].flat().sort((one, other) => other.millis - one.millis);
  const isNew = ({ attempts, clientFirstBytes }: Connection) => attempts > 0 || clientFirstBytes.length > 0;
  return {
    oldConnections: connectionCount(connections.filter((each) => !isNew(each))),
    newConnections: connectionCount(connections.filter(isNew)),
    ...(countConnections(connections).isLowerBound && { isLowerBound: true }),
    replyTime: replyTime(byBackToBack.get(false)),
    backToBack: replyTime(byBackToBack.get(true)),
    silences: silences.size,
    longestSilenceMs: longest ? Math.round(longest.millis) : null,
    longestSilenceTime: longest ? isoTime(longest.first) : null,
  };
}

function replyTime(all: readonly Replies[] | undefined): ReplyTime | null {
  return all ? { connections: all.length, medianMs: Number(medianMillis(all).toFixed(3)) } : null;
}
