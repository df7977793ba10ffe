import { withOptions } from '../../base/text/filter-words.ts';
import { unwrapped } from '../../base/text/no-break.ts';
import { alternativesText, countText, pluralize } from '../../base/text/quantities.ts';
import { isoTime } from '../../contract/time.ts';
import { isOneWay, unreadConnections } from '../../contract/unread.ts';
import type { Filter } from '../../filters/filter.ts';
import { commandText } from '../../output/shell.ts';
import { wrapText } from '../../output/wrap.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { apiNames, DESCRIBE_CONFIGS } from '../../protocol/schema/api-keys.ts';
import { codeName } from '../../protocol/schema/enums.ts';
import { inReadPart, oneWayAdvice, unreadTexts } from '../../wording/unread.ts';
import { NOTE_PREFIX } from '../run/reporter.ts';
import type { Run, RunPass } from '../run/run.ts';
import { inputWords } from '../run/suggested-command.ts';
import { filterHints, filterText, shownOptions, undecryptedNote } from './filter-notes.ts';
import { refusalsText } from './refusals.ts';

/** Limits the search for matches in other APIs to about a second of decoding: it only produces a hint. */
const SEARCHED_PACKETS = 200_000;

const SUMMARY = ['summary'];
const LIST_ALL_APIS = ['--api', 'all', '-f', 'line'];

interface EmptyResult {
  /** `DescribeConfigs`, `Produce or Fetch`, or `exchange` for all APIs. */
  readonly requestedApis: string;
  /** The keys of the capture's other APIs. */
  readonly otherApis: readonly number[];
  readonly hasKafka: boolean;
  /** Sentences about connections that were captured in one direction only, and about undecrypted ones. */
  readonly oneWayNotes: readonly string[];
  readonly undecryptedNotes: readonly string[];
  /** A sentence about refused connections; null if there were none. */
  readonly refusals: string | null;
}

interface Explanation {
  readonly result: string;
  readonly hints?: readonly string[];
  /** The arguments of each command to try. */
  readonly commands?: readonly (readonly string[])[];
}

/** Says why the default command printed no exchange, and what to try instead. */
export async function explainEmptyResult(run: Run, filter: Filter | null, apis: RunPass['apis']): Promise<void> {
  const { totals } = run;
  if (totals === undefined || totals.packets === 0) return;

  const requestedKeys = apis ?? new Set([DESCRIBE_CONFIGS]);
  const empty: EmptyResult = {
    requestedApis: requestedKeys === 'all' ? 'exchange' : alternativesText(Array.from(requestedKeys, apiName)),
    otherApis: requestedKeys === 'all' ? [] : [...totals.apis].filter((key) => !requestedKeys.has(key) && apiNames.has(key)),
    hasKafka: totals.connections.kafka > 0,
    oneWayNotes: oneWayNote(run),
    undecryptedNotes: undecryptedNote(run.unread, run),
    refusals: refusalsText(run),
  };
  const explanation = await explanationOf(empty, filter, run);
  if (explanation === null) return;

  const { result, hints = [], commands = [] } = withRefusals(explanation, empty.refusals);
  const columns = run.streams.errorTerminal?.columns || Number.POSITIVE_INFINITY;
  const undecryptedLines = empty.undecryptedNotes.flatMap((text) => wrapText(text, columns - NOTE_PREFIX.length));
  const [headline = '', ...sentences] = [...empty.oneWayNotes, ...undecryptedLines, result, ...hints];
  const lines = sentences.flatMap((sentence) => wrapText(sentence, columns - 2)).map((line) => `  ${line}`);
  run.note([headline, ...lines, ...commands.map((words) => `    ${commandOf(words, filter, run)}`)]);
}

