import test from 'ava';
import { hostOf, portOf } from '../../src/base/text/endpoint.ts';
import { METADATA } from '../../src/protocol/schema/api-keys.ts';
import { type Captures, findingsIn } from '../analysis/rules/scene.ts';
import { scenes } from '../analysis/rules/scenes.ts';
import { metadata, type Raw, type ScriptedConnection, type ScriptedExchange } from '../helpers/lab.ts';
import { sweep } from '../helpers/sweep.ts';

// How a cluster is reached, and what else is in the capture, must not change what is found in it.

const CLIENT = '10.0.0.9:40000';
const LOAD_BALANCER = '192.0.2.200';
const SECOND_CLUSTER = '198.51.100.1';

const isExchange = (scripted: ScriptedExchange | Raw): scripted is ScriptedExchange => 'api' in scripted;
const isScripted = (capture: Captures): capture is readonly ScriptedConnection[] => Array.isArray(capture);
const listOf = (value: unknown) => (value ?? []) as readonly Record<string, never>[];
const metadataOf = (connections: readonly ScriptedConnection[]) =>
  connections.flatMap(({ script }) => script.filter(isExchange)).filter(({ api, response }) => api === METADATA && response !== null);

/** Brokers advertise host names in place of their addresses. */
function withHostNames(connections: readonly ScriptedConnection[]): ScriptedConnection[] {
  const named = (scripted: ScriptedExchange | Raw) => {
    if (!isExchange(scripted) || scripted.api !== METADATA || scripted.response === null) return scripted;
    const brokers = listOf(scripted.response['brokers']).map((broker) => ({
      ...broker,
      host: String(broker['host']).replace(/^10\.[\d.]+$/, (address) => `kafka-${address.replaceAll('.', '-')}.example`),
    }));
    return { ...scripted, response: { ...scripted.response, brokers } };
  };
  return connections.map((connection) => ({ ...connection, script: connection.script.map(named) }));
}

/**
 * Clients come through one load balancer, which names them in a PROXY header. Hosts with a connection that was never served stay as they are:
 * a close after that header is a finding of its own.
 */
function withProxyHeaders(connections: readonly ScriptedConnection[]): ScriptedConnection[] {
  const isServed = ({ script }: ScriptedConnection) => script.some((scripted) => isExchange(scripted) && scripted.response !== null);
  const unserved = new Set(connections.filter((connection) => !isServed(connection)).map(({ client = CLIENT }) => hostOf(client)));
  return connections.map((connection, index) => {
    const { client = CLIENT, server = '10.0.0.1:9092', script, handshake } = connection;
    if (handshake === false || unserved.has(hostOf(client))) return connection;
    const bytes = Buffer.from(`PROXY TCP4 ${hostOf(client)} ${hostOf(server)} ${portOf(client)} ${portOf(server)}\r\n`);
    const header = { from: 'client', bytes, at: script[0]?.at ?? 0 } as const;
    return { ...connection, client: `${LOAD_BALANCER}:${20_000 + index}`, script: [header, ...script] };
  });
}

/** Another cluster with the same node ids and topic names, which one client asks for its metadata. */
function withSecondCluster(connections: readonly ScriptedConnection[]): ScriptedConnection[] {
  const [first] = metadataOf(connections);
  if (first === undefined) return [...connections];
  const nodes = listOf(first.response?.['brokers']).map(({ nodeId }, index) => [Number(nodeId), SECOND_CLUSTER, 9092 + index] as const);
  const topics = listOf(first.response?.['topics'])
    .filter(({ errorCode }) => !errorCode)
    .map((topic, index) => ({
      ...topic,
      isInternal: false,
      topicAuthorizedOperations: 0,
      topicId: Buffer.alloc(16, index + 1).toString('base64url'),
      partitions: listOf(topic['partitions']).map((each) => ({ ...each, isrNodes: each['replicaNodes'] ?? [] })),
    }));
  const idle = metadata(first.at, nodes, 'second-cluster');
  const scripted = { ...idle, response: { ...idle.response, topics }, clientId: 'bystander' };
  return [...connections, { client: '198.51.100.9:50000', server: `${SECOND_CLUSTER}:9092`, script: [scripted] }];
}

async function verdictsOf(connections: readonly ScriptedConnection[]): Promise<string[]> {
  const rows = await findingsIn(connections);
  const codeOf = (id: unknown) => rows.find((row) => row.id === id)?.code ?? '';
  return rows.map(({ severity, code, count, causedBy }) => `${severity} ${code} ${count} ${codeOf(causedBy)}`).sort();
}

const changes = { 'host names': withHostNames, 'PROXY headers': withProxyHeaders, 'an idle second cluster': withSecondCluster };

/** Scenes in which a change removes evidence that the finding needs. That finding is then missing, and nothing else differs. */
const needsEvidence: readonly (readonly [about: string, change: keyof typeof changes, missing: string])[] = [
  // Only its advertised address shows that the second server belongs to the cluster: it sends no Metadata.
  ['for long, not while a change spreads', 'host names', 'brokers-disagree'],
  ['in their files, if they are of one cluster', 'host names', 'brokers-disagree'],
  ['on one broker that had the longer retention', 'host names', 'brokers-disagree'],
  ['a change that another broker lacks', 'host names', 'change-without-effect'],
  // Only its address shows that the advertised host is the server itself.
  ['another port, unless', 'host names', 'advertised-unreachable'],
  // The leaders are known only after the last Produce, so nothing shows which broker the server is.
  ['the others get nothing', 'host names', 'partition-hot'],
  ['records with a key are not put down', 'host names', 'partition-hot'],
  // The only Metadata follows the leader change, so only its address shows which broker the old leader is.
  ['records that were written by name and by id', 'host names', 'leader-changed'],
];

for (const { code, about, trigger } of sweep(scenes)) {
  if (!isScripted(trigger)) continue;
  test.serial(`host names, a proxy and a second cluster change no finding: ${code}: ${about}`, async (t) => {
    const original = await verdictsOf(trigger);
    for (const [name, change] of Object.entries(changes)) {
      const [, , missing] = needsEvidence.find(([scene, of]) => about.startsWith(scene) && of === name) ?? [];
      const expected = original.filter((verdict) => verdict.split(' ')[1] !== missing);
      t.deepEqual(await verdictsOf(change(trigger)), expected, name);
    }
  });
}
