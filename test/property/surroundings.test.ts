import test from 'ava';
import { hostOf, portOf } from '../../src/contract/address.ts';
import { METADATA } from '../../src/protocol/schema/api-keys.ts';
import { metadata, type Raw, type Said, type Talk } from '../analysis/lab.ts';
import { type Captures, findingsIn } from '../analysis/rules/scene.ts';
import { scenes } from '../analysis/rules/scenes.ts';

// How a cluster is reached, and what else is in the capture, must not change what is found in it.

const CLIENT = '10.0.0.9:40000';
const LOAD_BALANCER = '192.0.2.200';
const SECOND_CLUSTER = '198.51.100.1';

const isExchange = (said: Said | Raw): said is Said => 'api' in said;
const isTalks = (capture: Captures): capture is readonly Talk[] => Array.isArray(capture);
const listOf = (value: unknown) => (value ?? []) as readonly Record<string, never>[];
const metadataOf = (talks: readonly Talk[]) =>
  talks.flatMap(({ says }) => says.filter(isExchange)).filter(({ api, response }) => api === METADATA && response !== null);

/** Brokers advertise host names in place of their addresses. */
function withHostNames(talks: readonly Talk[]): Talk[] {
  const named = (said: Said | Raw) => {
    if (!isExchange(said) || said.api !== METADATA || said.response === null) return said;
    const brokers = listOf(said.response['brokers']).map((broker) => ({
      ...broker,
      host: String(broker['host']).replace(/^10\.[\d.]+$/, (address) => `kafka-${address.replaceAll('.', '-')}.example`),
    }));
    return { ...said, response: { ...said.response, brokers } };
  };
  return talks.map((talk) => ({ ...talk, says: talk.says.map(named) }));
}

/**
 * Clients come through one load balancer, which names them in a PROXY header. Hosts with a connection that was never served stay as they are:
 * a close after that header is a finding of its own.
 */
function withProxyHeaders(talks: readonly Talk[]): Talk[] {
  const isServed = ({ says }: Talk) => says.some((said) => isExchange(said) && said.response !== null);
  const unserved = new Set(talks.filter((talk) => !isServed(talk)).map(({ client = CLIENT }) => hostOf(client)));
  return talks.map((talk, index) => {
    const { client = CLIENT, server = '10.0.0.1:9092', says, handshake } = talk;
    if (handshake === false || unserved.has(hostOf(client))) return talk;
    const bytes = Buffer.from(`PROXY TCP4 ${hostOf(client)} ${hostOf(server)} ${portOf(client)} ${portOf(server)}\r\n`);
    const header = { from: 'client', bytes, at: says[0]?.at ?? 0 } as const;
    return { ...talk, client: `${LOAD_BALANCER}:${20_000 + index}`, says: [header, ...says] };
  });
}

/** Another cluster with the same node ids and topic names, which one client asks for its metadata. */
function withSecondCluster(talks: readonly Talk[]): Talk[] {
  const [first] = metadataOf(talks);
  if (first === undefined) return [...talks];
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
  const said = { ...idle, response: { ...idle.response, topics }, clientId: 'bystander' };
  return [...talks, { client: '198.51.100.9:50000', server: `${SECOND_CLUSTER}:9092`, says: [said] }];
}

async function verdictsOf(talks: readonly Talk[]): Promise<string[]> {
  const rows = await findingsIn(talks);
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
  // The leaders are known only after the last Produce, so nothing shows which broker the server is.
  ['the others get nothing', 'host names', 'partition-hot'],
];

for (const { code, about, trigger } of scenes) {
  if (!isTalks(trigger)) continue;
  test.serial(`host names, a proxy and a second cluster change no finding: ${code}: ${about}`, async (t) => {
    const original = await verdictsOf(trigger);
    for (const [name, change] of Object.entries(changes)) {
      const [, , missing] = needsEvidence.find(([scene, of]) => about.startsWith(scene) && of === name) ?? [];
      const expected = original.filter((verdict) => verdict.split(' ')[1] !== missing);
      t.deepEqual(await verdictsOf(change(trigger)), expected, name);
    }
  });
}
