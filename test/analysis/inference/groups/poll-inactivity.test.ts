import test from 'ava';
import { commits, commitsAll, endAt, keepsUp, writerFor } from '../../../helpers/consumer-lab.ts';
import { connectionOnPort, heartbeat, join, leave, range, sync } from '../../../helpers/group-lab.ts';
import type { ScriptedExchange } from '../../../helpers/lab.ts';
import { findingsIn } from '../../rules/scene.ts';

/** A member from before the capture leaves at second 60 without a reason, and joins again with a poll interval of five minutes. */
async function isPollTimeoutNamed(exchangesAt: (second: number) => ScriptedExchange[]): Promise<boolean> {
  const rejoin = [leave(60), join(62, 2, 'member-2'), sync(62.1, 'member-2', [0])];
  const member = { ...connectionOnPort('reader', 0, range(60).flatMap(exchangesAt), rejoin), handshake: false };
  const findings = await findingsIn([writerFor(70), member]);
  return findings.some(({ title }) => title?.includes('max.poll.interval.ms'));
}

for (const [about, exchangesAt, expected] of [
  ['sent only heartbeats', (n) => [heartbeat(n)], false],
  ['fetched until it left, and never committed', (n) => [heartbeat(n), keepsUp(n)], false],
  ['fetched and committed until it left', (n) => [heartbeat(n), keepsUp(n), commitsAll(n)], false],
  ['left records waiting throughout', (n) => [heartbeat(n), commits(n + 0.5, endAt(0))], true],
] as const satisfies [string, (second: number) => ScriptedExchange[], boolean][]) {
  test(`a poll timeout is ${expected ? '' : 'not '}suspected of an old member that ${about}`, async (t) => {
    t.is(await isPollTimeoutNamed(exchangesAt), expected);
  });
}
