import { groupBy } from '../../../../base/collections.ts';
import { visibleText } from '../../../../base/text/config-values.ts';
import type { Configured } from '../../../../configs/conclusions/last-values.ts';
import { parentLoggers } from '../../../../protocol/schema/config-verdicts.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import * as say from '../../../names/say.ts';
import { doubtOf } from '../../shared/configs/config-text.ts';
import { type LastValue, lastValuesOf } from '../../shared/configs/last-values.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { name } from '../../shared/tables/cells.ts';
import { table } from '../../shared/tables/table.ts';

/** The levels that a request may set (`LogLevelConfig.VALID_LOG_LEVELS`), and OFF, which log4j's own configuration allows. */
const LOG_LEVELS = /^(FATAL|ERROR|WARN|INFO|DEBUG|TRACE|OFF)$/;

interface LoggerRow {
  /** Its key is the logger's name, and its value is the level. */
  readonly logger: LastValue;
  /** How many loggers below it have the same level; null with `--key`. */
  readonly descendants: number | null;
}

type LoggersByName = ReadonlyMap<string, LastValue>;

/**
 * A broker reports the level of every logger, without saying whether it is set or inherited. So the table lists only the loggers whose
 * level differs from that of their nearest ancestor. If `kafka` is at INFO, and `kafka.log` and its 5 descendants are at DEBUG, those six
 * share the row of `kafka.log`. With `--key`, the table lists each matching logger instead.
 */
export function loggerSection(facts: ScopeFacts, configured: Configured, title = 'Loggers'): Section {
  const loggers = lastValuesOf(configured, facts.options);
  const byName = new Map(loggers.map((logger) => [logger.key, logger]));
  const depthOf = ({ logger }: LoggerRow) => parentLoggers(logger.key).length;

  return table(
    facts,
    title,
    rowsOf(facts, loggers, byName).sort((one, other) => depthOf(one) - depthOf(other)),
    [
      { heading: 'logger', of: ({ logger }) => literal(visibleText(logger.key)) },
      { heading: 'level', of: ({ logger }) => levelCell(logger) },
      { heading: 'descendants at that level', of: ({ descendants }) => descendants },
      { heading: 'its parent', of: ({ logger }) => parentCell(logger, byName) },
    ],
    { note: levelCountsNote(loggers), weightOf: ({ descendants }) => descendants ?? 0 },
  );
}

function rowsOf(facts: ScopeFacts, loggers: readonly LastValue[], byName: LoggersByName): LoggerRow[] {
  const matchesKeyOption = facts.options.keyFilter;
  if (matchesKeyOption) return loggers.filter(({ key }) => matchesKeyOption(key)).map((logger) => ({ logger, descendants: null }));

  const subtrees = groupBy(loggers, (logger) => topmostWithSameLevel(logger, byName));
  return Array.from(subtrees, ([logger, subtree]) => ({ logger, descendants: subtree.length - 1 }));
}

function topmostWithSameLevel(logger: LastValue, byName: LoggersByName): LastValue {
  const parent = nearestAncestor(logger, byName);
  return parent?.value === logger.value ? topmostWithSameLevel(parent, byName) : logger;
}

function nearestAncestor({ key }: LastValue, byName: LoggersByName): LastValue | undefined {
  return parentLoggers(key).flatMap((parent) => byName.get(parent) ?? [])[0];
}

function levelCell(logger: LastValue): Message | null {
  const doubt = doubtOf(logger);
  return doubt === null ? levelText(logger) : message`${levelText(logger) ?? '?'}, ${literal(doubt)}`;
}

/** `kafka.server (INFO)` */
function parentCell(logger: LastValue, byName: LoggersByName): Message | null {
  const parent = nearestAncestor(logger, byName);
  if (parent === undefined) return null;

  const level = levelText(parent);
  return level && message`${literal(visibleText(parent.key))} (${level})`;
}

/** `120 loggers: 118 at INFO, 2 at DEBUG` */
function levelCountsNote(loggers: readonly LastValue[]): Message {
  const byLevel = groupBy(loggers, ({ value }) => value);
  const counts = Array.from(byLevel.values(), (atLevel) => message`${atLevel.length} at ${levelText(atLevel[0]) ?? '?'}`);
  return message`${say.pluralize(loggers.length, 'logger')}: ${say.joined(', ', ...counts)}`;
}

/** Anything but a valid level is text from the capture, which `--redact` must be able to replace. */
function levelText({ value }: LastValue): Message | null {
  if (!value) return null;
  return LOG_LEVELS.test(value) ? literal(value) : name('value', value);
}
