import test, { type ExecutionContext } from 'ava';
import type { Command } from '../../src/cli/arguments/command.ts';
import { COMMANDS } from '../../src/cli/arguments/commands.ts';
import { SUBJECT_KINDS } from '../../src/wording/subject-kinds.ts';
import { runInProcess } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { unpackPage } from '../report/incident.ts';
import { NAMES, PLANTED, plantedIncident, plantedInEveryApi } from './planted-capture.ts';

// The command lines come from the command tables, so a new command, format or type of row is covered without a change here.

type Words = readonly string[];

const TERMINAL = { columns: 200, rows: 50 };
const USAGE_ERROR = 2;

/** The words that a command needs to print something of the incident. */
const operands: Readonly<Record<string, readonly Words[]>> = {
  describe: [[], ...SUBJECT_KINDS.map((kind) => [kind, NAMES[kind]])],
  diff: [['--left=@+5s', '--right=@+21s']],
  // DescribeConfigs, Produce, Fetch by topic name and by topic id, and Envelope.
  show: [['4'], ['5'], ['7'], ['8'], ['11'], [`record:${NAMES.topic}-0@0`]],
};

function choicesOf({ options }: Command, name: string): Words[] {
  return options[name]?.choices?.map((choice) => [`--${name}=${choice}`]) ?? [];
}

/** Those of the options that the command has. */
function supported({ options }: Command, ...words: Words): Words {
  return words.filter((word) => word.replace(/^--|=.*/g, '') in options);
}

function formatsOf(command: Command): Words[] {
  const others = ['--write=-', '--hex', '--events'].map((word) => supported(command, word)).filter(({ length }) => length > 0);
  return [[], ...choicesOf(command, 'format'), ...others];
}

function inFull(command: Command): Words[] {
  return formatsOf(command).map((format) => [...format, ...supported(command, '--full', '--show-records', '--verbose')]);
}

/** The lines with a planted name that a command prints in a pipe and on a terminal. Some options are valid in only one of the two. */
async function plantedLines(t: ExecutionContext, command: Command, words: Words): Promise<string[]> {
  const args = [command.name, ...words, ...supported(command, '--api=all')].filter(Boolean);
  const runs = [await runInProcess(args), await runInProcess(args, TERMINAL)].filter(({ code }) => code !== USAGE_ERROR);
  t.deepEqual([...new Set(runs.map(({ code }) => code))], [0], args.join(' '));
  return runs.flatMap(({ stdout, stderr }) => {
    const text = command.name === 'report' ? unpackPage(stdout.toString()).everything : stdout.toString('latin1');
    return `${text}\n${stderr}`.split('\n').filter((line) => PLANTED.test(line));
  });
}

async function assertRedacted(t: ExecutionContext, command: Command, words: Words, variants: readonly Words[]): Promise<void> {
  t.notDeepEqual(await plantedLines(t, command, words), [], `${words.join(' ')} prints names without --redact`);
  for (const options of variants) {
    t.deepEqual(await plantedLines(t, command, [...words, ...options, '--redact=key']), [], [...words, ...options].join(' '));
  }
}

for (const command of COMMANDS.filter(({ options }) => 'redact' in options)) {
  const title = `--redact leaves no planted name in any output of ${command.name || 'the main command'}`;
  const operandLists = operands[command.name] ?? [[]];

  test.serial(`${title}: an incident`, async (t) => {
    const path = scratchFile(t, 'lab.pcap', plantedIncident());
    for (const [index, words] of operandLists.entries()) {
      const rows = index === 0 ? choicesOf(command, 'rows') : [];
      // -w writes exchanges, so `show` refuses it for a record.
      const isRefused = (options: Words) => options.includes('--write=-') && words.some((word) => word.startsWith('record:'));
      const variants = [...formatsOf(command), ...inFull(command), ...rows].filter((options) => !isRefused(options));
      await assertRedacted(t, command, [...words, path], variants);
    }
  });

  if (operandLists.some(({ length }) => length === 0)) {
    test.serial(`${title}: every API`, async (t) => {
      await assertRedacted(t, command, [scratchFile(t, 'lab.pcap', plantedInEveryApi())], inFull(command));
    });
  }
}
