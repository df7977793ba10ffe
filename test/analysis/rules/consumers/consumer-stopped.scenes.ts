import { commits, commitsAll, consumerConnection, everySecond, keepsUp, reads, writer } from '../../../helpers/consumer-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { changed, connectionOnPort, epoch, heartbeat, leave } from '../../../helpers/group-lab.ts';
import type { ScriptedExchange } from '../../../helpers/lab.ts';
import type { Scene } from '../scene.ts';

const heartbeats = everySecond(40, (n) => heartbeat(n + 0.7));
const redirected = (at: number) => heartbeat(at, 'member-1', errorCodeOf('NOT_COORDINATOR'));
const pausing = (scripted: (second: number) => ScriptedExchange) => everySecond(40, (n) => (n < 10 || n >= 30 ? scripted(n) : []));

export const scenes: readonly Scene[] = [
  {
    code: 'consumer-stopped',
    about: 'a member hangs; not a coordinator that moves out of the capture',
    trigger: [writer, consumerConnection(everySecond(10, commitsAll), everySecond(40, keepsUp), heartbeats)],
    expected:
      /^notice: Group "billing" committed nothing new for 29.7 s .* from offset 100 in partition 0 of topic "orders" .* 300 records\. Client "reader" stayed/,
    nearMiss: [writer, consumerConnection(everySecond(10, commitsAll), everySecond(40, keepsUp), redirected(10))],
  },
  {
    code: 'consumer-stopped',
    about: 'the last member leaves; not a sink task that commits once a minute',
    trigger: [writer, consumerConnection(commitsAll(3), epoch(4, { from: -1, to: -1 }))],
    expected: /^notice: .*"reader" left the group\. A consumer outside the capture may have taken over\.$/,
    nearMiss: [writer, connectionOnPort('connector-consumer-files-0', 0, commitsAll(3), everySecond(40, keepsUp), heartbeats)],
  },
  {
    code: 'consumer-stopped',
    about: 'a consumer is killed; a transaction marker is no waiting record',
    trigger: [writer, consumerConnection(everySecond(5, commitsAll), everySecond(5, keepsUp))],
    expected: /^notice: .* for 34 s.* fell silent without leaving/,
    nearMiss: [
      consumerConnection(
        everySecond(40, (n) => reads(n, { offset: 11, count: 0, highWatermark: 11 })),
        commits(0.5, 10),
        leave(1.5),
      ),
    ],
  },
  {
    code: 'consumer-stopped',
    about: 'it resumes; not a coordinator that comes back',
    trigger: [writer, consumerConnection(pausing(commitsAll), pausing(keepsUp))],
    expected: /^notice: .* for 20.5 s.*Then the group resumed\.$/,
    nearMiss: [writer, consumerConnection(pausing(commitsAll), redirected(10), everySecond(40, keepsUp))],
  },
  {
    code: 'consumer-stopped',
    about: 'it commits one offset again and again; not a broker that became a follower',
    trigger: [writer, consumerConnection(everySecond(8, (n) => commits(5 * n, 0)))],
    expected: /^notice: .* for 35 s/,
    nearMiss: [
      consumerConnection(everySecond(5, commitsAll), everySecond(5, keepsUp), redirected(5)),
      {
        ...connectionOnPort(
          'replica',
          1,
          everySecond(35, (n) => changed(keepsUp(n + 5), { replicaId: 1 })),
        ),
        server: '10.0.0.2:9092',
      },
    ],
  },
];
