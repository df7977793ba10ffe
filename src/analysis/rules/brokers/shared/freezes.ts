import { indexed, lastWhere, unique } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { FETCH } from '../../../../protocol/schema/api-keys.ts';
import { wouldShow, wouldShowClosing, wouldShowResponse } from '../../../findings/coverage.ts';
import { elapsed, spanOf } from '../../../instants.ts';
import { type Cluster, derived } from '../../../model/cluster.ts';
import { SILENCE_MILLIS, type Silence } from '../../../model/servers.ts';
import { isrExits } from './isr.ts';
import { type Wait, waits } from './waits.ts';

/** A listener sent no response at all while requests waited. */
export interface Freeze extends Silence {
  /** Its last response, or the first request after that if it was idle. */
  readonly first: PacketPosition;
  /** False where it may have waited for another broker: then it counts only together with another listener's freeze. */
  readonly isProven: boolean;
}

/** Without the waits whose end the capture may have missed. */
export const coveredWaits = derived((cluster) =>
  waits(cluster).filter(
    ({ outcome, origin, until }) => outcome === 'late' || (wouldShowClosing(cluster) && wouldShowResponse(cluster, origin, until)),
  ),
);

/**
 * Proof takes several waiting connections, one at least for something that needs no other broker. A healthy leader whose follower is frozen
 * holds back acks=all, and responds to everything else.
 */
export function* freezes(cluster: Cluster): Generator<Freeze> {
  const long = indexed(
    coveredWaits(cluster).filter(({ millis }) => millis >= SILENCE_MILLIS),
    ({ origin }) => origin.server,
  );
  for (const [server, silences] of indexed(cluster.servers.silences(), (each) => each.server)) {
    // By the silence in which a wait spent its last seconds.
    const silenceOf = ({ until }: Wait) => lastWhere(silences, ({ from }) => from === null || elapsed(from, until) >= SILENCE_MILLIS);
    for (const [silence, all] of indexed(long.get(server) ?? [], silenceOf)) {
      const waiting = all.filter(({ origin }) => elapsed(origin.first, silence?.to ?? cluster.capture.end) >= SILENCE_MILLIS);
      const asked = waiting[0]?.origin.first;
      if (!silence || !asked) continue;
      const first = spanOf([asked, silence.from ?? asked]).last;
      // A long poll that is still open proves nothing: the capture of this server may just have ended.
      const isSure = waiting.some(({ outcome, origin }) => outcome !== 'overdue' || origin.apiKey !== FETCH);
      const isHeard = cluster.servers.of(server).apis.size > 0;
      // The fetches that wait at a broker that froze before the capture began are not in it.
      const isAtFault =
        (isHeard && waiting.some(({ needsIsr }) => !needsIsr)) ||
        (silence.from === null && isrExits(cluster, server, first, silence.to).length > 0);
      const areSeveral = unique(waiting, ({ origin }) => origin.endpoint).length > 1;
      const isCovered = silence.from === null || silence.to === null || wouldShow(cluster, { server }, first, silence.to);
      yield { ...silence, first, isProven: isSure && isAtFault && areSeveral && isCovered };
    }
  }
}
