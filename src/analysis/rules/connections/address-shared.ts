import { unique } from '../../../base/collections.ts';
import { DESCRIBE_CONFIGS, METADATA } from '../../../protocol/schema/api-keys.ts';
import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import { RESTART_BROKERS } from '../../../protocol/schema/error-table.ts';
import { spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { type Message, message, typed } from '../../../wording/message.ts';
import { type Broker, brokersDescribedAt, sharedAddressesOf } from '../../entities/brokers/brokers.ts';
import { serverAt } from '../../entities/brokers/servers.ts';
import { countResponses, failuresOf } from '../../entities/failures.ts';
import { UNDECIDED } from '../../findings/course.ts';
import { blockedDuring } from '../../findings/harm.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import type { SeenIds } from '../../model/connections/bootstraps.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { errorCourse } from '../../wording/requests/error-course.ts';

const wrongBrokerErrors = errorCodesOf('NOT_LEADER_OR_FOLLOWER', 'NOT_COORDINATOR');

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
      `advertised.listeners, and ${RESTART_BROKERS}.`,
  },
  *find(model) {
    const { brokersAt, clustersAt } = model.bootstraps;
    for (const { address, brokers, request } of sharedAddressesOf(model)) yield advertisedBySeveral(model, address, brokers, request);

    // `alternates` means that an id came back after another one, as in 1, 2, 1. An address whose broker was merely replaced also shows two
    // ids, but as 1, 1, 2.
    for (const [server, nodeIds] of brokersAt) {
      if (nodeIds.alternates) yield leadsToSeveralBrokers(model, server, nodeIds);
    }
    for (const [server, clusterIds] of clustersAt) {
      if (clusterIds.alternates) yield leadsToSeveralClusters(server, clusterIds);
    }
  },
};

/** `request` is the Metadata request whose response lists all these brokers at `address`. */
function advertisedBySeveral(model: Model, address: string, brokers: readonly Broker[], request: RequestInfo): Finding {
  const { server } = request;
  const misdirected = failuresOf(model).filter((each) => wrongBrokerErrors.has(each.code) && each.request.server === server);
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
    // A request also succeeds if the broker at that address has become the leader, so the end of the errors proves no cure.
    course: [...errorCourse(model, misdirected), UNDECIDED],
    harm: misdirected.length === 0 ? null : blockedDuring(misdirected.flatMap((each) => [each.request, each.lastRequest])),
    subjects: misdirected,
  };
}

function leadsToSeveralBrokers(model: Model, server: Server, nodeIds: SeenIds): Finding {
  const brokers = brokersDescribedAt(model, server);
  return {
    ...loadBalancerFields(server, 'broker', say.brokers(brokers), nodeIds),
    action: message`use ${say.server(server)} only in bootstrap.servers, and send a request for one broker to that broker's own address`,
    about: { brokers, servers: [server] },
    evidence: { view: 'lines', apis: [DESCRIBE_CONFIGS], server },
  };
}

function leadsToSeveralClusters(server: Server, clusterIds: SeenIds): Finding {
  const names = message`clusters ${say.list(clusterIds.ids.map(({ id }) => typed('cluster', id)))}`;
  return {
    ...loadBalancerFields(server, 'cluster', names, clusterIds),
    action: message`make ${say.server(server)} lead to one cluster only. First check which cluster has the records and offsets that its clients need`,
    about: { brokers: [], servers: [server] },
    evidence: { view: 'lines', apis: [METADATA], server },
  };
}

function loadBalancerFields(server: Server, kind: 'broker' | 'cluster', names: Message, { ids }: SeenIds) {
  return {
    title: message`address ${say.server(server)} is shared by ${say.pluralize(ids.length, kind)}`,
    text: [message`${names} took turns responding at ${say.server(server)}`, message`a request for one ${kind} may reach another`],
    probableCause: message`the address is a load balancer`,
    count: ids.length,
    ...spanOf(ids.map(({ request }) => request.answeredAt)),
    server,
  };
}
