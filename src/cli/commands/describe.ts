import { SECTION_ROWS } from '../../contract/description.ts';
import { type Message, messageText } from '../../contract/message.ts';
import type { SummaryRecord } from '../../contract/records.ts';
import { type DescribeAnswer, describeAnswer } from '../../library/describe.ts';
import { describeKey } from '../../output/explain/key-docs/index.ts';
import { showDescription } from '../../output/tables/description.ts';
import { configKey } from '../../protocol/schema/config-keys.ts';
import type { Arguments } from '../arguments/command.ts';
import type { describeOptions } from '../arguments/options.ts';
import type { ExitCode } from '../exit-code.ts';
import type { Streams } from '../io/streams.ts';
import { formatOf, printsTables, tablesOf, withRowFormat } from '../print/answers.ts';
import { nothingMatches } from '../print/filter-notes.ts';
import { Run } from '../run/run.ts';
import { answerSettings, printAnswer } from '../run/run-answer.ts';

type Parsed = Arguments<typeof describeOptions>;

export async function run(given: Parsed, streams: Streams): Promise<ExitCode> {
  const parsed = withRowFormat(given, []);
  const isForPages = printsTables(parsed, streams);
  return Run.of(parsed, streams, async (run) => {
    const answer = describeAnswer(run.inputs.names, answerSettings(parsed), isForPages);
    if (isForPages) return printPages(run, parsed, answer, await run.read(answer));
    let isEmpty = true;
    function* rows(record: SummaryRecord) {
      for (const row of answer.rows(record)) {
        isEmpty = false;
        yield row;
      }
      if (isEmpty && answer.subject) run.note(nothingMatches(answer.subject, record, run));
    }
    await printAnswer(run, parsed, { ...answer, rows }, () => '');
  });
}

async function printPages(run: Run, parsed: Parsed, answer: DescribeAnswer, record: SummaryRecord): Promise<void> {
  if (record.packets === 0 && record.lost['capture-unreadable'] !== undefined) return;
  const { printer, cells: cellsOf } = await tablesOf(parsed, run);
  const isFull = parsed.full === true || formatOf(parsed, run.streams) === 'markdown';
  answer.observer.snapshot(record);
  const cells = cellsOf(record, answer.scope);
  const pages = answer.pages(record, {
    clock: (time) => cells.times.clock(time),
    explain: firstSentenceOn,
    maxRows: isFull ? Number.POSITIVE_INFINITY : SECTION_ROWS,
  });
  const view = {
    span: `${cells.times.isPart ? 'Part of the capture' : 'Capture'}: ${cells.times.span()}`,
    text: (message: Message) => run.redactor?.message(message) ?? messageText(message),
  };
  const missing = pages.length === 0 && answer.subject ? nothingMatches(answer.subject, record, run) : [];
  const texts = pages.map((page) => showDescription(page, view, printer, cells));
  run.writer.buffer.utf8(texts.join('\n') + missing.map((line) => printer.text(cells.plain(line))).join(''));
  run.writer.recordEnded();
}

function firstSentenceOn(resourceType: number, name: string): string | null {
  const key = configKey(resourceType, name);
  return (key && describeKey(key)?.text.split(/(?<=\.) (?=[A-Z-])/)[0]) ?? null;
}
