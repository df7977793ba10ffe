import { countWhile } from '../../base/collections.ts';
import { pluralize } from '../../base/text/quantities.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { parentLoggers } from '../../protocol/schema/config-verdicts.ts';
import { BROKER_LOGGER } from '../../protocol/schema/enums.ts';
import { countUntil, type IsBeforeMoment } from '../../request/instants.ts';
import { type ConfigResource, MAX_SEARCHED_ITEMS } from '../messages/facts.ts';
import { mayBeApplied } from '../messages/writes.ts';
import type { ConfigEdit } from '../semantics/values.ts';

/** The level that a logger was known to have at some time; null if only the request that deleted its own level is known. */
interface KnownLevel {
  readonly key: string;
  readonly value: string | null;
  readonly at: PacketPosition;
}

/**
 * Whether a later write to one of a logger's ancestors may have changed its level. Responses don't say whether a logger has a level of its
 * own, and with Log4j 2 a broker may overwrite that too (`Configurator.setAllLevels`). False for other types of resources.
 */
export function mayFollowAncestor({ type, writes }: ConfigResource, { key, value, at }: KnownLevel, isPast: IsBeforeMoment): boolean {
  if (type !== BROKER_LOGGER) return false;
  const start = countUntil(writes, at, ({ sentAt }) => sentAt);
  const end = countWhile(writes, ({ sentAt }) => isPast(sentAt));
  if (start >= end) return false;
  const ancestors = new Set(parentLoggers(key));
  const mayChange = (edit: ConfigEdit) => ancestors.has(edit.key) && (edit.op === 'DELETE' || edit.value !== value);
  return writes.slice(Math.max(start, end - MAX_SEARCHED_ITEMS), end).some((write) => mayBeApplied(write) && write.edits.some(mayChange));
}

/** `30 loggers in kafka.server`, for loggers that changed together. */
export function loggersText(names: readonly string[]): string {
  const [first = ''] = names;
  const isCommon = (parent: string) => names.every((name) => name === parent || name.startsWith(`${parent}.`));
  const parent = [first, ...parentLoggers(first)].find(isCommon);
  return `${pluralize(names.length, 'logger')}${parent === undefined ? '' : ` in ${parent}`}`;
}
