import { withOptions } from '../../base/text/filter-words.ts';
import { unwrapped } from '../../base/text/no-break.ts';
import { alternativesText, countText } from '../../base/text/quantities.ts';
import { isoTime } from '../../contract/time.ts';
import { isOneWay, unreadConnections } from '../../contract/unread.ts';
import type { Filter } from '../../filters/filter.ts';
import { commandText } from '../../output/shell.ts';
import { wrapText } from '../../output/wrap.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { apiNames, DESCRIBE_CONFIGS } from '../../protocol/schema/api-keys.ts';
import { codeName } from '../../protocol/schema/enums.ts';
import { inReadPart, unreadTexts } from '../../wording/unread.ts';
import { NOTE_PREFIX } from '../run/reporter.ts';
import type { Run, RunPass } from '../run/run.ts';
import { inputWords } from '../run/suggested-command.ts';
import { filterHints, filterText, shownOptions, undecryptedNote } from './filter-notes.ts';

/** Limits the search for matches in other APIs to about a second of decoding: it only produces a hint. */
const SEARCHED_PACKETS = 200_000;

/** Says why the default command printed no exchange, and what to try instead. */
export async function explainEmptyResult(run: Run, filter: Filter | null, apis: RunPass['apis']): Promise<void> {
  const { totals } = run;
  if (totals === undefined || totals.packets === 0) return;
  const asked = apis ?? new Set([DESCRIBE_CONFIGS]);
  const what = asked === 'all' ? 'exchange' : alternativesText(Array.from(asked, apiName));
  const others = [...totals.apis].filter((key) => asked !== 'all' && !asked.has(key) && apiNames.has(key));
  const otherNames = others.map(apiName).sort().join(', ');
  const oneWay = oneWayNote(run);
  const undecrypted = undecryptedNote(run.unread, run);
  const note = (result: string, sentences: readonly string[], ...commands: readonly string[][]) => {
    const columns = run.streams.errorTerminal?.columns || Number.POSITIVE_INFINITY;
    const wrapped = undecrypted.flatMap((text) => wrapText(text, columns - NOTE_PREFIX.length));
    const [headline = '', ...rest] = [...oneWay, ...wrapped, result, ...sentences];
    const lines = rest.flatMap((sentence) => wrapText(sentence, columns - 2)).map((line) => `  ${line}`);
    run.note([headline, ...lines, ...commands.map((words) => `    ${commandOf(words, filter, run)}`)]);
  };
  const everyApi = ['--api', 'all', '-f', 'line'];
  if (oneWay.length > 0 && totals.connections.kafka === 0) return note(`No ${what} could be read.`, []);
  if (undecrypted.length > 0 && totals.connections.kafka === 0)
    return note(
      `No ${what} could be read.`,
      ['Without secrets, summary still diagnoses the network and the handshakes. Try:'],
      ['summary'],
    );
  const where = inReadPart(oneWay.length + unreadConnections(run.unread).length > 0);
  if (filter === null) {
    const result = `No ${what}${where || ' in this capture'}.`;
    if (others.length > 0) note(result, [`It has ${otherNames}. Try:`], ['summary'], everyApi);
    else if (oneWay.length + undecrypted.length > 0) note(result, []);
    return;
  }
  const isOutside = totals.window?.packets === 0;
  const { counts, isWhole } = others.length === 0 || isOutside ? { counts: [], isWhole: true } : await search(run, filter, others);
  const { first = null, last = null } = filter.window?.seen ?? {};
  const hints = filterHints(filter, { firstTime: first && isoTime(first), lastTime: last && isoTime(last) }, run);
  const matches = `matches ${filterText(filter, run)}${where}.`;
  const found = counts.map(([key, count]) => `${countText(count)} ${apiName(key)}`).join(', ');
  if (found !== '') note(`No ${what} ${matches}`, [`Other APIs do: ${isWhole ? '' : 'at least '}${found}. Try:`], everyApi);
  else if (isWhole) note(`No exchange ${matches}`, hints);
  else note(`No ${what} ${matches}`, [...hints, `The capture also has ${otherNames}. Try:`], everyApi);
}

/** The lines about the connections that were captured in one direction only. The closing note then doesn't repeat them. */
function oneWayNote(run: Run): string[] {
  const oneWay = run.unread.filter(isOneWay);
  run.markReported(oneWay.map(({ diagnostic }) => diagnostic));
  return [...unreadTexts(oneWay).map((text) => `${text}.`), ...run.takeFilterAdvice()];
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

function apiName(apiKey: number): string {
  return codeName(apiNames, apiKey);
}
