import { commits, consumerConnection, reads } from '../../../helpers/consumer-lab.ts';
import { range } from '../../../helpers/group-lab.ts';
import type { Scene } from '../scene.ts';

/** Forty commits, one each second, of which those that `isOld` selects have offset 10. The fetches only advance. */
const committer = (isOld: (second: number) => boolean) =>
  consumerConnection(
    range(41).map((second) => reads(second + 0.5, { offset: 99 + second, count: 1, highWatermark: 100 + second })),
    range(40).map((second) => commits(second + 1, isOld(second) ? 10 : 100 + second)),
  );

export const scenes: readonly Scene[] = [
  {
    code: 'commits-went-back',
    about: 'an old offset in every fourth commit, not in one',
    trigger: [committer((second) => second % 4 === 3)],
    expected:
      /^problem: The commits of group "billing" went back 10 times .* client "reader" committed offset 10 .* committed offset 138\./,
    nearMiss: [committer((second) => second === 20)],
  },
];
