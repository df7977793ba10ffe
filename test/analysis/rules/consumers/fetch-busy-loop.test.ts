import test from 'ava';
import { consumerConnection, reads } from '../../../helpers/consumer-lab.ts';
import { changed, range } from '../../../helpers/group-lab.ts';
import type { ScriptedExchange } from '../../../helpers/lab.ts';
import { fetchExchange } from '../../../helpers/traffic-lab.ts';
import { findingsIn } from '../scene.ts';

const AT_LOG_END = { offset: 7, highWatermark: 7 };
const SERVER_AT_FAULT = /without waiting for records .* upgrade the server/i;
const CLIENT_AT_FAULT = /in a busy loop .* check which partitions/i;

const withoutPartitions = (at: number) => fetchExchange(at, {}, {});
const opensSession = (at: number) => changed(reads(at, AT_LOG_END), { sessionEpoch: 0 }, { sessionId: 5 });
const inSession = (at: number, sessionEpoch: number) => changed(withoutPartitions(at), { sessionId: 5, sessionEpoch }, { sessionId: 5 });

function forgetsPartition(at: number, epoch: number): ScriptedExchange {
  if (epoch === 0) return opensSession(at);
  return changed(inSession(at, epoch), { forgottenTopicsData: epoch === 1 ? [{ topic: 'orders', partitions: [0] }] : [] });
}

const loops: readonly (readonly [about: string, fetchAt: (at: number, index: number) => ScriptedExchange, expected: RegExp])[] = [
  ['requests that name a partition', (at) => reads(at, AT_LOG_END), SERVER_AT_FAULT],
  ['a session that has a partition', (at, index) => (index === 0 ? opensSession(at) : inSession(at, index)), SERVER_AT_FAULT],
  ['requests without a partition', withoutPartitions, CLIENT_AT_FAULT],
  ['a session whose partition was removed', forgetsPartition, CLIENT_AT_FAULT],
  ['responses with a preferred read replica', (at) => reads(at, { ...AT_LOG_END, preferredReadReplica: 2 }), CLIENT_AT_FAULT],
  ['a session that began before the capture', (at, index) => inSession(at, 900 + index), /in the client or in the server/],
];

for (const [about, fetchAt, expected] of loops) {
  test(`the advice for a busy loop with default settings and ${about}`, async (t) => {
    const findings = await findingsIn([consumerConnection(range(300).map((index) => fetchAt(index * 0.02, index)))]);
    const loop = findings.find(({ code }) => code === 'fetch-busy-loop');
    t.regex(`${loop?.title} | ${loop?.advice}`, expected);
  });
}
