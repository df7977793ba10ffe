import { isIP } from '../../../platform/node.ts';
import { hostOf, isLoopback } from '../../../printed/address.ts';
import { grouped, indexed, type NonEmpty, sumOf } from '../../../printed/grouped.ts';
import { message, plain } from '../../../printed/message.ts';
import { flowsOf } from '../../entities/traffic.ts';
import { type Finding, type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { elapsed, spanOf } from '../../instants.ts';
import type { Bootstrap } from '../../model/bootstraps.ts';
import { type Cluster, derived } from '../../model/cluster.ts';
import { dnsName, type FailedLookup } from '../../model/lookups.ts';
import { REQUEST_TIMEOUT_MILLIS } from '../../timings.ts';

/** A client that can't reach a broker asks again within seconds; others wait for minutes (`metadata.max.age.ms`). */
const MIN_REQUESTS = 5;
const RETRY_MILLIS = 5000;

export const advertisedUnreachable: Rule = {
  code: 'advertised-unreachable',
  docs: {
    what: "Brokers advertise an address that their clients cannot use, such as localhost or a container's name.",
    routineWhen: 'The client only wanted metadata, or its other connections are not in the capture.',
    action:
      'If brokers or other clients rely on the advertised address, add a listener for these clients. ' +
      'Otherwise set advertised.listeners to an address that they can resolve and reach.',
  },
  *find(cluster) {
    const { unfinished, lookups } = cluster.bootstraps;
    // A local caching resolver responds to a loopback address.
    const lookupOf = ({ origin, addresses: [first = ''] }: Bootstrap) =>
      [origin.client.host, '127.0.0.1'].map((host) => lookups.failures.get(`${host} ${dnsName(hostOf(first))}`)).find(Boolean);
    const byLookup = indexed(unfinished.values(), lookupOf);
    for (const group of grouped([...lookups.failures.values()], ({ origin }) => origin.server)) {
      const waiting = group.flatMap((lookup) => byLookup.get(lookup) ?? []);
      yield unresolved(cluster, group, waiting);
    }
    const stranded = byLookup.get(undefined)?.filter((each) => isStranded(cluster, each)) ?? [];
    for (const group of grouped(stranded, ({ origin, addresses }) => [origin.server, addresses])) {
      const [{ origin, addresses }] = group;
      const why = addresses.every(isLoopback)
        ? "which is each client's own host"
        : "a name that clients can't resolve or reach, most likely";
      const clients = say.listed(group.map(({ origin: { client } }) => message`${say.clientId(client.id)} (${say.host(client.host)})`));
      yield {
        message: message`${say.server(origin.server)} advertises brokers at ${say.listed(addresses.map(say.endpoint))} (advertised.listeners), ${why}: ${clients} never connected to any of them`,
        count: group.length,
        ...spanOf(group.map((each) => each.origin.last)),
        ...sentBy(origin),
        see: ['-f', 'line', '--api', 'Metadata', ...see.byClient(origin.client.id)],
        harm: { kind: 'blocked', clients: group.length, millis: elapsed(origin.last, cluster.capture.end) },
      };
    }
  },
};

const workingHosts = derived((cluster) => new Set(flowsOf(cluster).map(({ origin }) => origin.client.host)));

function unresolved(cluster: Cluster, group: NonEmpty<FailedLookup>, waiting: readonly Bootstrap[]): Finding {
  const { origin } = waiting[0] ?? group[0];
  const { first, last } = spanOf(group);
  const count = sumOf(group, (each) => each.count);
  const names = say.listed(group.map(({ name }) => say.host(name)));
  const hosts = say.listed(group.map(({ host }) => say.host(host)));
  const responses = message`DNS responded ${say.listed(group.map(({ error }) => plain(error)))} ${say.times(count)} (packet ${first.number})`;
  // An idempotent producer gets its id from the bootstrap server, so its bootstrap counts as finished.
  const idle = group
    .filter(({ host }) => !workingHosts(cluster).has(host))
    .flatMap(({ host }) => cluster.network.useOf(host, origin.server)?.clients ?? []);
  const stuck = [...new Set([...waiting.map((each) => each.origin.client), ...idle])];
  // On Kubernetes a broker's name is gone while its pod restarts.
  const isHarmful = stuck.length > 0 || elapsed(first, last) >= REQUEST_TIMEOUT_MILLIS;
  return {
    message: say.joined(
      '; ',
      message`${say.server(origin.server)} advertises ${names} (advertised.listeners), which ${hosts} can't resolve: ${responses}`,
      stuck.length > 0 && message`the capture has no Produce or Fetch of ${say.listed(stuck.map(({ id }) => say.clientId(id)))}`,
    ),
    count,
    ...spanOf([origin.last, first, last]),
    ...(waiting.length > 0 ? sentBy(origin) : { server: origin.server }),
    see: ['-f', 'line', '--api', 'Metadata', ...see.byClient(origin.client.id)],
    harm: isHarmful ? { kind: 'blocked', clients: stuck.length, millis: elapsed(first, cluster.capture.end) } : null,
  };
}

function isStranded({ bootstraps }: Cluster, { origin, addresses, requests, last }: Bootstrap): boolean {
  const { client, server } = origin;
  if (addresses.length === 0) return false;
  // `localhost` works through a forwarded port, but then some remote client gets past its bootstrap.
  if (addresses.every(isLoopback)) return !isLoopback(client.host) && client.host !== server.host && !bootstraps.reached.has(server);
  return (
    requests >= MIN_REQUESTS &&
    elapsed(origin.last, last) < requests * RETRY_MILLIS &&
    addresses.every((address) => isIP(hostOf(address)) === 0)
  );
}
