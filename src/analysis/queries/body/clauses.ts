import { bytesText } from '../../../base/text/quantities.ts';
import type { Clause, Statement } from '../../../contract/block-rows.ts';
import { elapsed } from '../../../request/instants.ts';
import { literal, type Message, message, messageText, withMessages } from '../../../wording/message.ts';
import * as say from '../../wording/say.ts';
import { roughly } from '../shared/figures.ts';
import type { Quantity } from '../shared/quantity.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';

/** Entries that are false, null or undefined are left out. */
export type Clauses = readonly (Clause | false | null | undefined)[];

/** A rate over a shorter time would be higher than anything that was counted. */
const MIN_RATE_SECONDS = 1;
/** Bytes per second. Less is no load for any network. */
const NOTABLE_BYTE_RATE = 10_000;
const BOUND_WORDS = { lower: 'at least ', upper: 'up to ' } as const;

export function clause(text: Message, isUnusual = false): Clause {
  return withMessages({ text: messageText(text), isUnusual }, { text });
}

/** A statement, with the further members of a block or of a topic's user. */
export function statement<More extends object>(name: Message, clauses: Clauses, more: More): Statement & More {
  return withMessages({ name: messageText(name), clauses: clauses.flatMap((each) => each || []), ...more }, { name });
}

/** Whether a filter leaves out some of the requests in the time window. That something wasn't counted then doesn't mean that it is absent. */
export function hidesRequests({ scope }: ScopeFacts): boolean {
  return scope.exchanges?.isTimeOnly === false;
}

export function countUnusual({ clauses }: Statement): number {
  return clauses.filter(({ isUnusual }) => isUnusual).length;
}

/** The mean over the time that the summary covers; 0 if that time is too short or unknown. */
function perSecond({ scope }: ScopeFacts, count: number): number {
  const { start, end } = scope.span;
  const seconds = elapsed(start, end) / 1000;
  return seconds >= MIN_RATE_SECONDS ? count / seconds : 0;
}

/** `386 records (9.6/s)`, `at least 20 records (0.5/s, 12 kB/s)` */
export function recordsText(facts: ScopeFacts, { value, bound }: Quantity, bytes = 0): Message {
  const rate = perSecond(facts, value);
  const byteRate = perSecond(facts, bytes);
  const rates = say.joined(', ', message`${roughly(rate)}/s`, byteRate >= NOTABLE_BYTE_RATE && literal(`${bytesText(byteRate)}/s`));
  return message`${bound ? BOUND_WORDS[bound] : ''}${say.pluralize(value, 'record')}${rate > 0 ? message` (${rates})` : ''}`;
}
