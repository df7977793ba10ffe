// A finding's evidence must belong to the clients that it is about. That needs care in two cases: several hosts may use one client id,
// and in a group, one member's fault first shows in the requests of healthy members.

import { groupBy, unique } from '../../base/collections.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { compareTimes, isAfter, isKnownBefore } from '../../request/instants.ts';
import type { Client, RequestInfo } from '../../request/request-info.ts';
import { memberships } from '../entities/groups/memberships.ts';
import type { Evidence } from '../findings/evidence.ts';
import type { Finding } from '../findings/rule.ts';
import { type Model, memoized } from '../model/model.ts';
import { clientIdOption } from './evidence-options.ts';
import { MAX_OPTION_VALUES } from './narrowed-selection.ts';

type NamedClient = Pick<Client, 'id' | 'host'>;

/** Narrows the trace of a group to the members that the finding is about, and adds the clients' hosts where their ids are not enough. */
export function ownEvidence(model: Model, finding: Finding, evidence: Evidence): Evidence {
  if (evidence.host !== undefined) return evidence;

  if (evidence.clients !== undefined) {
    // A command without a client id is meant to show other clients too, such as the proxy that failed for them.
    if (clientIdOption(evidence) === undefined) return evidence;

    const ids = new Set(evidence.clients.map(({ id }) => id));
    // A rule may give one instance as an example for all.
    const instances = (finding.about.clients ?? []).filter(({ id }) => ids.has(id));
    const namesakes = [...ids].flatMap((id) => clientsById(model).get(id) ?? []);
    return { ...evidence, host: distinguishingHosts([...evidence.clients, ...instances], namesakes) };
  }

  if (evidence.view !== 'trace' || !finding.about.groups?.some((group) => group === evidence.resource)) return evidence;
  const { own, others } = memberRequests(model, finding);
  if (own.length === 0 || others.length === 0) return evidence;

  const clients = unique(own, ({ client }) => client);
  const otherClients = others.map(({ client }) => client);
  // A consumer may have a new client id after each restart. The command then has no option for the id.
  const hasOneId = clientIdOption({ clients }) !== undefined;
  const alsoSelected = hasOneId ? otherClients.filter(({ id }) => id === clients[0]?.id) : otherClients;
  return { ...evidence, clients, host: distinguishingHosts(clients, alsoSelected) };
}

/**
 * `packet`, unless it belongs to a member of the group that the finding is not about. Then the next request of one that it is about, or
 * its latest request if it sent none while the finding lasted.
 */
export function ownPacket(model: Model, finding: Finding, packet: PacketPosition): PacketPosition {
  const { own, others } = memberRequests(model, finding);
  const isSame = ({ capture, number }: PacketPosition) => capture === packet.capture && number === packet.number;
  if (!others.some(({ sentAt, answeredAt }) => isSame(sentAt) || isSame(answeredAt))) return packet;

  const ownPackets = own.map(({ sentAt }) => sentAt).sort(compareTimes);
  const next = ownPackets.find((each) => isAfter(each, packet));
  if (next !== undefined && !isKnownBefore(finding.last, next)) return next;

  return ownPackets.findLast((each) => !isAfter(each, packet)) ?? next ?? packet;
}

const clientsById = memoized((model) => groupBy(model.clients.all(), ({ id }) => id));

/** The value of `--client` that selects `clients`; undefined if it would exclude none of `others`, or be too long. */
function distinguishingHosts(clients: readonly NamedClient[], others: readonly NamedClient[]): string | undefined {
  const hosts = unique(clients, ({ host }) => host);
  if (hosts.length > MAX_OPTION_VALUES) return undefined;
  return others.some(({ host }) => !hosts.includes(host)) ? hosts.join() : undefined;
}

/** The stored requests with which the members of the finding's groups joined, rebalanced and left. `own` are those of its clients. */
function memberRequests(model: Model, { about: { groups = [], clients = [] } }: Finding): Record<'own' | 'others', RequestInfo[]> {
  if (clients.length === 0) return { own: [], others: [] };

  const requests = groups.flatMap((group) => {
    const { members = [], participants = [] } = memberships(model).get(group) ?? {};
    return [
      ...members.flatMap(({ request, lastRequest, end }) => [request, end?.request ?? lastRequest]),
      ...participants.flatMap(({ member, request, join, sync }) => [member && request, join, sync]),
    ].filter((request) => request !== undefined);
  });

  const ownClients = new Set(clients);
  return { own: requests.filter(({ client }) => ownClients.has(client)), others: requests.filter(({ client }) => !ownClients.has(client)) };
}
