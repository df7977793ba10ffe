import { plural } from '../../base/text/quantities.ts';
import { commandLine, KAFKA_COMMANDS } from '../schema/kafka-commands.ts';

const code = 'topic-id-unnamed' as const;
const LISTED_IDS = 3;

/** The diagnostic that topics are shown by id, with advice on how to get their names. */
export function unnamedTopics(ids: readonly string[]) {
  const subject = ids.length === 1 ? '1 topic is shown by its id' : `${ids.length} topics are shown by their ids`;
  return { code, message: `${subject} (${quotedList(ids)}). ${HOW_TO_NAME}` };
}

/** The diagnostic for lines of text that have no room to mark each inferred name. */
export function inferredTopicNames(names: readonly string[]) {
  const subject = names.length === 1 ? '1 topic name is' : `${names.length} topic names are`;
  return {
    code: 'topic-name-inferred' as const,
    message: `${subject} inferred from consumers' commits and subscriptions (${quotedList(names)})`,
  };
}

/**
 * The diagnostic that a filter by name couldn't be applied to exchanges with unnamed topic ids. `matching` lists the ids whose names were
 * learned later and match the filter.
 */
export function unjudgedExchanges(count: number | string, ids: readonly string[], matching: readonly string[] = []) {
  const subject = `--resource could not judge ${count} ${plural(Number(count), 'exchange')}, whose topic ids had no name`;
  const advice =
    matching.length === 0
      ? ` (${quotedList(ids)}). Filter by topic:ID. ${HOW_TO_NAME}`
      : ` yet. To get those that match, add ${quotedList(matching.map((id) => `topic:${id}`))} to --resource, after a comma.`;
  return { code, message: subject + advice };
}

const HOW_TO_NAME = `Run ${commandLine(KAFKA_COMMANDS.describeTopics)} to look up the names. To see them here, run that command while you capture.`;

function quotedList(ids: readonly string[]): string {
  return [...ids.slice(0, LISTED_IDS).map((id) => JSON.stringify(id)), ...(ids.length > LISTED_IDS ? ['…'] : [])].join(', ');
}
