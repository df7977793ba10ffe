import { hostOf } from '../../../printed/address.ts';
import type { Claim, SubjectKey } from '../../../printed/overview.ts';
import type { FindingRow } from '../../../printed/rows.ts';
import { outages } from '../../findings/outages.ts';
import { elapsed, isAfter, spanOf } from '../../instants.ts';
import type { Origin } from '../../model/clients.ts';
import { isClosed } from '../../model/connections.ts';
import type { Canvas } from './canvas.ts';

/** A request that a stop cut off was sent at most so long before: the default `request.timeout.ms`. */
const IN_FLIGHT_MILLIS = 30_000;

/** A packet of the exchange that proves a finding. That is the finding's own, unless it has none, or one that only closes a connection. */
export function proofOf(canvas: Canvas, row: FindingRow, subjects: readonly SubjectKey[], captures: readonly string[]): Claim['at'] {
  const { code, packet, capture } = row;
  const requests = packet === null ? trendRequests(canvas, row, subjects) : code === 'broker-stopped' ? cutOffRequests(canvas, row) : [];
  if (requests.length > 0) return spanOf(requests.map(({ first }) => first)).last;
  return packet === null ? null : { capture: capture === undefined ? 0 : captures.indexOf(capture), number: packet };
}

/** A trend has no packet of its own. The group's last commit, or the client's last Produce or Fetch, shows where it led. */
function trendRequests(
  canvas: Canvas,
  { resourceTypeName, resourceName, client, clientId }: FindingRow,
  subjects: readonly SubjectKey[],
): Origin[] {
  const { flows, lags } = canvas.traffic;
  if (resourceTypeName !== 'GROUP')
    return flows
      .filter(({ origin }) => origin.client.id === clientId && origin.client.host === hostOf(client ?? ''))
      .map(({ origin }) => origin);
  return lags
    .filter(({ group, topic }) => group === resourceName && subjects.includes(canvas.label('topic', topic).subject))
    .flatMap(({ committer }) => committer ?? []);
}

function cutOffRequests({ cluster }: Canvas, { packet }: FindingRow): Origin[] {
  const outage = outages(cluster).find(({ kind, first }) => kind === 'stopped' && first.number === packet);
  if (outage === undefined) return [];
  const wasInFlight = ({ server, first }: Origin) =>
    outage.servers.includes(server) && isAfter(outage.first, first) && elapsed(first, outage.first) < IN_FLIGHT_MILLIS;
  return cluster.connections.unanswered.all().flatMap(({ origin, reason }) => (isClosed(reason) && wasInFlight(origin) ? origin : []));
}
