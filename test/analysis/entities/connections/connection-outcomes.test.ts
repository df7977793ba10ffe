import test from 'ava';
import { connectionsOf, tcpConnections } from '../../../../src/analysis/entities/connections/connections.ts';
import { allHandlers } from '../../../../src/analysis/read/index.ts';
import { Scope } from '../../../../src/analysis/scope/scope.ts';
import { captureInputs } from '../../../../src/base/platform/given-capture.ts';
import { analysisPass } from '../../../../src/library/answer.ts';
import { observe } from '../../../../src/library/reading.ts';
import { connectionOnPort, heartbeat } from '../../../helpers/group-lab.ts';
import { captureOf } from '../../../helpers/lab.ts';

test('each connection has one outcome, and those with a request belong to their client', async (t) => {
  const capture = captureOf(
    { ...connectionOnPort('app', 1, heartbeat(1)), closedBy: 'client' },
    { ...connectionOnPort('app', 2, heartbeat(2)), closedBy: 'server' },
    connectionOnPort('app', 3, heartbeat(3)),
    { ...connectionOnPort('app', 4), syn: 'refused', closedAt: 4 },
    { ...connectionOnPort('app', 5), syn: 'ignored', closedAt: 5, retransmissions: 2 },
  );
  const pass = analysisPass(new Scope(null), allHandlers);
  const model = pass.observer.snapshot(await observe(captureInputs(capture), {}, pass));
  const outcomes = tcpConnections(model).map(({ outcome }) => outcome);
  t.deepEqual(outcomes, ['closed-by-client', 'closed-by-server', 'open', 'refused', 'unanswered']);
  t.deepEqual(connectionsOf(model, model.clients.ensure('app', '10.0.0.9')), tcpConnections(model).slice(0, 3));
});
