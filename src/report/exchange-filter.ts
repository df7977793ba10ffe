import type { ListedExchange, Report } from '../output/report/report.ts';
import { searchConfigs } from './config-search.ts';
import { clock } from './format.ts';
import { isSetting, searchWords } from './search.ts';
import { axisMillis, isSelected, TimeAxis } from './time-axis.ts';
import type { View } from './view.ts';

/** `18:14`, `14:47.120` or `47.120`. A plain number is no time, or else a search for a port or a count would match unrelated rows. */
const TIME_WORD = /^(\d{0,2}:|\d\d\.\d{3})/;

export const FILTER_CHOICES = ['search', 'failed', 'time'] as const;

type FilterChoices = Pick<View, (typeof FILTER_CHOICES)[number]>;

/** Tests whether an exchange passes the search, the option "failed only" and the selected time. */
export function exchangeFilter(report: Report, { search, failed, time }: FilterChoices): (exchange: ListedExchange) => boolean {
  const selection = new TimeAxis(report.edges).parse(time);
  const words = searchWords(search).map((word, _, all) => ({ word, isInFrame: frameTest(report, word, all) }));

  return (exchange) => {
    if (failed && !exchange.isBad) return false;
    if (!isSelected(axisMillis(exchange.time, exchange.shiftMs), selection)) return false;

    const isInRow = rowTest(exchange);
    // A row doesn't tell the search which of its resources has a value, so the configs of the frames decide if there are any.
    const hasConfigs = [exchange.request, exchange.response].some((index) => report.frames[index ?? -1]?.resourceList !== undefined);
    return words.every(({ word, isInFrame }) => {
      if (isInFrame(exchange.request) || isInFrame(exchange.response)) return true;
      return !(hasConfigs && isSetting(word)) && isInRow(word);
    });
  };
}

/** The first exchange whose row has all the words, or else the first. A request for a topic matters more than a list of all topics. */
export function bestMatch(exchanges: readonly ListedExchange[], search: string): ListedExchange | undefined {
  const words = searchWords(search);
  return exchanges.find((exchange) => words.every(rowTest(exchange))) ?? exchanges[0];
}

export function clientIdText({ clientId, request }: ListedExchange): string {
  return clientId ?? (request === null ? '(unknown)' : '(null)');
}

/** Tests whether an exchange's row, or the facts above its messages, have a word. */
function rowTest(exchange: ListedExchange): (word: string) => boolean {
  const { id, api, principal, client, server, version, subject, result, time, first, last } = exchange;
  const packets = `packet:${first[1]} packet:${last?.[1] ?? ''}`;
  const text = [id, api, clientIdText(exchange), principal, client, server, `v${version}`, subject, result, packets]
    .join(' ')
    .toLowerCase();
  return (word) => {
    if (isSetting(word)) return hasWholeSetting(text, word);
    return text.includes(word) || (TIME_WORD.test(word) && clock(time, 6).includes(word));
  };
}

/** `acks=1` is not in `acks=10`, nor is `retention.ms=1` in `log.retention.ms=1`. */
function hasWholeSetting(text: string, setting: string): boolean {
  const valueEnd = setting.endsWith('=') ? '' : '(?![.-]?\\w)';
  return text.includes(setting) && new RegExp(`(?<![\\w.-])${RegExp.escape(setting)}${valueEnd}`).test(text);
}

/** Tests whether the frame with an index has a word among its topics, groups and configs. `words` are all words of the search. */
function frameTest(report: Report, word: string, words: readonly string[]): (index: number | null) => boolean {
  // A list may have thousands of names and belong to thousands of frames, so each is searched once.
  const isInResourceList = searchConfigs(report, word, words);
  const isInSubjectList = report.subjectLists.map((list) => list.some((subject) => subject.toLowerCase().includes(word)));

  return (index) => {
    const frame = report.frames[index ?? -1];
    return frame !== undefined && Boolean(isInResourceList[frame.resourceList ?? -1] || isInSubjectList[frame.subjectList]);
  };
}
