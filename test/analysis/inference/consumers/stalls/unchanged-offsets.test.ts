import test from 'ava';
import { summary } from '../../../../../src/index.ts';
import { reads } from '../../../../helpers/consumer-lab.ts';
import { errorCodeOf } from '../../../../helpers/error-codes.ts';
import { changed, connectionOnPort, heartbeat, leave, offsetFetch } from '../../../../helpers/group-lab.ts';
import { captureOf, metadata, type ScriptedConnection, type ScriptedExchange } from '../../../../helpers/lab.ts';
import { batch, commit, produce } from '../../../../helpers/traffic-lab.ts';

// For 300 s, ten records are written to a partition every 5 s. A consumer that hangs last commits at second 40.

const times = (from: number, to: number) => Array.from({ length: (to - from) / 5 + 1 }, (_, count) => from + 5 * count);
const logEndAt = (second: number) => 2 * second + 10;
const commitAt = (at: number, committedOffset: number, partition = 0) =>
  changed(commit(at + 0.5, 'billing', { [`orders-${partition}`]: { committedOffset } }), {
    memberId: 'member-1',
    generationIdOrMemberEpoch: 1,
  });

const works = (from: number, to: number, partition = 0) => times(from, to).map((at) => commitAt(at, logEndAt(at), partition));
const beats = (from: number, to: number) => times(from, to).flatMap((at) => [heartbeat(at + 1), heartbeat(at + 3)]);
const redirected = (at: number) => [heartbeat(at + 4, 'member-1', errorCodeOf('NOT_COORDINATOR'))];

function atBroker(id: number, ...parts: ScriptedExchange[][]): ScriptedConnection {
  const script = parts.flat().sort((one, other) => one.at - other.at);
  return { ...connectionOnPort('reader', Math.floor(script[0]?.at ?? 0), script), server: `10.0.0.${id}:9092` };
}

function withLoss(connection: ScriptedConnection, at: number): ScriptedConnection {
  const lostPacket = { from: 'client', bytes: new Uint8Array(50), at, isMissing: true } as const;
  return { ...connection, script: [...connection.script, lostPacket].sort((one, other) => one.at - other.at) };
}

const writes = times(0, 300).map((at) => produce(at + 0.1, { 'orders-0': { baseOffset: 2 * at, records: [batch(10)] } }));
const otherWrites = times(0, 300).map((at) => produce(at + 0.1, { 'orders-1': { baseOffset: 2 * at, records: [batch(10)] } }));
const brokers = metadata(0, [
  [1, '10.0.0.1', 9092],
  [2, '10.0.0.2', 9092],
]);
const writer = { ...connectionOnPort('writer', 999, [brokers, ...writes]), client: '10.0.0.8:40000' };

const otherWriter = { ...connectionOnPort('writer', 998, otherWrites), client: '10.0.0.8:40001' };

const hangs = atBroker(1, works(0, 40), beats(0, 140), redirected(140));
const staysHung = atBroker(2, beats(145, 295));
const healthy = atBroker(1, works(0, 140), redirected(140));
const returns = atBroker(1, works(250, 300));
const otherCluster = changed(metadata(299, [[1, '10.0.0.3', 9092]]), {}, { clusterId: 'other' });

/** The lengths of the stalls are rounded to 5 s. */
const cases: Record<string, [connections: ScriptedConnection[], stallSeconds: number[]]> = {
  'a hang across a move of the coordinator': [[hangs, staysHung], [255]],
  'a hang across a slow election of the coordinator': [[hangs, atBroker(2, beats(165, 295))], [255]],
  'a hang that ends at the new coordinator': [[hangs, atBroker(2, beats(145, 195), works(200, 300))], [155]],
  'a hang that ends just after the new coordinator returned the offset': [
    [hangs, atBroker(2, [offsetFetch(145, logEndAt(40))], works(150, 300))],
    [105],
  ],
  'a hang that ends after the coordinator has moved back': [[hangs, atBroker(2, beats(145, 245), redirected(245)), returns], [205]],
  'a hang that ends before the move': [
    [atBroker(1, works(0, 40), beats(0, 140), works(120, 140), redirected(140)), atBroker(2, works(145, 300))],
    [75],
  ],
  'a hang whose coordinator leaves the capture': [[hangs], [100]],
  'a hang that ends while the coordinator is outside the capture': [[hangs, returns], [100]],
  'a hang whose end only an OffsetFetch shows': [[hangs, atBroker(1, [offsetFetch(249, logEndAt(245))], works(250, 300))], [100]],
  'a hang with a lost packet on another connection': [
    [
      hangs,
      staysHung,
      withLoss(
        atBroker(
          1,
          times(10, 100).map((at) => ({ ...brokers, at })),
        ),
        62,
      ),
    ],
    [255],
  ],
  'a hang with a lost packet at the old coordinator': [[withLoss(hangs, 122), staysHung], [75]],
  'a hang with a lost packet at the new coordinator': [[hangs, withLoss(staysHung, 202)], [155]],
  'a paused partition whose member leaves later': [[otherWriter, atBroker(1, works(0, 40), works(0, 270, 1), [leave(271)])], [255]],
  'a healthy group whose coordinator moves and moves back': [[healthy, atBroker(2, works(145, 245), redirected(245)), returns], []],
  'a healthy group whose coordinator leaves the capture and returns': [[healthy, returns], []],
  'a healthy group whose coordinator is killed and returns': [[{ ...atBroker(1, works(0, 140)), closedBy: 'server' }, returns], []],
  'a healthy group whose offsets were reset at another coordinator': [
    [
      healthy,
      atBroker(
        2,
        times(145, 245).map((at) => commitAt(at, at)),
        redirected(245),
      ),
      returns,
    ],
    [],
  ],
  'a healthy group with the name of an idle one in another cluster': [
    [
      atBroker(
        3,
        times(0, 95).map((at) => commitAt(at, 5)),
        times(0, 295).map((at) => reads(at + 1, { offset: 5, highWatermark: 5 })),
        [otherCluster],
      ),
      atBroker(1, works(100, 300)),
    ],
    [],
  ],
};

for (const [title, [connections, stallSeconds]] of Object.entries(cases))
  test(`the reported stalls of ${title}`, async (t) => {
    const rows = await summary(captureOf(writer, ...connections));
    const stalls = rows.filter((row) => row.type === 'finding').filter(({ code }) => code === 'consumer-stopped');
    const seconds = stalls.map(({ firstTime, lastTime }) => (Date.parse(lastTime ?? '') - Date.parse(firstTime ?? '')) / 1000);
    t.deepEqual(
      seconds.map((each) => 5 * Math.round(each / 5)),
      stallSeconds,
    );
  });
