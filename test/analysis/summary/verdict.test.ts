import test from 'ava';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { connectionFrom, createTopic, exchange } from '../cluster-lab.ts';
import { captureOf, type ScriptedConnection } from '../lab.ts';
import { batch, produce } from '../traffic-lab.ts';

const write = (at: number) => produce(at, { 'orders-0': { records: [batch(1)] } });
const coordinator = (at: number, errorCode: number) =>
  exchange(at, 'FindCoordinator', 3, { key: 'billing', keyType: 1 }, { errorCode, nodeId: 1, host: '10.0.0.1', port: 9092 });
const steady = ['a', 'b', 'c'].map((id) => connectionFrom(id, [write(1), write(9)]));

const cases: readonly (readonly [about: string, connection: ScriptedConnection, says: RegExp])[] = [
  [
    'does not read as healthy, and points to describe',
    connectionFrom('app', [write(1)]),
    /That does not mean that all is well.*\n.*--group or --client-id.* kafka-dissect describe --topic NAME \S+\.pcap\n/,
  ],
  [
    'lists no client that only closed its connection',
    connectionFrom('app', [write(1)], { closedBy: 'client' }),
    /\n4 clients\. A client's page/,
  ],
  [
    'lists a client whose connection the broker closed',
    connectionFrom('app', [write(1)], { closedBy: 'server', closedAt: 5 }),
    /app on .*: ended/,
  ],
  [
    'lists no client for a routine coordinator error',
    connectionFrom('app', [coordinator(1, 15), coordinator(2, 0), write(3)]),
    /\n4 clients\. A client's page/,
  ],
];

for (const [about, connection, says] of cases) {
  test(`a summary without findings ${about}`, async (t) => {
    const { stdout } = await runCli(['summary', '-f', 'table', scratchFile(t, 'a.pcap', captureOf(...steady, connection))]);
    t.regex(stdout, says);
  });
}

test('a summary without findings counts the topics that its tables name', async (t) => {
  const { stdout } = await runCli(['summary', '-f', 'table', scratchFile(t, 'a.pcap', captureOf(connectionFrom('ops', [createTopic(1)])))]);
  t.regex(stdout, /No fault check matched \(1 request, 1 topic,/);
});
