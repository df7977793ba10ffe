// A finding is a problem only if the capture shows its harm, and rules out its routine case. For each code, the table has a routine case
// and the faults that resemble it.

import test from 'ava';
import type { FindingCode } from '../../../src/contract/findings.ts';
import { levelOf } from '../../../src/wording/verdict.ts';
import { connectionFrom, ordersMetadata, unanswered } from '../../helpers/cluster-lab.ts';
import { consumerConnection, outOfRange, reads, writes } from '../../helpers/consumer-lab.ts';
import { heartbeat, offsetFetch } from '../../helpers/group-lab.ts';
import { metadata, type ScriptedConnection } from '../../helpers/lab.ts';
import { exchanges, on, timeouts } from '../../helpers/tcp-situations.ts';
import { alert, attempt, browser, closedAfter, hello, read, served } from '../rules/connections/connection-lab.ts';
import { afterNormalStart } from '../rules/network/network-lab.ts';
import { type Capture, findingsIn } from '../rules/scene.ts';

const recording = (name: string) => `test/data/routine/${name}.pcap.gz`;

const fromLogStart = reads(3, { offset: 5000, count: 1, highWatermark: 6000, logStartOffset: 5000 });
const shop = connectionFrom('shop', [ordersMetadata(0), writes(2, 0)]);
const advertisesLocalhost = metadata(1, [[1, 'localhost', 9092]]);
const withTopic = ordersMetadata(1, { host: 'localhost' });
const unacknowledgedResponse = timeouts(1000, { count: 5, from: '<' });

const closedWhenIdle = closedAfter(read(1), unanswered(read(601)));
const writtenAfterClose: ScriptedConnection = { ...closedWhenIdle, closedAt: 600, rejectsLastMessage: 'after-fin' };
const retry = connectionFrom('tool', [read(601.2), read(620)]);
const onlyBroker = connectionFrom('monitor', [metadata(0, [[1, '10.0.0.1', 9092]]), read(620)]);
const oneOfThreeBrokers = connectionFrom('monitor', [ordersMetadata(0), read(620)], { client: '10.0.0.8:40000' });

// biome-ignore format: a table
const cases: readonly (readonly [code: FindingCode, about: string, capture: Capture, level: ReturnType<typeof levelOf> | 'none'])[] = [
  ['commits-went-back', 'a retry topic', recording('retry-topic'), 'possible problem'],
  ['commits-went-back', 'a replay', recording('planned-replay'), 'possible problem'],
  ['commits-went-back', 'old commits while the fetches advance', recording('old-commits'), 'problem'],

  ['records-passed-over', 'a seek to offset 0', [consumerConnection(outOfRange(2, 0), fromLogStart)], 'possible problem'],
  ['records-passed-over', 'a committed offset of 0', [consumerConnection(heartbeat(0), offsetFetch(1, 0), outOfRange(2, 0), fromLogStart)], 'problem'],
  ['records-passed-over', 'a later offset', [consumerConnection(outOfRange(2, 1), fromLogStart)], 'problem'],
  ['records-passed-over', 'a jump from offset 0 to the log end',
    [consumerConnection(outOfRange(2, 0), reads(3, { offset: 6000, highWatermark: 6000, logStartOffset: 5000 }))], 'problem'],

  ['closed-unanswered', 'an idle connection, and a retry', [closedWhenIdle, retry, onlyBroker], 'notice'],
  ['closed-unanswered', 'an idle connection, on one of three brokers', [closedWhenIdle, oneOfThreeBrokers], 'possible problem'],
  ['closed-unanswered', 'an idle connection, and no retry', [closedWhenIdle, onlyBroker], 'problem'],
  ['closed-unanswered', 'a closed connection, on one of three brokers', [writtenAfterClose, oneOfThreeBrokers], 'possible problem'],
  ['closed-unanswered', 'a closed connection, and no retry', [writtenAfterClose, onlyBroker], 'problem'],

  ['server-silent', 'an old bootstrap server', [shop, attempt('10.0.0.7:9092', 'ignored', 3)], 'possible problem'],
  ['server-silent', 'a broker of the cluster', [shop, attempt('10.0.0.2:9092', 'ignored', 3)], 'problem'],
  ['server-silent', 'a controller that a broker needs',
    [{ ...shop, client: '10.0.0.1:40000', server: '10.0.0.2:9092' }, served, { ...attempt('10.0.0.7:9092', 'ignored', 3), client: '10.0.0.1:40001' }], 'problem'],
  ['server-silent', 'the only bootstrap server', [attempt('10.0.0.7:9092', 'ignored', 3)], 'problem'],

  ['advertised-unreachable', 'a health check', [{ script: [advertisesLocalhost] }], 'possible problem'],
  ['advertised-unreachable', 'a client that keeps waiting', [{ script: [advertisesLocalhost], closedAt: 60 }], 'problem'],
  ['advertised-unreachable', 'a client that wants a topic', [{ script: [withTopic] }], 'problem'],

  ['plain-to-tls', 'an HTTP probe', [closedAfter(browser, alert('server'))], 'none'],
  ['plain-to-tls', 'a Kafka client', [closedAfter(unanswered(hello), alert('server'))], 'problem'],

  ['never-acknowledged', 'a pod that was removed', afterNormalStart(unacknowledgedResponse), 'possible problem'],
  ['never-acknowledged', 'a client that comes back',
    afterNormalStart(unacknowledgedResponse, on('port=40001', exchanges(3, { from: 60_000 }))), 'problem'],
  ['never-acknowledged', 'a server that is gone', afterNormalStart(timeouts(1000, { count: 5 })), 'problem'],
];

for (const [code, about, capture, level] of cases) {
  test(`${code}, ${about}: ${level}`, async (t) => {
    const findings = await findingsIn(capture);
    t.deepEqual(findings.filter((row) => row.code === code).map(levelOf), level === 'none' ? [] : [level]);
    if (level !== 'problem') t.false(findings.some(({ severity }) => severity === 'problem'));
  });
}
