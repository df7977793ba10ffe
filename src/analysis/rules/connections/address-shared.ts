import { unique } from '../../../base/collections.ts';
import { DESCRIBE_CONFIGS, METADATA } from '../../../protocol/schema/api-keys.ts';
import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import { spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { message, typed } from '../../../wording/message.ts';
import { type Broker, brokersDescribedAt, sharedAddressesOf } from '../../entities/brokers.ts';
import { countResponses, failuresOf } from '../../entities/failures.ts';
import { serverAt } from '../../entities/servers.ts';
import { blockedDuring } from '../../findings/harm.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import type { SeenIds } from '../../model/bootstraps.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../wording/say.ts';

const wrongBroker = errorCodesOf('NOT_LEADER_OR_FOLLOWER', 'NOT_COORDINATOR');

export const addressShared: Rule = {
  code: 'address-shared',
  docs: {
    title: 'Shared broker address',
    what: 'Several brokers or clusters are behind one address, so a request for one of them may reach another.',
    causes: [
      'A load balancer or a Kubernetes service forwards the address to several brokers.',
      'Several brokers have the same advertised.listeners.',
    ],
    routineWhen: 'The address is a load balancer that is used only in bootstrap.servers.',
    action:
      'Make each broker reachable at a host name or port of its own, which its certificate covers. Then put that address into its ' +
      'advertised.listeners, and restart the brokers one at a time.',
  },
  *find(model) {
    const { brokersAt, clustersAt } = model.bootstraps;
    for (const { address, brokers, request } of sharedAddressesOf(model)) yield advertisedBySeveral(model, address, brokers, request);
    // An address whose broker was replaced also shows two ids, but they don't alternate.
    for (const [server, observations] of brokersAt)
      if (observations.alternates) yield leadsToSeveral(model, server, 'broker', observations);
    for (const [server, observations] of clustersAt)
      if (observations.alternates) yield leadsToSeveral(model, server, 'cluster', observations);
  },
};

function advertisedBySeveral(model: Model, address: string, brokers: readonly Broker[], request: RequestInfo): Finding {
  const { server } = request;
  const misdirected = failuresOf(model).filter((each) => wrongBroker.has(each.code) && each.request.server === server);
  const count = countResponses(misdirected);
  const errors = unique(misdirected, ({ code }) => code);
  return {
    title: message`${say.brokers(brokers)} advertise the same address`,
    text: [
      message`${say.brokers(brokers)} ${brokers.length === 2 ? 'both' : 'all'} advertise ${say.endpoint(address)}, but each broker needs an address of its own`,
      count > 0 && message`${say.pluralize(count, 'request')} reached the wrong broker (${say.list(errors.map(say.error))})`,
    ],
    about: { brokers, servers: [server, serverAt(model, address)], errors },
    count: brokers.length,
    ...spanOf([request, ...misdirected]),
    server,
    evidence: { view: 'lines', apis: [METADATA], server },
    harm: misdirected.length === 0 ? null : blockedDuring(misdirected.flatMap((each) => [each.request, each.lastRequest])),
    subjects: misdirected,
  };
}

function leadsToSeveral(model: Model, server: Server, kind: 'broker' | 'cluster', { ids }: SeenIds): Finding {
  const brokers = kind === 'broker' ? brokersDescribedAt(model, server) : [];
  const names = kind === 'broker' ? say.brokers(brokers) : message`clusters ${say.list(ids.map(({ id }) => typed('cluster', id)))}`;
  return {
    title: message`address ${say.server(server)} is shared by ${say.pluralize(ids.length, kind)}`,
    text: [message`${names} took turns responding at ${say.server(server)}`, message`a request for one ${kind} may reach another`],
    probableCause: message`the address is a load balancer`,
    action:
      kind === 'broker'
        ? message`use ${say.server(server)} only in bootstrap.servers, and send a request for one broker to that broker's own address`
        : message`make ${say.server(server)} lead to one cluster only. First check which cluster has the records and offsets that its clients need`,
    about: { brokers, servers: [server] },
    count: ids.length,
    ...spanOf(ids.map(({ request }) => request.answeredAt)),
    server,
    evidence: { view: 'lines', apis: [kind === 'broker' ? DESCRIBE_CONFIGS : METADATA], server },
  };
}
