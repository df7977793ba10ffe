import { connectionFrom } from '../../../helpers/cluster-lab.ts';
import type { ScriptedConnection } from '../../../helpers/lab.ts';
import { batch, produce } from '../../../helpers/traffic-lab.ts';
import type { Scene } from '../scene.ts';
import { helloAt, oneEachSecond } from './connection-lab.ts';

const oneRecord = (at: number) => connectionFrom('shop', [produce(at, { 'orders-0': { records: [batch(1)] } })]);
const podRecord = (pod: number, at: number) =>
  connectionFrom(`shop-${pod}`, [produce(at, { 'orders-0': { records: [batch(1)] } })], {
    client: `10.0.1.${pod + 1}:${42_000 + 100 * pod + at}`,
  });
const leaked = (at: number): ScriptedConnection => ({ ...oneRecord(at), closedBy: null });
const besideOthers = (connections: readonly ScriptedConnection[]) => [
  connectionFrom('monitor', [helloAt(0)]),
  connectionFrom('nightly-job', [produce(0.5, { 'reports-0': { records: [batch(1)] } })]),
  ...connections,
];

export const scenes: readonly Scene[] = [
  {
    code: 'connection-churn',
    about: 'a producer for each record',
    trigger: oneEachSecond(30, oneRecord),
    expected: /^notice: .* Client "shop" .* opened 30 connections .* Each was closed within .* 30 connections carried a single Produce/,
    nearMiss: oneEachSecond(29, oneRecord),
  },
  {
    code: 'connection-churn',
    about: 'one client among others on its host',
    trigger: besideOthers(oneEachSecond(30, oneRecord)),
    expected: /opened 32 connections .* Client "shop" opened 30 of the connections/,
    nearMiss: besideOthers(oneEachSecond(27, oneRecord)),
  },
  {
    code: 'connection-churn',
    about: 'connections that stay open are counted too',
    trigger: [...oneEachSecond(30, (at) => connectionFrom('shop', [helloAt(at)])), ...oneEachSecond(29, leaked)],
    expected: /opened 59 connections .* 30 of them were closed within .* 29 of them were still open at the end .* does not close it\.$/,
    nearMiss: [...oneEachSecond(15, (at) => connectionFrom('shop', [helloAt(at)])), ...oneEachSecond(14, leaked)],
  },
  {
    code: 'connection-churn',
    about: 'producers that are never closed, unless they are used again',
    trigger: oneEachSecond(30, leaked),
    expected: /opened 30 connections .* Each was still open at the end of the capture\. 30 connections carried a single Produce/,
    nearMiss: oneEachSecond(30, (at) => ({ ...leaked(at), script: [...leaked(at).script, ...leaked(at + 40).script] })),
  },
  {
    code: 'connection-churn',
    about: 'a few writes of each pod at irregular times, unlike their probes',
    trigger: [0, 1].flatMap((pod) => [1, 5, 17, 21, 40].map((at) => podRecord(pod, at + pod))),
    expected:
      /opened 10 connections .* 10 connections carried a single Produce\. The writes went to topic "orders"\. Probably .* new producer/,
    nearMiss: [0, 1].flatMap((pod) => [1, 11, 21, 31, 41, 51].map((at) => podRecord(pod, at + pod))),
  },
  {
    code: 'connection-churn',
    about: 'irregular writes of a process that keeps running, unlike a job that is run again and again',
    trigger: [connectionFrom('shop', [helloAt(0)], { closedBy: null }), ...[1, 5, 17, 21, 40].map(oneRecord)],
    expected: /opened 6 connections .* new producer each time it writes\.$/,
    nearMiss: [1, 5, 17, 21, 40].map(oneRecord),
  },
  {
    code: 'connection-churn',
    about: 'regular writes of a process that keeps running, unlike jobs that start together each minute',
    trigger: [connectionFrom('shop', [helloAt(0)], { closedBy: null }), ...[1, 11, 21, 31, 41].map(oneRecord)],
    expected: /opened 6 connections .* new producer each time it writes\.$/,
    nearMiss: [connectionFrom('shop', [helloAt(0)], { closedBy: null }), ...[1, 1.2, 1.5, 2, 3, 61, 61.2, 61.5, 62, 63].map(oneRecord)],
  },
  {
    code: 'connection-churn',
    about: 'the quieter pods of the service count too, unlike the pods of a deployment that each write once',
    trigger: [...[1, 5, 17, 21, 40].map((at) => podRecord(0, at)), ...[3, 9, 30].map((at) => podRecord(1, at))],
    expected: /2 hosts opened 8 connections/,
    nearMiss: [1, 5, 17, 21, 40, 44].map((at, pod) => podRecord(pod, at)),
  },
];
