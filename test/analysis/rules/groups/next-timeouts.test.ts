import test from 'ava';
import { commits } from '../../../helpers/consumer-lab.ts';
import { changed, connectionOnPort, heartbeat, join, leaders, leave } from '../../../helpers/group-lab.ts';
import { metadata, type ScriptedConnection, type ScriptedExchange } from '../../../helpers/lab.ts';
import { findingsIn } from '../scene.ts';

// Whether a loop of poll timeouts, five minutes apart, is still going on after the coordinator or the consumer has restarted.

const joins = (at: number) => [join(at, at, `app-${at}`), changed(heartbeat(at + 1, `app-${at}`), { generationId: at })];
const timesOut = (at: number) => [...joins(at), leave(at + 299, `app-${at}`, 'consumer poll timeout has expired.')];

function closed(closedBy: 'client' | 'server', closedAt: number, ...script: ScriptedExchange[][]): ScriptedConnection {
  return { ...connectionOnPort('app', 0, ...script), closedBy, closedAt };
}

const loop = (closedBy: 'client' | 'server') => closed(closedBy, 610, timesOut(1), timesOut(301));
const reconnects = (...script: ScriptedExchange[][]) => connectionOnPort('app', 1, ...script);
const onNewHost = (...script: ScriptedExchange[][]) => ({ ...connectionOnPort('app-2', 1, ...script), client: '10.0.0.77:40000' });

const cases: Record<string, [connections: ScriptedConnection[], end: number, isOngoing: true | undefined]> = {
  'the broker restarted, and the consumer is still busy': [[loop('server')], 700, true],
  'the consumer joined again on a new connection': [[loop('client'), reconnects(joins(620))], 700, true],
  'it timed out once more on a new connection': [[loop('server'), reconnects(timesOut(620), joins(921))], 1100, true],
  'it timed out once on each of two connections': [[closed('server', 310, timesOut(1)), reconnects(timesOut(320), joins(621))], 800, true],
  'its replacement on another host timed out too': [[loop('client'), onNewHost(timesOut(620), joins(921))], 1100, true],
  'its latest batch takes longer than the earlier ones': [[connectionOnPort('app', 0, timesOut(1), timesOut(301))], 950, true],
  'it came back late, and is not yet due again': [[connectionOnPort('app', 0, timesOut(1), timesOut(301), joins(800))], 1050, true],
  'the consumer exited': [[loop('client')], 700, undefined],
  'it commits on its new connection': [[loop('server'), reconnects(joins(620), [commits(630, 5)])], 700, undefined],
  'the next timeout on its new connection is overdue': [[loop('server'), reconnects(joins(620))], 1000, undefined],
  'its replacement on another host has not timed out': [[loop('client'), onNewHost(joins(620))], 700, undefined],
  'two consumers timed out once each': [[closed('client', 310, timesOut(1)), onNewHost(timesOut(320), joins(621))], 800, undefined],
};

test('a loop of poll timeouts is not ongoing if the consumer may have gone on at a broker outside the capture', async (t) => {
  const findings = await findingsIn([loop('server'), connectionOnPort('monitor', 9, leaders(700, [2]))]);
  t.like(findings[0], { code: 'group-unsettled', isOngoing: undefined });
});

for (const [situation, [connections, end, isOngoing]] of Object.entries(cases))
  test(`a loop of poll timeouts is ${isOngoing ? '' : 'not '}marked as ongoing if ${situation}`, async (t) => {
    const monitor = connectionOnPort('monitor', 9, metadata(end, [[1, '10.0.0.1', 9092]]));
    const findings = await findingsIn([...connections, monitor]);
    t.like(findings[0], { code: 'group-unsettled', severity: 'problem', isOngoing });
  });
