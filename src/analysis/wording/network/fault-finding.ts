import { maxOf, sumOf, unique } from '../../../base/collections.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import type { Evidence } from '../../findings/evidence.ts';
import { aboutServers, type Finding, type PartialFinding } from '../../findings/rule.ts';
import { faultsOf, type PathFault } from '../../inference/network/path-faults.ts';
import type { Model } from '../../model/model.ts';
import { instantAt, secondsOf } from '../../model/statistics/series.ts';
import { type Parties, partiesOf } from './fault-parties.ts';
import { courseOfFault } from './fault-signs.ts';

// The fields that all findings about network faults share. A fault consists of stalls (long waits of single connections) or of
// episodes (series of short delays), on one or more paths between a client host and a server.

type DefaultFields = ReturnType<typeof faultFields>;

/** One finding for each fault of these kinds. `findingOf` gets the default fields, and the fields that it returns replace them. */
export function perFault(
  model: Model,
  kinds: readonly PathFault['kind'][],
  findingOf: (fault: PathFault, parties: Parties, fields: DefaultFields) => PartialFinding,
): Finding[] {
  return faultsOf(model, ...kinds).map((fault) => {
    const parties = partiesOf(model, fault);
    const fields = faultFields(model, fault, parties);
    return { ...fields, ...findingOf(fault, parties, fields) };
  });
}

function faultFields(model: Model, fault: PathFault, { clients, connectedClients, hosts, servers }: Parties) {
  const { stalls, episodes, first, kind } = fault;
  const [{ host, server }] = fault.paths;

  // A finding can explain other findings about its `subjects`, up to the time `until`.
  const until = instantAt(secondsOf(first) + maxPossibleDurationMillis(fault) / 1000);
  // Drops of idle connections may be far apart, and must not explain what happens to their clients and paths in between.
  const isIntermittent = kind === 'idle-drop' && stalls.length > 1;
  const subjects = isIntermittent ? [fault] : [fault, ...connectedClients, ...fault.paths];

  return {
    count: stalls.length + sumOf(episodes, ({ events }) => events),
    first,
    last: spanOf([...stalls, ...episodes]).last,
    course: courseOfFault(model, fault),
    until,
    client: stalls[0]?.client ?? host,
    server: stalls[0]?.server ?? server,
    ...(clients[0] && { clientId: clients[0].id }),
    about: { clients, hosts, ...aboutServers(model, servers) },
    evidence: evidenceOf(fault, servers),
    subjects,
  } satisfies Partial<Finding>;
}

/** A stall that began 2 s into the fault, and may have lasted 8 s, extends the fault to 10 s. */
function maxPossibleDurationMillis(fault: PathFault): number {
  const lacksTimestamps = Number.isNaN(fault.millis);
  if (lacksTimestamps) return 0;

  const latestStallEndMillis = maxOf(fault.stalls, (stall) => elapsed(fault.first, stall.first) + stall.maxPossibleMillis);
  return Math.max(fault.millis, latestStallEndMillis);
}

/** The trace shows each stall and the first events of each episode, with their packets. */
function evidenceOf({ stalls, episodes }: PathFault, servers: readonly Server[]): Evidence {
  const hosts = unique([...stalls, ...episodes.flatMap(({ examples }) => examples)], ({ host }) => host);
  return { view: 'trace', host: hosts.length === 1 ? hosts[0] : undefined, server: servers.length === 1 ? servers[0] : undefined };
}
