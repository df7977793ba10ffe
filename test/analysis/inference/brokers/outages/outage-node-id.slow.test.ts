import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import test from 'ava';
import { outages } from '../../../../../src/analysis/inference/brokers/outages/outages.ts';
import { connectionFrom, ordersMetadata } from '../../../../helpers/cluster-lab.ts';
import { range } from '../../../../helpers/group-lab.ts';
import type { ScriptedConnection } from '../../../../helpers/lab.ts';
import { findingsIn, modelOf } from '../../../rules/scene.ts';

/** Replaces each advertised address, which its port follows, by a host name of the same length: 10.0.0.1 becomes k0-0-0-1. */
function withHostNames(capture: Buffer): Buffer {
  const nameOf = (address: string) => `k${address.slice(1).replaceAll('.', '-')}`;
  return Buffer.from(capture.toString('latin1').replace(/(?<![\d/])(?:10|127)(?:\.\d+){3}(?=\0\0)/g, nameOf), 'latin1');
}

for (const name of [
  'cluster/healthy-rolling-restart',
  'cluster/broker-killed',
  'findings/rolling-at-broker1',
  'findings/rolling-at-client',
]) {
  test(`${name} has the same problems and stops if its brokers advertise host names`, async (t) => {
    const verdictsOf = async (capture: Buffer) =>
      (await findingsIn(capture))
        .filter(({ severity, code }) => severity === 'problem' || code === 'broker-stopped')
        .map(({ severity, code }) => `${severity} ${code}`);

    const recorded = gunzipSync(readFileSync(`test/data/${name}.pcap.gz`));
    const renamed = withHostNames(recorded);
    t.false(renamed.equals(recorded));
    t.deepEqual(await verdictsOf(renamed), await verdictsOf(recorded));
  });
}

/** A node is out of the ISR from `from` to `to`. */
type Absence = readonly [nodeId: number, from: number, to: number];

/** The broker at 10.0.0.N closes its connections at `stopsAt`, refuses one, and is next used at `isSeenAt`. */
function restart(host: number, stopsAt: number, isSeenAt: number): ScriptedConnection[] {
  const server = `10.0.0.${host}:9092`;
  const request = (at: number) => [
    { ...ordersMetadata(at), response: { ...ordersMetadata(at, { host: 'kafka-N' }).response, topics: [] } },
  ];
  return [
    ...range(3).map(() => connectionFrom('shop', request(1), { server, closedBy: 'server', closedAt: stopsAt })),
    connectionFrom('shop', [], { server, syn: 'refused', closedAt: stopsAt + 1 }),
    connectionFrom('shop', request(isSeenAt), { server, closedBy: null }),
  ];
}

function monitor(absences: readonly Absence[]): ScriptedConnection {
  const isrAt = (at: number) => [1, 2, 3].filter((id) => !absences.some(([nodeId, from, to]) => id === nodeId && at >= from && at < to));
  const script = range(120).map((at) => ordersMetadata(at, { host: 'kafka-N', leaderId: 3, isrNodes: isrAt(at) }));
  return connectionFrom('monitor', script, { server: '10.0.0.3:9092', closedBy: null });
}

const first = restart(1, 40, 90);
for (const [about, absences, restarts, expected] of [
  ['left the ISR 5 s before its stop', [[1, 35, 60]], first, [1]],
  ['took 25 s for its handover', [[1, 15, 60]], first, [1]],
  ['was fenced 10 s after its stop', [[1, 50, 60]], first, [1]],
  [
    'is seen again only after the next one left the ISR',
    [
      [1, 35, 60],
      [2, 70, 100],
    ],
    first,
    [1],
  ],
  [
    'stopped just after the previous one had rejoined',
    [
      [2, 30, 34],
      [1, 36, 60],
    ],
    first,
    [1],
  ],
  [
    'was followed by the next one within seconds',
    [
      [1, 37, 46],
      [2, 48, 60],
    ],
    [...first, ...restart(2, 50, 95)],
    [1, 2],
  ],
  [
    'left the ISR together with another one',
    [
      [1, 35, 60],
      [2, 36, 60],
    ],
    first,
    [null],
  ],
] as const) {
  test(`the node id of a broker with a host name that ${about} is ${expected[0] ?? 'unknown'}`, async (t) => {
    const { model } = await modelOf([monitor(absences), ...restarts]);
    t.deepEqual(
      outages(model).map(({ nodeId }) => nodeId),
      [...expected],
    );
  });
}
