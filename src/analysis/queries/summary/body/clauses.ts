import { bytesText } from '../../../../base/text/quantities.ts';
import { elapsed } from '../../../../request/instants.ts';
import { literal, type Message, message, messageText, withMessages } from '../../../../wording/message.ts';
import type { Clause, Statement } from '../../../../wording/table-rows/block-rows.ts';
import * as say from '../../../names/say.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { roughly } from '../../shared/tables/figures.ts';
import type { Quantity } from '../../shared/tables/quantity.ts';

// A line in the body of `summary` is a statement: a name, followed by clauses that each state one fact about it.

/** Entries that are false, null or undefined are left out. */
export type Clauses = readonly (Clause | false | null | undefined)[];

/** No rate is printed for a shorter time, since it would exceed the count: 5 records in 0.1 s would read as 50/s. */
const MIN_RATE_SECONDS = 1;
/** A lower byte rate is not printed, since it is no load for any network. */
const NOTABLE_BYTES_PER_SECOND = 10_000;
const BOUND_WORDS = { lower: 'at least ', upper: 'up to ' } as const;

/** An unusual clause is highlighted. */
export function clause(text: Message, isUnusual = false): Clause {
  return withMessages({ text: messageText(text), isUnusual }, { text });
}

/** A clause that is always highlighted. */
export function unusualClause(text: Message): Clause {
  const isUnusual = true;
  return clause(text, isUnusual);
}

/** `extraFields` are copied into the result, to make it a subtype of `Statement` such as `Block` or `TopicUser`. */
export function statement<Extra extends object>(name: Message, clauses: Clauses, extraFields: Extra): Statement & Extra {
  const presentClauses = clauses.filter((each) => !!each);
  return withMessages({ name: messageText(name), clauses: presentClauses, ...extraFields }, { name });
}

/** Whether a filter leaves out some of the requests in the time window. If so, a count of 0 doesn't prove that nothing happened. */
export function hidesRequests({ scope }: ScopeFacts): boolean {
  return scope.exchangeFilter?.isTimeOnly === false;
}

export function countUnusual({ clauses }: Statement): number {
  return clauses.filter(({ isUnusual }) => isUnusual).length;
}

/** `386 records (9.6/s)`, `at least 20 records (0.5/s, 12 kB/s)`. The rates are means over the time that the summary covers. */
export function recordsText({ scope }: ScopeFacts, { value: records, bound }: Quantity, bytes = 0): Message {
  const count = message`${bound ? BOUND_WORDS[bound] : ''}${say.pluralize(records, 'record')}`;
  const seconds = elapsed(scope.span.start, scope.span.end) / 1000;
  const hasRate = records > 0 && seconds >= MIN_RATE_SECONDS;
  if (!hasRate) return count;

  const rates = [message`${roughly(records / seconds)}/s`];
  const bytesPerSecond = bytes / seconds;
  if (bytesPerSecond >= NOTABLE_BYTES_PER_SECOND) rates.push(literal(`${bytesText(bytesPerSecond)}/s`));
  return message`${count} (${say.joined(', ', ...rates)})`;
}
