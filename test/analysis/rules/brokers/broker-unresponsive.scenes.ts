import { connectionFrom, ordersMetadata } from '../../../helpers/cluster-lab.ts';
import { alter, describeConfigs, type ScriptedExchange } from '../../../helpers/lab.ts';
import { repeated } from '../../../helpers/tcp-script.ts';
import { silence } from '../../../helpers/tcp-situations.ts';
import { afterNormalStart, otherHost } from '../network/network-lab.ts';
import type { Scene } from '../scene.ts';
import { follower, heldBack, monitor, poll, write } from './broker-lab.ts';

const steadily = Array.from({ length: 30 }, (_, index) => 2 * index + 1);
const alsoWaiting = (exchange: ScriptedExchange) => [monitor, heldBack, connectionFrom('admin', [{ ...exchange, takes: 10 }])];
const empty = { topics: [], groupsNames: [], results: [], groupId: 'billing', timeoutMs: 30_000, throttleTimeMs: 0, errorCode: 0 };
const emptyExchange = (api: number) => ({ api, version: 0, at: 6, request: empty, response: empty });
const needingOtherNodes = {
  DeleteRecords: emptyExchange(21),
  DeleteGroups: emptyExchange(42),
  OffsetDelete: emptyExchange(47),
  IncrementalAlterConfigs: alter(6, 'topic:orders', []),
};

export const scenes: readonly Scene[] = [
  ...Object.entries(needingOtherNodes).map(
    ([api, exchange]): Scene => ({
      code: 'broker-unresponsive',
      about: `a delayed DescribeConfigs is proof, but ${api} may wait for another node`,
      trigger: alsoWaiting(describeConfigs(6, 'topic:orders', [])),
      expected: /Probably the broker was frozen\.$/,
      nearMiss: alsoWaiting(exchange),
    }),
  ),
  {
    code: 'broker-unresponsive',
    about: 'responds to nothing, unlike a leader that holds back only acks=all',
    trigger: [monitor, heldBack, connectionFrom('reader', [{ ...poll(6), takes: 10 }])],
    expected: /^problem: No response .* broker 1 for 10 s .* recovered.* Probably .* frozen/,
    nearMiss: [monitor, heldBack, connectionFrom('other', [write(6, { takes: 10 })])],
  },
  {
    code: 'broker-unresponsive',
    about: 'is named by its leadership where it is advertised by host name, and a long poll is no freeze',
    trigger: [
      connectionFrom('m', [ordersMetadata(0, { host: 'kafka-N' })]),
      heldBack,
      connectionFrom('reader', [{ ...poll(6), takes: 10 }]),
    ],
    expected: /^problem: .* Broker 1 \(10.0.0.1:9092\)/,
    nearMiss: [monitor, heldBack, connectionFrom('reader', [{ ...poll(6, { maxWaitMs: 10_000 }), takes: 10 }])],
  },
  {
    code: 'broker-unresponsive',
    about: 'a silent follower is blamed, not its leader',
    trigger: [monitor, follower(steadily.filter((at) => at < 6 || at > 24)), heldBack],
    expected: /^problem: Broker 3 .* for 20 s .* did not fetch/,
    also: ['answers-slow'],
    nearMiss: [monitor, follower(steadily), heldBack],
  },
  {
    code: 'broker-unresponsive',
    about: 'the title names the listener if another listener of the broker responds',
    trigger: [
      monitor,
      heldBack,
      connectionFrom('reader', [{ ...poll(6), takes: 10 }]),
      connectionFrom('inner', [write(8), write(11), write(14)], { server: '10.0.0.1:9093' }),
    ],
    expected: /^problem: (?!.*Probably).* broker 1 \(10.0.0.1:9092\) for 10 s \| .* recovered/,
    nearMiss: [monitor, heldBack],
  },
  {
    code: 'broker-unresponsive',
    about: 'from TCP alone, unless it serves somebody',
    trigger: afterNormalStart(silence(1000, 8000)),
    expected: /^problem: (?!.*Probably)Server 10.0.0.1:9093 .* for 8 s .* inferred .* 2 connections .* recovered/,
    also: ['capture-incomplete'],
    nearMiss: afterNormalStart(silence(1000, 8000), otherHost),
  },
  {
    code: 'broker-unresponsive',
    about: 'from TCP alone, unlike long polls',
    trigger: afterNormalStart(silence(1000, 5000), silence(6010, 5000), silence(11_020, 9000)),
    expected: /for 9 s/,
    also: ['capture-incomplete'],
    nearMiss: afterNormalStart(repeated(3, 5010, (at) => silence(1000 + at, 5000))),
  },
];
