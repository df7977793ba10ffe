import test from 'ava';
import { connectionFrom } from '../../../helpers/cluster-lab.ts';
import { apiVersions, metadata, type ScriptedConnection, type ScriptedExchange } from '../../../helpers/lab.ts';
import { findingsIn } from '../scene.ts';
import { offer, read } from './connection-lab.ts';

const hello = (at: number): ScriptedExchange => ({ ...apiVersions(at, 'apache-kafka-java', '3.9.0'), response: offer(3, 18, 32).response });
const brokers = (at: number) => metadata(at, [[1, '10.0.0.1', 9092]]);
const idleRun = (at: number, more: Partial<ScriptedConnection> = {}) =>
  connectionFrom('adminclient-1', [hello(at), brokers(at + 0.1)], more);
const describeRun = (at: number, more: Partial<ScriptedConnection> = {}) =>
  connectionFrom('adminclient-1', [hello(at), brokers(at + 0.1), read(at + 0.2)], more);

const cases: readonly (readonly [about: string, connections: readonly ScriptedConnection[], isReported: boolean])[] = [
  ['a run that asks for nothing', [idleRun(1)], true],
  ['such a run before one that describes', [idleRun(1), describeRun(20)], true],
  ['such a run between two that describe', [describeRun(1), idleRun(10), describeRun(20)], true],
  ['runs that all describe', [describeRun(1), describeRun(20)], false],
  ['a connection that the server closed', [idleRun(1, { closedBy: 'server' }), describeRun(20)], false],
  ['a connection that was closed for being idle', [idleRun(1, { closedAt: 301 }), describeRun(400)], false],
  ['a bootstrap connection', [idleRun(1), connectionFrom('adminclient-1', [hello(2), read(2.1)])], false],
  ['a client with a connection from before the capture', [idleRun(1), describeRun(10), describeRun(20, { handshake: false })], false],
];

for (const [about, connections, isReported] of cases) {
  test(`a missing IncrementalAlterConfigs is ${isReported ? 'reported' : 'not reported'} for ${about}`, async (t) => {
    const findings = await findingsIn(connections);
    t.is(
      findings.some(({ code, title }) => code === 'api-not-offered' && title.includes('IncrementalAlterConfigs')),
      isReported,
    );
  });
}
