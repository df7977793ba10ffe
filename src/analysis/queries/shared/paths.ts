import { groupBy, unique } from '../../../base/collections.ts';
import type { PathDirectionMembers, PathRow } from '../../../contract/path-row.ts';
import type { CapturedConnection } from '../../entities/connections/connections.ts';
import { tcpConnections } from '../../entities/connections/connections.ts';
import { lacksPureAcks } from '../../inference/capture/tcp-coverage.ts';
import { faultKinds, pathFaults } from '../../inference/network/path-faults.ts';
import { bothWays, countersOf, type NetworkPath, type PathDirection, pathKey, paths } from '../../inference/network/paths.ts';
import type { Scope } from '../../scope/scope.ts';
import { chosenHeaderOnly, headerFields } from './connections/header-facts.ts';
import { bytesOverTime } from './traffic/over-time.ts';

/** One row for each network path, which is all traffic between one client host and one server. */
export function* pathRows(scope: Scope): Generator<PathRow> {
  const { model } = scope;
  // The connections that are known only from their TCP headers.
  const headerOnly = chosenHeaderOnly(scope, tcpConnections(model));
  const headerOnlyByPath = groupBy(headerOnly, (connection) => paths(model).get(pathKey(connection)));

  for (const { path, kinds } of worstPathsFirst(scope)) {
    const { host, server, clients, connections, resets, rttMillis, toServer, toClient } = path;
    const mtus = [toServer, toClient].flatMap(({ mtu }) => mtu ?? []);
    const headerOnlyConnections = headerOnlyByPath.get(path);
    yield {
      type: 'path',
      client: host,
      server: server.address,
      clientIds: clients.length === 0 ? null : unique(clients, ({ id }) => id).filter((id) => id !== null),
      connections,
      resets,
      rttMs: rttMillis === null ? null : Number(rttMillis.toFixed(3)),
      ...(mtus.length > 0 && { pathMtu: Math.min(...mtus) }),
      toServer: directionFields(scope, toServer, toClient),
      toClient: directionFields(scope, toClient, toServer),
      faults: kinds,
      ...(headerOnlyConnections && { fromHeaders: headerFields(scope, headerOnlyConnections) }),
    };
  }
}

/** The matching paths with their kinds of faults, sorted by the worst fault, then by the share of lost segments, then by bytes. */
function worstPathsFirst(scope: Scope) {
  const faults = pathFaults(scope.model).flatMap((fault) => fault.paths.map((path) => ({ path, kind: fault.kind })));
  const faultsByPath = groupBy(faults, ({ path }) => path);

  const rankedPaths = chosenPaths(scope).map((path) => {
    const kindsOnPath = faultsByPath.get(path)?.map(({ kind }) => kind) ?? [];
    // `faultKinds` has the most severe kind first. A path without faults ranks last.
    const kinds = faultKinds.filter((kind) => kindsOnPath.includes(kind));
    const [worstKind] = kinds;
    const faultRank = worstKind === undefined ? faultKinds.length : faultKinds.indexOf(worstKind);
    return { path, kinds, faultRank, lossShare: lossShareOf(path), bytes: bothWays(path, 'bytes') };
  });
  return rankedPaths.sort((one, other) => one.faultRank - other.faultRank || other.lossShare - one.lossShare || other.bytes - one.bytes);
}

function lossShareOf(path: NetworkPath): number {
  const lostSegments = bothWays(path, 'lost');
  return lostSegments === 0 ? 0 : lostSegments / bothWays(path, 'segments');
}

function directionFields({ model, span }: Scope, direction: PathDirection, opposite: PathDirection): PathDirectionMembers {
  const { bytes, segments, lost, zeroWindows, isSeen } = direction;
  // Losses and zero windows are detected from the ACKs, which travel in the opposite direction.
  const hasAcks = opposite.isSeen && !lacksPureAcks(model);
  return {
    bytes,
    segments: isSeen ? segments : null,
    lost: isSeen && hasAcks ? lost : null,
    zeroWindows: hasAcks ? zeroWindows : null,
    bytesOverTime: bytesOverTime(countersOf(direction), span),
  };
}

/** The paths that match the filter. */
export function chosenPaths(scope: Scope): NetworkPath[] {
  const { model, filter, matches } = scope;
  if (filter === null) return [...paths(model).values()];

  const matchesAddressAndTime = (connection: CapturedConnection) =>
    scope.selectsNetworkEvent({ ...connection, server: connection.server.address });
  const matchingKeys = new Set(tcpConnections(model).filter(matchesAddressAndTime).map(pathKey));
  const candidates = [...paths(model)].filter(([key]) => matchingKeys.has(key)).map(([, path]) => path);
  if (filter.isNetworkOnly) return candidates;

  const hasMatchingClient = ({ clients }: NetworkPath) => clients.some((client) => matches.clients.has(client));
  if (matches.clients.size > 0) return candidates.filter(hasMatchingClient);

  // No request matched. A filter by client then selects nothing, but other filters, such as one by topic, keep the paths.
  const filtersByClient = Boolean(filter.head.clientId || filter.head.principal);
  return filtersByClient ? [] : candidates;
}
