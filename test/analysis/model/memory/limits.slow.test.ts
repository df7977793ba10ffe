import test from 'ava';
import { BoundedMap } from '../../../../src/analysis/model/memory/bounded-map.ts';
import { Limits } from '../../../../src/analysis/model/memory/store-limits.ts';
import { Model } from '../../../../src/analysis/model/model.ts';
import {
  MAX_BROKER_ADDRESSES,
  MAX_CLIENTS,
  MAX_CONNECTION_EVENTS,
  MAX_LISTED_PER_CLIENT,
  MAX_MEASURED_APIS,
  MAX_PARTITION_STATES,
  MAX_PROFILES,
  MAX_STORE_TEXT,
  MAX_SUMMARY_CLIENTS,
  MAX_SUMMARY_ROWS,
  MAX_WINDOW_REQUESTS,
} from '../../../../src/limits.ts';
import { Server } from '../../../../src/request/server.ts';
import { captureOf, describeConfigs } from '../../../helpers/lab.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';

const at = { capture: 0, number: 1, seconds: 1, nanos: 0, fine: false };
const server = new Server('10.0.0.1:9092');
const request = {
  client: new Model().clients.ensure('app', '10.0.0.9'),
  endpoint: '10.0.0.9:1',
  principal: null,
  server,
  apiKey: 32,
  sentAt: at,
  answeredAt: at,
  responseState: 'answered' as const,
};
const details = {
  message: null,
  group: null,
  transactionalId: null,
  fields: [],
  login: null,
  offeredMechanisms: [],
  unlistedNodeIds: [],
  hasOtherNonce: false,
  hasIamToken: false,
  hasPartialBatch: false,
  apiVersion: null,
  software: null,
  mayCreate: false,
};
const state = { leader: 1, leaderEpoch: 0, isr: [1], replicas: [1], since: at, server };

const stores: readonly (readonly [what: string, limit: number, add: (model: Model, n: number) => unknown])[] = [
  ['clients', MAX_CLIENTS, ({ clients }, n) => clients.ensure(`${n}`, 'h')],
  ['clients', MAX_STORE_TEXT / 10_000, ({ clients }, n) => clients.ensure(`${n}`.padEnd(9998), 'h')],
  ['request counts of single clients', MAX_PROFILES, ({ requests }, n) => requests.ensureClient({ ...request.client, id: `${n}` })],
  [
    'listeners',
    MAX_BROKER_ADDRESSES,
    ({ brokers }, port) => brokers.recordListeners([{ clusterId: 'a', nodeId: 1, host: '10.0.0.1', port }]),
  ],
  [
    'clusters',
    MAX_BROKER_ADDRESSES,
    ({ brokers }, n) => brokers.recordListeners([{ clusterId: `${n}`, nodeId: 1, host: '10.0.0.1', port: 1 }]),
  ],
  ['states of partitions', MAX_PARTITION_STATES, ({ topics }, n) => topics.recordState('t', n, state, 'broker')],
  ['errors', MAX_SUMMARY_ROWS, ({ errors }, n) => errors.recordError(request, 29, { typeName: 'TOPIC', name: `${n}` }, [], details)],
  [
    'requests in unsupported versions',
    MAX_SUMMARY_ROWS,
    ({ requests }) => requests.unsupported.push({ request, apiVersion: 9, outcome: 'closed' }),
  ],
  [
    'clients of old versions',
    MAX_SUMMARY_ROWS,
    ({ requests }, n) => requests.belowKafka4.set(`${n}`, { request, apiVersion: 0, requests: 1, answered: 1 }),
  ],
  [
    'connections that are not Kafka',
    MAX_CONNECTION_EVENTS,
    ({ connections }) => connections.foreign.push({ client: 'c', server: server.address, protocol: 'TLS', at }),
  ],
  ['clients of DescribeConfigs', MAX_SUMMARY_CLIENTS, ({ requests }, n) => requests.ensureConfigClient(`${n}`)],
  [
    'addresses, principals and software of clients',
    MAX_LISTED_PER_CLIENT,
    ({ requests }, n) => requests.recordIdentity(requests.ensureConfigClient('a'), new Server('10.0.0.1:9092'), 'h', `${n}`, null),
  ],
];

for (const [what, limit, add] of stores) {
  test(`${limit} ${what} are kept, and further ones are reported`, (t) => {
    const model = new Model();
    for (let n = 0; n < limit; n++) add(model, n);
    t.is(model.limits.dropped.size, 0);
    for (const n of [limit, limit + 1]) add(model, n);
    t.deepEqual([...model.limits.dropped], [[what, 2]]);
  });
}

test('a full map drops its oldest entries, and goes on updating the others', (t) => {
  const map = new BoundedMap<string, number>(new Limits(), 'things', 2);
  for (const [value, key] of [...'abcbdd'].entries()) map.set(key, value);
  t.deepEqual(Object.fromEntries(map), { c: 2, d: 5 });
});

test('times are measured for a limited number of API keys', (t) => {
  const { requests } = new Model();
  const apis = Array.from({ length: MAX_MEASURED_APIS + 1 }, (_, apiKey) => requests.ensureApi(apiKey));
  t.is(apis.filter(({ times }) => times !== null).length, MAX_MEASURED_APIS);
});

test("the count of a client's busiest minute is capped at MAX_WINDOW_REQUESTS", (t) => {
  const { busiest } = new Model().requests.ensureConfigClient('app');
  for (let n = 0; n <= MAX_WINDOW_REQUESTS; n++) busiest.add(at);
  t.is(busiest.most, MAX_WINDOW_REQUESTS);
});

test('past a limit the summary itself says so, and --strict exits with 3', async (t) => {
  const script = Array.from({ length: MAX_STORE_TEXT / 30_000 + 2 }, (_, n) =>
    describeConfigs(n, 'topic:orders', [], { clientId: `${n}`.padEnd(30_000) }),
  );
  const path = scratchFile(t, 'many.pcap', captureOf({ script }));
  const { code, stdout, stderr } = await runCli(['summary', '--strict', '-f', 'table', '--rows', 'finding', path]);
  t.is(code, 3);
  t.regex(stdout, /exceeds a limit.* dropped \d+ clients.* may be missing/);
  t.notRegex(stdout + stderr, /The checks found no known problem|lost nothing/);
});
