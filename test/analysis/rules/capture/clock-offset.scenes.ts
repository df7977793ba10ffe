import { scripted } from '../../../helpers/tcp-script.ts';
import { exchanges } from '../../../helpers/tcp-situations.ts';
import type { Captures, Scene } from '../scene.ts';

const bothEnds = (clockMillis: number) => ({ files: [scripted(exchanges(80)), scripted(exchanges(80), { clockMillis })] });

export const scenes: readonly Scene<Captures>[] = [
  {
    code: 'clock-offset',
    about: 'two captures of the same packets',
    trigger: bothEnds(101),
    expected:
      /^notice: The clocks of captures 1 and 2 are 101 ms apart \| The clock of capture 2 is 101 ms ahead of the clock of capture 1\./,
    also: ['capture-incomplete'],
    nearMiss: bothEnds(99),
  },
];
