import { exchange, OK, ordersMetadata } from '../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { changed, endTxn, heartbeat, initProducerId, join, leave, sync } from '../../helpers/group-lab.ts';
import { describeConfigs, type ScriptedExchange } from '../../helpers/lab.ts';
import { batch, fetchExchange, produce } from '../../helpers/traffic-lab.ts';
import { CLUSTER, type Need, type Resource } from './acl-authorizer.ts';

// The simulated clients. Each run of a client sends its requests in order, until one is refused. The checks are those of `KafkaApis`.

const TOPIC: Resource = { type: 'topic', name: 'orders' };
const GROUP: Resource = { type: 'group', name: 'billing' };
const TRANSACTIONAL_ID: Resource = { type: 'transactional-id', name: 'ledger' };

const ERRORS = {
  topic: errorCodeOf('TOPIC_AUTHORIZATION_FAILED'),
  group: errorCodeOf('GROUP_AUTHORIZATION_FAILED'),
  'transactional-id': errorCodeOf('TRANSACTIONAL_ID_AUTHORIZATION_FAILED'),
  cluster: errorCodeOf('CLUSTER_AUTHORIZATION_FAILED'),
};

export interface Request {
  readonly need: Need;
  /** The error code of a refusal. */
  readonly error: number;
  /** The client sends its next request without waiting for this one. */
  readonly isConcurrent?: boolean;
  /** `run` counts the client's runs. */
  exchanges(at: number, errorCode: number, run: number): ScriptedExchange[];
}

export interface SimulatedClient {
  readonly id: string;
  /** The least that it needs in order to work. */
  readonly needs: readonly Need[];
  readonly requests: readonly Request[];
  /** It takes a name for a pattern or a list, so no ACL should be changed for it. */
  readonly hasWrongName?: boolean;
}

const on = (resource: Resource, operation: string): Need => ({ ...resource, operation });

function request(need: Need, exchanges: Request['exchanges']): Request {
  return { need, error: ERRORS[need.type], exchanges };
}

const findTopic = request(on(TOPIC, 'DESCRIBE'), (at, errorCode) => [ordersMetadata(at, { errorCode, allowAutoTopicCreation: true })]);

function findCoordinator(resource: Resource): Request {
  const key = { key: resource.name, keyType: resource.type === 'group' ? 0 : 1 };
  return request(on(resource, 'DESCRIBE'), (at, errorCode) => {
    const node = errorCode ? { nodeId: -1, host: '', port: -1 } : { nodeId: 1, host: '10.0.0.1', port: 9092 };
    return [exchange(at, 'FindCoordinator', 3, key, { errorCode, ...node })];
  });
}

/** WRITE on any topic would do, but the producer has no ACL for another one. */
const getProducerId: Request = {
  need: on(TOPIC, 'WRITE'),
  error: ERRORS.cluster,
  exchanges: (at, errorCode) => [changed(initProducerId(at, ''), { transactionalId: null }, { errorCode })],
};

const write = request(on(TOPIC, 'WRITE'), (at, errorCode, run) => [
  produce(at, { 'orders-0': { records: [batch(1)], errorCode, baseOffset: errorCode ? -1 : run } }),
]);

const beginTransactions = request(on(TRANSACTIONAL_ID, 'WRITE'), (at, errorCode, run) => [
  changed(initProducerId(at, TRANSACTIONAL_ID.name), {}, { errorCode, producerEpoch: errorCode ? -1 : run }),
]);

const commitTransaction = request(on(TRANSACTIONAL_ID, 'WRITE'), (at, errorCode, run) => [
  changed(endTxn(at, TRANSACTIONAL_ID.name, errorCode), { producerEpoch: run }),
]);

const joinGroup = request(on(GROUP, 'READ'), (at, errorCode, run) => {
  const member = `member-${run}`;
  const generation = { generationId: run + 1 };
  if (errorCode) return [changed(join(at, -1, ''), {}, { errorCode })];
  return [join(at, run + 1, member), changed(sync(at + 0.01, member, [0]), generation), changed(heartbeat(at + 0.02, member), generation)];
});

const readAndLeave = request(on(TOPIC, 'READ'), (at, errorCode, run) => {
  const result = errorCode ? { errorCode } : { highWatermark: run + 1, records: [batch(1, { offset: run })] };
  return [fetchExchange(at, { 'orders-0': { fetchOffset: run } }, { 'orders-0': result }), leave(at + 0.01, `member-${run}`)];
});

const describeGroup = request(on(GROUP, 'DESCRIBE'), (at, errorCode) => {
  const group = { ...OK, errorCode, groupId: GROUP.name, groupState: 'Empty', protocolType: 'consumer', protocolData: '', members: [] };
  return [exchange(at, 'DescribeGroups', 2, { groups: [GROUP.name] }, { groups: [group] })];
});

function readConfigs(resource: Resource, configResource: string): Request {
  const need = on(resource, 'DescribeConfigs');
  return { ...request(need, (at, errorCode) => [describeConfigs(at, configResource, [], { errorCode })]), isConcurrent: true };
}

/** What a broker responds once the ACLs let such a name pass is not simulated. */
function misnamed(request: Request): SimulatedClient {
  return { id: 'shop', needs: [request.need], requests: [request], hasWrongName: true };
}

const readConfigsOfTopic = (name: string) => readConfigs({ type: 'topic', name }, `topic:${name}`);

const monitorRequests = [findCoordinator(GROUP), describeGroup];

export const CLIENTS = {
  producer: { id: 'shop', needs: [on(TOPIC, 'WRITE')], requests: [{ ...findTopic, isConcurrent: true }, getProducerId, write] },
  'transactional producer': {
    id: 'shop',
    needs: [on(TOPIC, 'WRITE'), on(TRANSACTIONAL_ID, 'WRITE')],
    requests: [findCoordinator(TRANSACTIONAL_ID), beginTransactions, findTopic, write, commitTransaction],
  },
  consumer: {
    id: 'shop',
    needs: [on(TOPIC, 'READ'), on(GROUP, 'READ')],
    requests: [{ ...findTopic, isConcurrent: true }, findCoordinator(GROUP), joinGroup, readAndLeave],
  },
  'admin client': { id: 'adminclient-1', needs: [on(GROUP, 'DESCRIBE')], requests: monitorRequests },
  'monitor with its own id': { id: 'shop', needs: [on(GROUP, 'DESCRIBE')], requests: monitorRequests },
  'transaction monitor': {
    id: 'adminclient-1',
    needs: [on(TRANSACTIONAL_ID, 'DESCRIBE')],
    requests: [findCoordinator(TRANSACTIONAL_ID)],
  },
  'reader of configs': {
    id: 'shop',
    needs: [on(TOPIC, 'DescribeConfigs'), on(CLUSTER, 'DescribeConfigs')],
    requests: [readConfigs(TOPIC, 'topic:orders'), readConfigs(CLUSTER, 'broker:1')],
  },
  'reader of the topic *': misnamed(readConfigsOfTopic('*')),
  'reader of a pattern of topics': misnamed(readConfigsOfTopic('orders.*')),
  'reader of a list of topics': misnamed(readConfigsOfTopic('orders,payments')),
  'monitor of the group *': misnamed(findCoordinator({ type: 'group', name: '*' })),
  'monitor of the transactional id *': misnamed(findCoordinator({ type: 'transactional-id', name: '*' })),
} satisfies Record<string, SimulatedClient>;

export type ClientKind = keyof typeof CLIENTS;
