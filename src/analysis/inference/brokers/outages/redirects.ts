import { countWhile, groupBy, lastWhere } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { elapsed, isAfter } from '../../../../request/instants.ts';
import type { Server } from '../../../../request/server.ts';
import { SILENCE_MILLIS } from '../../../model/brokers/servers.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { BROKER_SHUTDOWN_MILLIS } from './stop-timings.ts';

// A redirect is a NOT_LEADER_OR_FOLLOWER response. A broker sends them while it hands over its partitions in a controlled shutdown.

/** The model keeps only a sample of a server's redirects: at most one in this time. */
const REDIRECT_SAMPLING_MILLIS = SILENCE_MILLIS;

/** Even continuous redirects are sampled one interval apart, so it takes two intervals to show that they paused. */
const RUN_ENDING_GAP_MILLIS = 2 * REDIRECT_SAMPLING_MILLIS;

const redirectsByServer = memoized((model) => groupBy(model.servers.redirects.values(), ({ server }) => server));

/** Whether the server redirected a client shortly before it stopped, and did not lead a partition after that. */
export function endedWithRedirects(model: Model, server: Server, stopAt: PacketPosition, lastProduce: PacketPosition | null): boolean {
  const lastRedirect = lastWhere(redirectsByServer(model).get(server) ?? [], ({ at }) => !isAfter(at, stopAt));
  if (lastRedirect === undefined) return false;

  // A Produce response within the sampling interval may be an unrecorded redirect. Only a later response proves that the server led again.
  const ledAgain = elapsed(lastRedirect.at, lastProduce) >= REDIRECT_SAMPLING_MILLIS;
  const stoppedSoonAfter = elapsed(lastRedirect.at, stopAt) < BROKER_SHUTDOWN_MILLIS;
  return stoppedSoonAfter && !ledAgain;
}

/** The server's last unbroken run of redirects before it stopped. With many partitions and clients, a handover takes many seconds. */
export function lastRedirects(model: Model, server: Server, stopAt: PacketPosition): PacketPosition[] {
  const redirects = redirectsByServer(model).get(server) ?? [];
  const countBeforeShutdown = countWhile(redirects, ({ at }) => elapsed(at, stopAt) >= BROKER_SHUTDOWN_MILLIS);
  const countUntilStop = countWhile(redirects, ({ at }) => !isAfter(at, stopAt));
  const redirectsShortlyBeforeStop = redirects.slice(countBeforeShutdown, countUntilStop);

  let run: PacketPosition[] = [];
  for (const { at } of redirectsShortlyBeforeStop) {
    const previous = run.at(-1);
    const continuesRun = previous !== undefined && elapsed(previous, at) < RUN_ENDING_GAP_MILLIS;
    if (continuesRun) run.push(at);
    else run = [at];
  }
  return run;
}
