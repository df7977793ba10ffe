// A tool polls a topic every 10 s, and waits 2 s for each response. The retention is cut at 120 s, and restored at 180 s.

import { alter, describeConfigs, inOrderOfTime, type ScriptedConnection } from './lab.ts';
import type { CapturedPacket } from './packets.ts';

export const LONG = '604800000';
export const SHORT = '3600000';
export const POLLS = 24;
const CUT_POLL = 12;
const UNDO_POLL = 18;

/** The value in each response. */
export const POLLED = Array.from({ length: POLLS }, (_, poll) => (poll >= CUT_POLL && poll < UNDO_POLL ? SHORT : LONG));

export function cutAndUndo({ reconnects = false } = {}): CapturedPacket[] {
  const polls = POLLED.map((value, poll) => ({
    ...describeConfigs(10 * poll + 1, 'topic:orders', [{ key: 'retention.ms', value, source: 1 }]),
    correlationId: poll + 1,
    takes: 2,
  }));
  const tool: ScriptedConnection[] = reconnects
    ? polls.map((poll, index) => ({ client: `10.0.9.1:${41_000 + index}`, script: [poll] }))
    : [{ client: '10.0.9.1:41000', script: polls, handshake: false, closedBy: null }];

  const write = (client: string, poll: number, value: string) => ({
    client,
    script: [alter(10 * poll, 'topic:orders', [['retention.ms', 0, value]])],
  });
  return inOrderOfTime([...tool, write('10.0.9.2:42000', CUT_POLL, SHORT), write('10.0.9.3:43000', UNDO_POLL, LONG)]);
}

/** Rotates packets into files. A new one begins at each of `seconds`, counted from the first whole second. */
export function rotatedAt(packets: readonly CapturedPacket[], seconds: readonly number[]): CapturedPacket[][] {
  const start = 10 * Math.floor((packets[0]?.seconds ?? 0) / 10);
  return [...Map.groupBy(packets, (packet) => seconds.findLastIndex((at) => (packet.seconds ?? 0) - start >= at)).values()];
}
