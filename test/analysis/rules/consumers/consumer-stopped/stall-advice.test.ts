import test from 'ava';
import { commitsAll, keepsUp, writerFor } from '../../../../helpers/consumer-lab.ts';
import { connectionOnPort, heartbeat, leave, range } from '../../../../helpers/group-lab.ts';
import type { ScriptedConnection, ScriptedExchange } from '../../../../helpers/lab.ts';
import { findingsIn } from '../../scene.ts';

interface Ending {
  readonly stopsAt?: number;
  readonly last?: readonly ScriptedExchange[];
  readonly closedBy?: ScriptedConnection['closedBy'];
  readonly closedAt?: number;
}

/** A consumer keeps up until `stopsAt`, in a capture of 400 s. */
async function adviceFor({ stopsAt = 120, last = [], closedBy = null, closedAt = stopsAt + 1 }: Ending): Promise<string> {
  const healthy = range(stopsAt).flatMap((n) => [heartbeat(n), keepsUp(n), commitsAll(n)]);
  const member = { ...connectionOnPort('reader', 0, healthy, last), handshake: false, closedBy, closedAt };
  const findings = await findingsIn([{ ...writerFor(400), client: '10.0.0.8:40009' }, member]);
  return findings.find(({ code }) => code === 'consumer-stopped')?.advice ?? 'no finding';
}

const heartbeatsFrom = (start: number) => range(400 - start).map((n) => heartbeat(start + n));

for (const [about, ending] of [
  ['still sends heartbeats', { last: heartbeatsFrom(120) }],
  ['left its group and stayed connected', { last: [leave(120)] }],
  ['left its group and stayed connected until the broker closed', { last: [leave(120)], closedBy: 'server', closedAt: 300 }],
  ['fell silent and stayed connected', {}],
] as const) {
  test(`a consumer that ${about} is to be restarted only if it hangs, with the risk of that`, async (t) => {
    const advice = await adviceFor(ending);
    t.notRegex(advice, /start it again/);
    t.regex(advice, /If the consumer hangs, restart it.*loses any that it has committed/);
  });
}

for (const [about, last] of [
  ['left its group and disconnected', [leave(120)]],
  ['disconnected without leaving its group', []],
] as const) {
  test(`a consumer that ${about} is to be started again`, async (t) => {
    t.regex(await adviceFor({ last, closedBy: 'client' }), /start it again/);
  });
}

test('a stall at the end of a long capture is not to be checked with a shorter one', async (t) => {
  const advice = await adviceFor({ stopsAt: 360, last: heartbeatsFrom(360) });
  t.regex(advice, /kafka-consumer-groups --bootstrap-server BROKER --describe/);
  t.notRegex(advice, /capture/);
});
