import test from 'ava';
import type { FindingCode } from '../../../src/contract/findings.ts';
import { type Captures, findingsIn } from './scene.ts';
import { scenes } from './scenes.ts';

/** The capture is that of the rule's scene whose description matches, if it is given as a pattern. */
type AdviceCase = readonly [code: FindingCode, about: string, capture: Captures | RegExp, says: RegExp, never?: RegExp];

/** Declares a test for each case, of the advice of the first finding with its code. */
export function testAdvice(cases: readonly AdviceCase[]): void {
  for (const [code, about, capture, says, never] of cases) {
    test(`the advice of ${code} ${about}`, async (t) => {
      const input = capture instanceof RegExp ? scenes.find((each) => each.code === code && capture.test(each.about))?.trigger : capture;
      if (input === undefined) return t.fail('no scene matches');
      const advice = (await findingsIn(input)).find((row) => row.code === code)?.advice ?? '';
      t.regex(advice, says);
      if (never) t.notRegex(advice, never);
    });
  }
}
