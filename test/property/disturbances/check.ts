import test from 'ava';
import { disturbedHistories, type Selection } from './disturbances.ts';
import { unexcused } from './known-limits.ts';
import { violationsOf } from './laws.ts';
import { historyOf, packetsText, type Scene } from './scenes.ts';
import { type TlsScene, tlsHistoryOf } from './tls-scenes.ts';

const IN_TURN = 'Q1 R1 Q2 R2 Q3 R3 a';
const TWO_IN_TURN = 'Q1 R1 Q2 R2 a';

const SEGMENTATIONS = {
  'exchanges in turn': IN_TURN,
  'split size prefixes': 'Q1:2 Q1 R1:2 R1 Q2 R2 a',
  'split headers': 'Q1 R1 Q2:9 Q2 R2:6 R2 a',
  'split bodies': 'Q1:25 Q1 A R1:30 R1 a Q2 R2 a',
  'pipelined requests': 'Q1 Q2 Q3 R1 R2 R3 a',
  'frames across segments': 'Q1+Q2:2 Q2+Q3:9 Q3 R1+R2:6 R2+R3:30 R3 a',
  'another API in between': 'Q1 R1 q2 r2 Q3 R3 a',
};

export const SCENES: Record<string, Scene> = {
  ...Object.fromEntries(Object.entries(SEGMENTATIONS).map(([name, segments]) => [name, { segments }])),
  ...Object.fromEntries(
    Object.entries(SEGMENTATIONS).map(([name, segments]) => [`${name}, without a handshake`, { segments, isOld: true }]),
  ),
  'one correlation id': { segments: IN_TURN, hasOneId: true },
  'one correlation id, without a handshake': { segments: IN_TURN, hasOneId: true, isOld: true },
  'pipelined requests with one correlation id': { segments: SEGMENTATIONS['pipelined requests'], hasOneId: true },
  'a closed connection': { segments: TWO_IN_TURN, clientEndsWith: 'FIN' },
  'a reset connection, without a handshake': { segments: TWO_IN_TURN, clientEndsWith: 'RST', isOld: true },
  'reused ports': { segments: TWO_IN_TURN, reusedAfterBytes: 900_000_000 },
  'reused ports after a close, with similar sequence numbers': { segments: 'Q1 R1 a', clientEndsWith: 'FIN', reusedAfterBytes: 100_000 },
};

/** Declares a test for each scene: whatever up to `depth` disturbances do to its packets, no law of `laws.ts` is broken. */
export function testDisturbances(scenes: Record<string, Scene | TlsScene>, depth: number, selection: Selection = 'all disturbances'): void {
  for (const [name, scene] of Object.entries(scenes)) {
    test.serial(`nothing is invented, doubled or silently lost with up to ${depth} of ${selection}: ${name}`, async (t) => {
      const undisturbed = 'segments' in scene ? historyOf(scene) : await tlsHistoryOf(t, scene);
      const failures: string[] = [];
      for (const history of disturbedHistories(undisturbed, depth, selection)) {
        const violations = unexcused(history, await violationsOf(history));
        if (violations.length > 0) failures.push(`${packetsText(history)}: ${violations.join('; ')}`);
      }
      t.deepEqual(failures.slice(0, 10), [], `${failures.length} histories fail`);
    });
  }
}
