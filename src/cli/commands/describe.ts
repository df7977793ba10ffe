import { NO_STYLE } from '../../analysis/queries/shared/scope-facts.ts';
import { unwrapped } from '../../base/text/no-break.ts';
import type { SummaryRecord } from '../../contract/records.ts';
import { undecryptedConnections } from '../../contract/unread.ts';
import type { Filter } from '../../filters/filter.ts';
import { type DescribeAnswer, describeAnswer } from '../../library/describe.ts';
import { describeKey } from '../../output/explain/key-docs/index.ts';
import { commandText } from '../../output/shell.ts';
import { showDescription } from '../../output/tables/description.ts';
import { configKey } from '../../protocol/schema/config-keys.ts';
import { SECTION_ROWS } from '../../wording/description.ts';
import { type Message, messageText } from '../../wording/message.ts';
import type { Arguments } from '../arguments/command.ts';
import type { describeOptions } from '../arguments/options.ts';
import type { ExitCode } from '../exit-code.ts';
import type { Streams } from '../io/streams.ts';
import { formatOf, printsTables, tablesOf, withRowFormat } from '../print/answers.ts';
import { filterText } from '../print/filter-notes.ts';
import { missingNameHints, nothingMatches } from '../print/no-match.ts';
import { filterFor, findSubject } from '../run/find-subject.ts';
import { Run } from '../run/run.ts';
import { answerSettings, isUnreadable, printAnswer } from '../run/run-answer.ts';
import { UsageError } from '../usage-error.ts';

type Parsed = Arguments<typeof describeOptions>;

export async function run(given: Parsed, streams: Streams): Promise<ExitCode> {
  const parsed = withSubject(withRowFormat(given, []), streams);
  const isForPages = printsTables(parsed, streams);
  return Run.of(parsed, streams, async (run) => {
    const found = parsed.subject ? await findSubject(parsed.subject.name, parsed, run) : {};
    if (found === null) return;
    const settings = answerSettings({ ...parsed, ...found } as Parsed);
    const answer = { ...describeAnswer(run.inputs.names, settings, isForPages), isRepeat: parsed.subject !== undefined };
    if (isForPages) return printPages(run, { ...parsed, subject: given.subject }, answer, await run.read(answer));
    let isEmpty = true;
    function* rows(record: SummaryRecord) {
      for (const row of answer.rows(record)) {
        isEmpty = false;
        yield row;
      }
      if (!isEmpty || !answer.subject || isUnreadable(record)) return;
      const hasPage = answer.pages(record, NO_STYLE).length > 0;
      const onlyOnPage = [
        `${subjectText(given, answer.subject, run)} has no rows${parsed.key ? ' for that key' : ''}.`,
        `Its facts are only on its page: use -f table${parsed.rows ? ' without --rows' : ''}.`,
      ];
      run.note(hasPage ? onlyOnPage : missingSubjectLines(run, given, answer, record));
    }
    await printAnswer(run, parsed, { ...answer, rows, hasExplainedNoRows: () => isEmpty && answer.subject !== null }, () => '');
  });
}

/** Turns a kind and a name into the option that means the same. `subject` remains only if it is a name that has to be looked up. */
function withSubject({ subject, ...parsed }: Parsed, { stdin }: Streams): Parsed {
  if (subject === undefined) return parsed;
  const { kind, name } = subject;
  const hasOption = (parsed.topic ?? parsed.group ?? parsed.resource ?? parsed.clientId ?? parsed.client) !== undefined;
  const hasCapture = parsed.inputs.length > 0 || parsed.interface !== undefined || stdin === 'data';
  if (kind === null) return hasCapture && !hasOption ? { ...parsed, subject } : { ...parsed, inputs: [name, ...parsed.inputs] };
  if (hasOption) throw new UsageError(`describe takes one subject: leave out either ${kind} ${name} or the option that names another`);
  return { ...parsed, ...filterFor(kind, name) } as Parsed;
}

/** The subject as the user gave it: `broker 1`, or `--resource broker:1`. */
function subjectText({ subject }: Parsed, filter: Filter, run: Run): string {
  if (!subject?.kind) return filterText(filter, run);
  return unwrapped(commandText([subject.kind, run.redactor ? 'NAME' : subject.name]));
}

function missingSubjectLines(run: Run, given: Parsed, answer: DescribeAnswer, record: SummaryRecord): string[] {
  const { subject } = answer;
  if (subject === null) return [];
  const hints = missingNameHints(subject, answer.scope.model, answer.missingGroupHints());
  return nothingMatches(subject, record, run, hints, subjectText(given, subject, run));
}

async function printPages(run: Run, parsed: Parsed, answer: DescribeAnswer, record: SummaryRecord): Promise<void> {
  if (isUnreadable(record)) return;
  const isFull = parsed.full === true || formatOf(parsed, run.streams) === 'markdown';
  const { printer, cells: cellsOf, footer } = await tablesOf(parsed, run, isFull ? 'kept' : 'named');
  answer.observer.snapshot(record);
  const cells = cellsOf(record, answer.scope);
  const pages = answer.pages(record, {
    clock: (time) => cells.times.clock(time),
    explain: firstSentenceOn,
    maxRows: isFull ? Number.POSITIVE_INFINITY : SECTION_ROWS,
    width: printer.width,
    listsAllFindings: parsed.full === true,
  });
  const view = {
    span: `${cells.times.isPart ? 'Part of the capture' : 'Capture'}: ${cells.times.span()}`,
    text: (message: Message) => run.redactor?.message(message) ?? messageText(message),
  };
  const missing = pages.length === 0 ? missingSubjectLines(run, parsed, answer, record) : [];
  const texts = pages.map((page) => showDescription(page, view, printer, cells));
  run.writer.buffer.utf8(texts.join('\n') + missing.map((line) => printer.text(cells.plain(line))).join('') + footer(cells));
  run.writer.recordEnded();
  if (pages.length > 0 && undecryptedConnections(record.unread).length > 0) run.markPrinted(['not-kafka']);
}

function firstSentenceOn(resourceType: number, name: string): string | null {
  const key = configKey(resourceType, name);
  return (key && describeKey(key)?.text.split(/(?<=\.) (?=[A-Z-])/)[0]) ?? null;
}
