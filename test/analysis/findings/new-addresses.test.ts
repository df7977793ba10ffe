import test from 'ava';
import type { BrokerRow } from '../../../src/contract/broker-rows.ts';
import { connectionFrom, ordersMetadata } from '../../helpers/cluster-lab.ts';
import { captureOf, metadata, type ScriptedConnection, type ScriptedExchange } from '../../helpers/lab.ts';
import { runInProcess } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { batch, produce } from '../../helpers/traffic-lab.ts';
import { findingsIn } from '../rules/scene.ts';

// Broker 3 leads the partition at 10.0.0.3, stops after 10 s, and leads it again at 10.0.0.33 after 30 s.

const OLD = '10.0.0.3:9092';
const NEW = '10.0.0.33:9092';
const FIRST = '10.0.0.1:9092';
const NOT_LEADER = 6;
const host = 'kafka-N.example';
const write = (at: number, errorCode = 0) => produce(at, { 'orders-0': { records: [batch(1)], baseOffset: at, errorCode } });

interface Leadership {
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly isrNodes?: number[];
}

const told = (at: number, { leaderId, leaderEpoch, isrNodes = [1, 2, 3] }: Leadership) =>
  ordersMetadata(at, { host, leaderId, leaderEpoch, isrNodes });
const history = [
  told(0, { leaderId: 3, leaderEpoch: 0 }),
  told(9, { leaderId: 1, leaderEpoch: 1, isrNodes: [1, 2] }),
  told(30, { leaderId: 3, leaderEpoch: 2 }),
];

let port = 50_000;
function from(id: string, clientHost: string, server: string, script: readonly ScriptedExchange[], more: Partial<ScriptedConnection> = {}) {
  return connectionFrom(id, script, { client: `${clientHost}:${port++}`, server, ...more });
}
const beforeStop = (id: string, clientHost: string, listings = history) => [
  from(id, clientHost, FIRST, listings, { closedAt: 200 }),
  from(id, clientHost, OLD, [write(1), write(8, NOT_LEADER)], { closedBy: 'server', closedAt: 10 }),
];
const tries = (syn: 'ignored' | 'refused', ...times: number[]) =>
  times.map((closedAt) => from('', '10.0.1.1', OLD, [], { syn, closedAt, retransmissions: syn === 'ignored' ? 2 : 0 }));
const stuck = beforeStop('stuck', '10.0.1.1');
const healthy = [...beforeStop('api', '10.0.1.2'), from('api', '10.0.1.2', NEW, [write(31), write(32)])];
const switches = (at: number) => [
  from('stuck', '10.0.1.1', FIRST, [told(at - 1, { leaderId: 3, leaderEpoch: 2 })]),
  from('stuck', '10.0.1.1', NEW, [write(at)]),
];

interface Listing {
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly hosts?: Readonly<Record<number, string>>;
}

/** The listings of a cluster that advertises IP addresses, with other hosts for some brokers. */
function listing(at: number, { leaderId, leaderEpoch, hosts = {} }: Listing): ScriptedExchange {
  const scripted = ordersMetadata(at, { leaderId, leaderEpoch, isrNodes: leaderEpoch === 1 ? [1, 2] : [1, 2, 3] });
  const brokers = [1, 2, 3].map((nodeId) => ({ nodeId, host: hosts[nodeId] ?? `10.0.0.${nodeId}`, port: 9092, rack: null }));
  return { ...scripted, response: { ...scripted.response, brokers } };
}
const byAddress = (hosts: Readonly<Record<number, string>>) => [
  listing(0, { leaderId: 3, leaderEpoch: 0 }),
  listing(9, { leaderId: 1, leaderEpoch: 1 }),
  listing(30, { leaderId: 3, leaderEpoch: 2, hosts }),
];

