import test from 'ava';
import { LastData } from '../../../src/pipeline/tcp/analyzer/last-data.ts';

test('the alerts just before a close do not end an idle time, but an earlier small record does', (t) => {
  const closedAt = (end: number) => {
    const data = new LastData();
    data.sent('server', 1000, false);
    data.sent('client', 6000, true);
    return data.beforeEnd(end);
  };
  t.deepEqual(closedAt(6001), { sender: 'server', millisBeforeEnd: 5001 });
  t.deepEqual(closedAt(9000), { sender: 'client', millisBeforeEnd: 3000 });
});
