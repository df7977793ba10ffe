// Histories that need several disturbances, with their exact results. The nightly tests check the laws for all such histories.

import test from 'ava';
import { dissect } from '../../../src/index.ts';
import { captureOf, historyOf, packetsText, type Scene, type ScenePacket } from './scenes.ts';

const IN_TURN: Scene = { segments: 'Q1 R1 Q2 R2 Q3 R3 a' };
const ONE_ID: Scene = { ...IN_TURN, hasOneId: true };

/** An exchange is written as its request and its response, each with the name of its packet, and its reason. */
const EXAMPLES: Record<string, { scene: Scene; packets: string; exchanges: string[]; unread?: string[] }> = {
  'a request that is read after its response is not called unanswered': {
    scene: IN_TURN,
    packets: 'R2 R3 Q3 a',
    exchanges: ['- R2 request-missing', '- R3 request-missing', 'Q3 - request-recorded-late'],
  },
  'with one id, a request that is read after its response does not get the next one': {
    scene: ONE_ID,
    packets: 'R1 R2 Q2 Q3 R3 a',
    exchanges: ['- R1 request-missing', '- R2 request-missing', 'Q3 R3', 'Q2 - request-recorded-late'],
  },
  'the first captured request gets its response although the previous response and the next request are missing': {
    scene: { segments: 'Q1 Q2 Q3 R1 R2 R3 a' },
    packets: 'Q2 R2 R3 a',
    exchanges: ['Q2 R2', '- R3 request-missing'],
    unread: ['not-captured'],
  },
  'a response that is recorded after the next handshake keeps its request': {
    scene: { segments: 'Q1 R1 a', reusedAfterBytes: 900_000_000 },
    packets: 'SYN SYN-ACK ACK Q1 [SYN] [SYN-ACK] R1 [ACK] [Q1] [R1]',
    exchanges: ['Q1 R1', '[Q1] [R1]'],
  },
  'a response that is recorded again after a late SYN is printed once': {
    scene: { segments: 'Q1 R1 a' },
    packets: 'R1 a SYN R1',
    exchanges: ['- R1 request-missing'],
  },
  'a first request that is recorded after the reset is reported': {
    scene: { segments: 'Q1 R1 Q2 R2 a', clientEndsWith: 'RST' },
    packets: 'Q2 R2 a RST Q1',
    exchanges: ['Q2 R2'],
    unread: ['not-captured'],
  },
};

for (const [title, { scene, packets, exchanges, unread = [] }] of Object.entries(EXAMPLES)) {
  test(title, async (t) => {
    const sent = historyOf(scene);
    const sentNames = packetsText(sent).split(' ');
    const names = packets.split(' ');
    const capture = captureOf({ ...sent, packets: names.map((name) => sent.packets[sentNames.indexOf(name)] as ScenePacket) });

    const found = { exchanges: [] as string[], unread: [] as string[] };
    const records = dissect(Buffer.from(capture), {
      onSummary: (summary) => found.unread.push(...(summary.unread ?? []).map(({ reason }) => reason)),
    });
    for await (const { request, requestFrame, responseFrame, reason } of records) {
      const frames = [request && requestFrame, responseFrame].map((frame) => (frame ? names[frame.packet - 1] : '-'));
      found.exchanges.push([...frames, reason].join(' ').trim());
    }
    t.deepEqual(found, { exchanges, unread });
  });
}