// biome-ignore format: a table
const attempts: readonly (readonly [about: string, connections: readonly ScriptedConnection[], finding: RegExp])[] = [
  ['and the capture has the new one', [...stuck, ...healthy, ...tries('ignored', 15, 32, 42, 52)],
    /^problem: Host 10.0.1.1 kept trying the old address of broker 3 \| .* moved to 10.0.0.33:9092.* 3 connections to 10.0.0.3:9092.* Probably .* cached .*"stuck"/],
  ['and the capture lacks the new one', [...stuck, ...tries('ignored', 32, 42, 52)],
    /^problem: Host 10.0.1.1 got no reply when connecting to broker 3 \| .* Probably the broker came back at another address, /],
  ['while another client on its host uses the new one', [...stuck, ...tries('ignored', 32, 42, 52), from('new', '10.0.1.1', FIRST, [told(35, { leaderId: 3, leaderEpoch: 2 })]), from('new', '10.0.1.1', NEW, [write(36)])],
    /^problem: (?!.*then connected).* kept trying .* moved to 10.0.0.33:9092.* Probably/],
  ['and then asks a bootstrap address', [...stuck, ...tries('ignored', 32, 42, 52), from('stuck', '10.0.1.1', '10.96.0.7:9092', [told(56, { leaderId: 3, leaderEpoch: 2 })])],
    /^problem: (?!.*then connected).* no longer responded at its previous address.* Probably/],
  ['for half a minute, and then the new one', [...stuck, ...healthy, ...tries('ignored', 32, 42, 52), ...switches(62)],
    /^notice: Host 10.0.1.1 first tried the old address of broker 3 \| .* Host 10.0.1.1 then connected to 10.0.0.33:9092\./],
  ['for two minutes, and then the new one', [...stuck, ...healthy, ...tries('ignored', 32, 90, 150), ...switches(160)],
    /^problem: .* kept trying .* then connected to 10.0.0.33:9092\./],
  ['once, and then the new one', [...stuck, ...tries('ignored', 32), ...switches(36)], /^$/],
  ['only while the broker is down', [...stuck, ...healthy, ...tries('ignored', 12, 19, 26)], /^$/],
  ['until the broker responds there again', [...stuck, ...tries('ignored', 12, 32, 45), from('stuck', '10.0.1.1', OLD, [write(50)])], /^$/],
  ['although another one is advertised', [...beforeStop('stuck', '10.0.1.1', byAddress({ 3: '10.0.0.33' })), ...tries('ignored', 32, 42, 52)],
    /^problem: (?!.*(Probably|has moved)).* kept trying .* Broker 3 now advertises 10.0.0.33:9092/],
  ['that is still advertised', [...beforeStop('stuck', '10.0.1.1', byAddress({})), ...tries('ignored', 32, 42, 52)],
    /^problem: (?!.*Probably).* got no reply when connecting to broker 3 \| .* Broker 3 advertises the address 10.0.0.3:9092/],
];

for (const [about, connections, finding] of attempts) {
  test(`a client tries a restarted broker's old address ${about}`, async (t) => {
    const found = (await findingsIn(connections)).filter(({ code }) => code === 'server-silent');
    t.regex(found.map(({ severity, title, text }) => `${severity}: ${title} | ${text}`).join('\n'), finding);
  });
}

