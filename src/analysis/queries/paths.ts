import { groupBy, unique } from '../../base/collections.ts';
import type { PathDirectionMembers, PathRow } from '../../contract/path-row.ts';
import { tcpConnections } from '../entities/connections.ts';
import { lacksPureAcks } from '../inference/coverage.ts';
import { faultKinds, pathFaults } from '../inference/network/path-faults.ts';
import { bothWays, type Path, type PathDirection, pathKey, paths } from '../inference/network/paths.ts';
import type { Scope } from '../scope/scope.ts';
import { chosenHeaderOnly, headerMembers } from './header-facts.ts';
import { bytesOverTime } from './over-time.ts';

/** One row for each network path, the worst first: by kind of fault, then by share of lost segments, then by bytes. */
export function* pathRows(scope: Scope): Generator<PathRow> {
  const { model, span } = scope;
  const faults = groupBy(
    pathFaults(model).flatMap((fault) => fault.paths.map((path) => ({ path, kind: fault.kind }))),
    ({ path }) => path,
  );
  const ranked = chosenPaths(scope).map((path) => {
    const kinds = faultKinds.filter((kind) => faults.get(path)?.some((fault) => fault.kind === kind));
    const loss = bothWays(path, 'lost') / bothWays(path, 'segments') || 0;
    return { path, kinds, loss, rank: kinds[0] ? faultKinds.indexOf(kinds[0]) : faultKinds.length };
  });
  ranked.sort(
    (one, other) => one.rank - other.rank || other.loss - one.loss || bothWays(other.path, 'bytes') - bothWays(one.path, 'bytes'),
  );
  const hasAcks = (back: PathDirection) => back.isSeen && !lacksPureAcks(model);
  const members = ({ bytes, segments, lost, zeroWindows, counters, isSeen }: PathDirection, back: PathDirection): PathDirectionMembers => ({
    bytes,
    segments: isSeen ? segments : null,
    lost: isSeen && hasAcks(back) ? lost : null,
    zeroWindows: hasAcks(back) ? zeroWindows : null,
    bytesOverTime: bytesOverTime(counters, span),
  });
  const headerOnly = groupBy(chosenHeaderOnly(scope, tcpConnections(model)), (each) => paths(model).get(pathKey(each)));
  for (const { path, kinds } of ranked) {
    const { host, server, clients, connections, resets, rttMillis, toServer, toClient } = path;
    const mtus = [toServer, toClient].flatMap(({ mtu }) => mtu ?? []);
    const unread = headerOnly.get(path);
    yield {
      type: 'path',
      client: host,
      server: server.address,
      clientIds: clients.length === 0 ? null : unique(clients, ({ id }) => id).filter((id) => id !== null),
      connections,
      resets,
      rttMs: rttMillis === null ? null : Number(rttMillis.toFixed(3)),
      ...(mtus.length > 0 && { pathMtu: Math.min(...mtus) }),
      toServer: members(toServer, toClient),
      toClient: members(toClient, toServer),
      faults: kinds,
      ...(unread && { fromHeaders: headerMembers(scope, unread) }),
    };
  }
}

export function chosenPaths(scope: Scope): Path[] {
  const all = paths(scope.model);
  if (scope.filter === null) return [...all.values()];
  const { filter, matches } = scope;
  const tookPart = ({ clients }: Path) => filter.isNetworkOnly || clients.some((client) => matches.clients.has(client));
  const chosen = new Set(
    tcpConnections(scope.model).flatMap((connection) =>
      scope.hasOccurrence({ ...connection, server: connection.server.address }) ? pathKey(connection) : [],
    ),
  );
  return [...all].flatMap(([key, path]) =>
    chosen.has(key) && (tookPart(path) || (matches.clients.size === 0 && !filter.head.clientId && !filter.head.principal)) ? path : [],
  );
}
