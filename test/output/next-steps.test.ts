import test from 'ava';
import { Chalk } from 'chalk';
import { nextStepsText } from '../../src/output/next-steps.ts';
import { commandText } from '../../src/output/shell.ts';
import { createTheme } from '../../src/output/theme.ts';
import { linuxTest } from '../helpers/linux.ts';

const theme = createTheme(new Chalk({ level: 0 }));
const step = (purpose: string, ...words: string[]) => ({ purpose, command: commandText(['kafka-dissect', ...words]) });
const steps = [step('Full summary', 'summary', '--full', 'a.pcap'), step('Changes', 'timeline', '--topic', 'orders', 'a.pcap')];

test('next steps: there is no block without commands', (t) => {
  t.is(nextStepsText([], 80, theme), '');
});

test('next steps: commands stand beside their purposes if all fit', (t) => {
  const expected = `Next steps
  Full summary  kafka-dissect summary --full a.pcap
  Changes       kafka-dissect timeline --topic orders a.pcap
`;
  t.is(nextStepsText(steps, 60, theme), expected);
  t.is(nextStepsText(steps, null, theme), expected);
  t.not(nextStepsText(steps, 59, theme), expected);
});

linuxTest('next steps: a narrow terminal gets commands on lines of their own, with continuations', (t) => {
  const expected = `Next steps
  Full summary
    kafka-dissect summary --full a.pcap
  Changes
    kafka-dissect timeline \\
    --topic orders a.pcap
`;
  t.is(nextStepsText(steps, 40, theme), expected);
});

test('next steps: a command or a purpose is not repeated', (t) => {
  const text = nextStepsText([step('Pages', 'a'), step('Pages', 'b'), step('Other', 'a')], 80, theme);
  t.is(text, 'Next steps\n  Pages  kafka-dissect a\n         kafka-dissect b\n');
});

linuxTest('next steps: a line with a long name loses its indent only if that makes it fit', (t) => {
  const name = `${'a'.repeat(32)}.pcap`;
  const lastLineAt = (width: number) =>
    nextStepsText([step('Summary', 'summary', name)], width, theme)
      .trimEnd()
      .split('\n')
      .at(-1);

  t.is(lastLineAt(41), `    ${name}`);
  t.is(lastLineAt(40), `  ${name}`);
  t.is(lastLineAt(38), `    ${name}`);
});