// biome-ignore format: a table
const remedies: readonly (readonly [about: string, connections: readonly ScriptedConnection[], advice: RegExp])[] = [
  ['has no JVM setting for a Python client', [...beforeStop('kafka-python-2.0.2', '10.0.1.1'), ...healthy], /^Restart client "kafka-python(?!.*ttl).* DNS/],
  ["names the host's cache for librdkafka", [...beforeStop('rdkafka', '10.0.1.1'), ...healthy], /DNS caching on the client's host/],
  ['is conditional if the move is a guess', stuck, /^If broker 3 has a new address, restart client "stuck"/],
  ['has no restart for a client that switched', [...stuck, ...healthy, ...switches(62)], /^(?!.*restart).* DNS/i],
  ['leaves out DNS if IP addresses are advertised', beforeStop('stuck', '10.0.1.1', byAddress({ 3: '10.0.0.33' })), /^Replace (?!.*DNS)10.0.0.3:9092.* then restart/],
];

for (const [about, connections, advice] of remedies) {
  test(`the advice on an old address ${about}`, async (t) => {
    const found = await findingsIn([...connections, ...tries('ignored', 32, 42, 52)]);
    t.regex(found.find(({ code }) => code === 'server-silent')?.advice ?? '', advice);
  });
}

test("refusals at a broker's old address are a problem once the broker is back", async (t) => {
  const found = await findingsIn([...stuck, ...healthy, ...tries('refused', 15, 32, 42, 52)]);
  t.like(found[0], { code: 'connection-refused', severity: 'problem', count: 3 });
  t.regex(found[0]?.text ?? '', /Broker 3 has moved to 10.0.0.33:9092.* 10.0.0.3:9092 refused 3 connections/);
});

test('a stop ends when the broker responds at its new address, and names that address', async (t) => {
  const withoutIsr = [
    told(0, { leaderId: 3, leaderEpoch: 0 }),
    told(9, { leaderId: 1, leaderEpoch: 1 }),
    told(30, { leaderId: 3, leaderEpoch: 2 }),
  ];
  const found = await findingsIn([...beforeStop('api', '10.0.1.2', withoutIsr), from('api', '10.0.1.2', NEW, [write(31)])]);
  t.regex(found.find(({ code }) => code === 'broker-stopped')?.text ?? '', /back within 23 s.* another address, 10.0.0.33:9092\./);
});

test('an unreachable external listener is not the old address of an internal one on the same port', async (t) => {
  const external = metadata(0, [[1, '203.0.113.1', 9092]]);
  const found = await findingsIn([
    from('outside', '10.0.1.1', FIRST, [external]),
    from('inside', '10.0.1.2', FIRST, [metadata(1, [[1, '10.0.0.1', 9092]]), write(2)]),
    from('', '10.0.1.1', '203.0.113.1:9092', [], { syn: 'ignored', closedAt: 3, retransmissions: 3 }),
  ]);
  t.regex(found.find(({ code }) => code === 'server-silent')?.text ?? '', /Broker 1 advertises the address 203.0.113.1:9092/);
});

const api = (server: string, ...script: ScriptedExchange[]) => from('api', '10.0.1.2', server, script);
const namingLeader = (at: number, leaderId: number, leaderEpoch: number): ScriptedExchange => ({
  ...produce(at, { 'orders-0': { records: [batch(1)], errorCode: NOT_LEADER, currentLeader: { leaderId, leaderEpoch } } }),
  version: 10,
});
const alone = (at: number, leaderEpoch: number): ScriptedExchange => {
  const scripted = ordersMetadata(at, { leaderId: 3, leaderEpoch, isrNodes: [3], replicaNodes: [3] });
  return { ...scripted, response: { ...scripted.response, brokers: [{ nodeId: 3, host: 'kafka.example', port: 9092, rack: null }] } };
};
const moved = [api(FIRST, told(0, { leaderId: 3, leaderEpoch: 0 }), told(9, { leaderId: 1, leaderEpoch: 1 })), api(OLD, write(1))];

// biome-ignore format: a table
const identities: readonly (readonly [about: string, connections: readonly ScriptedConnection[], rows: readonly string[]])[] = [
  ['a leader that the same client was told', healthy, [`3 ${OLD},${NEW} 3`]],
  ['a leader that an error named', [...moved, api(FIRST, namingLeader(30, 3, 2)), api(NEW, write(31))], [`3 ${OLD},${NEW} 2`]],
  ['the only broker, which lists itself', [api(OLD, alone(0, 0), write(1)), api(NEW, alone(30, 2), write(31))], [`3 ${OLD},${NEW} 2`]],
  ['a leader that only another client was told', [...moved, from('ui', '10.0.1.3', FIRST, [told(45, { leaderId: 1, leaderEpoch: 1 })]), api(NEW, write(46))], [`3 ${OLD} 1`, `null ${NEW} 1`]],
  ['a leader that the server itself listed', [...moved, api(NEW, told(45, { leaderId: 1, leaderEpoch: 1 }), write(46))], [`3 ${OLD} 1`, `null ${NEW} 1`]],
  ['two brokers that swap the addresses of their names', [...moved, api('10.0.0.2:9092', told(30, { leaderId: 1, leaderEpoch: 1 })), api(OLD, write(31))], [`null ${OLD} 2`]],
  ['two brokers that swap their advertised addresses', [api(FIRST, listing(0, { leaderId: 3, leaderEpoch: 0 }), listing(30, { leaderId: 2, leaderEpoch: 2, hosts: { 2: '10.0.0.3', 3: '10.0.0.2' } })), api(OLD, write(1), write(31))], [`null ${OLD} 2`]],
  ['a second port of a host that serves the same leader', [api(FIRST, told(0, { leaderId: 3, leaderEpoch: 0 })), api('10.0.0.3:9094', write(1)), api(OLD, write(2))], [`3 10.0.0.3:9094,${OLD} 2`]],
];

for (const [about, connections, expected] of identities) {
  test.serial(`the broker rows with records, given ${about}`, async (t) => {
    const { stdout } = await runInProcess(['describe', '-q', '--rows', 'broker', scratchFile(t, 'a.pcap', captureOf(...connections))]);
    const rows: BrokerRow[] = stdout
      .toString()
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    t.deepEqual(
      rows
        .filter(({ recordsProduced }) => recordsProduced)
        .map(
          ({ broker, addresses, recordsProduced }) => `${broker} ${addresses.filter((each) => each.startsWith('10.'))} ${recordsProduced}`,
        ),
      expected,
    );
  });
}