async function explanationOf(empty: EmptyResult, filter: Filter | null, run: Run): Promise<Explanation | null> {
  const { requestedApis, otherApis, hasKafka, oneWayNotes, undecryptedNotes } = empty;
  if (!hasKafka && oneWayNotes.length > 0) return { result: `No ${requestedApis} could be read.` };
  if (!hasKafka && undecryptedNotes.length > 0) {
    return {
      result: `No ${requestedApis} could be read.`,
      hints: ['Without secrets, summary still diagnoses the network and the handshakes. Try:'],
      commands: [SUMMARY],
    };
  }

  const where = inReadPart(oneWayNotes.length + unreadConnections(run.unread).length > 0);
  if (filter !== null) return noMatchExplanation(empty, where, filter, run);

  const result = `No ${requestedApis}${where || ' in this capture'}.`;
  if (otherApis.length > 0) return { result, hints: [`It has ${apiList(otherApis)}. Try:`], commands: [SUMMARY, LIST_ALL_APIS] };
  if (oneWayNotes.length + undecryptedNotes.length > 0 || empty.refusals !== null) return { result };

  const connections = run.totals?.connections.other ?? 0;
  if (hasKafka || connections === 0 || run.streams.terminal === null) return null;
  return { result, hints: [`No Kafka request was found in its ${pluralize(connections, 'TCP connection')}. Try:`], commands: [SUMMARY] };
}

function withRefusals(explanation: Explanation, refusals: string | null): Explanation {
  if (refusals === null) return explanation;

  const { result, hints = [], commands = [] } = explanation;
  if (commands.length === 0) return { result, hints: [...hints, `${refusals} Try:`], commands: [SUMMARY] };
  return { result, hints: [refusals, ...hints], commands: commands.includes(SUMMARY) ? commands : [...commands, SUMMARY] };
}

async function noMatchExplanation(
  { requestedApis, otherApis }: EmptyResult,
  where: string,
  filter: Filter,
  run: Run,
): Promise<Explanation> {
  const mayOtherApisMatch = otherApis.length > 0 && run.totals?.window?.packets !== 0;
  const { counts, isWhole } = mayOtherApisMatch ? await search(run, filter, otherApis) : { counts: [], isWhole: true };

  const matchesFilter = `matches ${filterText(filter, run)}${where}.`;
  const result = `No ${requestedApis} ${matchesFilter}`;
  if (counts.length > 0) {
    const otherMatches = counts.map(([key, count]) => `${countText(count)} ${apiName(key)}`).join(', ');
    return { result, hints: [`Other APIs do: ${isWhole ? '' : 'at least '}${otherMatches}. Try:`], commands: [LIST_ALL_APIS] };
  }

  const { first = null, last = null } = filter.window?.seen ?? {};
  const hints = filterHints(filter, { firstTime: first && isoTime(first), lastTime: last && isoTime(last) }, run);
  if (isWhole) return { result: `No exchange ${matchesFilter}`, hints };
  return { result, hints: [...hints, `The capture also has ${apiList(otherApis)}. Try:`], commands: [LIST_ALL_APIS] };
}

/** The lines about the connections that were captured in one direction only. The closing text then doesn't repeat them. */
function oneWayNote(run: Run): string[] {
  const oneWay = run.unread.filter(isOneWay);
  run.outcome.markReported([...oneWay.map(({ diagnostic }) => diagnostic), 'capture-filter-advice']);
  return [...unreadTexts(oneWay), ...run.outcome.records.flatMap(oneWayAdvice)].map((text) => `${text}.`);
}

/** Reads the files again for other APIs. Returns the number of matches per API, largest first. */
async function search(run: Run, filter: Filter, apis: readonly number[]) {
  const counts = new Map<number, number>();
  let isWhole = run.inputs.canReadAgain;
  const exchange = ({ exchange: { apiKey } }: DecodedExchange) => void counts.set(apiKey, (counts.get(apiKey) ?? 0) + 1);
  const onWait = () => {
    isWhole = (run.totals?.packets ?? 0) < SEARCHED_PACKETS;
    if (!isWhole) run.stop();
  };
  if (isWhole) await run.read({ apis: new Set(apis), filter, exchanges: { exchange }, onWait, isRepeat: true });
  return { counts: [...counts].sort(([, one], [, other]) => other - one), isWhole: isWhole && !run.isInterrupted };
}

function commandOf(words: readonly string[], filter: Filter | null, run: Run): string {
  const { inputs, redactor } = run;
  const isShown = inputs.isInterface || (inputs.captureWords.length <= 2 && !inputs.isLive);
  const input = inputWords(inputs, { isNamed: isShown, isRedacted: redactor !== null });
  return unwrapped(commandText(['kafka-dissect', ...withOptions(words, shownOptions(filter, run)), ...input]));
}

function apiList(apiKeys: readonly number[]): string {
  return apiKeys.map(apiName).sort().join(', ');
}

function apiName(apiKey: number): string {
  return codeName(apiNames, apiKey);
}
