import { literal, type Message, message } from '../../../../wording/message.ts';
import * as say from '../../../names/say.ts';

const BOUND_SIGNS = { lower: '≥', upper: '≤' };

/** The part of a page's facts that formats an ISO time. */
interface Clock {
  readonly style: { clock(time: string): string };
}

/** A number, and how far it can be trusted. If it has only a value, that is exact at the end of the page's time window. */
export interface Quantity {
  readonly value: number;
  /** The true value is at least this one, or at most this one. */
  readonly bound?: 'lower' | 'upper' | undefined;
  /** It is a sum over `known` partitions. `all` is null if the number of partitions wasn't seen. */
  readonly partitions?: { readonly known: number; readonly all: number | null } | undefined;
  /** The ISO time at which it had this value. It may have changed since. */
  readonly asOf?: string | null | undefined;
}

/** An incomplete count is a lower bound. A lower bound of 0 says nothing, so it is returned as unknown. */
export function countOrLowerBound(value: number | null, isIncomplete: boolean): Quantity | null {
  if (value === null || (isIncomplete && value === 0)) return null;
  return { value, bound: isIncomplete ? 'lower' : undefined };
}

/** `15`, `≥ 15`, `0 (known for 1 of 2 partitions)`, `100 at 12:03:10` */
export function quantityText(
  { style }: Clock,
  quantity: Quantity | null,
  valueText: (value: number) => Message | null = say.number,
): Message | null {
  if (quantity === null) return null;
  const text = valueText(quantity.value);
  if (text === null) return null;

  const { bound, partitions, asOf } = quantity;
  const sign = bound ? literal(BOUND_SIGNS[bound]) : null;
  const time = asOf ? literal(`at ${style.clock(asOf)}`) : null;
  return say.joined(' ', sign, text, time, partialSumText(partitions));
}

function partialSumText(partitions: Quantity['partitions']): Message | null {
  if (partitions === undefined) return null;
  if (partitions.all === null) return message`(known for ${say.pluralize(partitions.known, 'partition')})`;
  if (partitions.known >= partitions.all) return null;
  return message`(known for ${say.number(partitions.known)} of ${say.pluralize(partitions.all, 'partition')})`;
}

/** A column of quantities. */
export function quantityColumn<Item>(
  facts: Clock,
  heading: string,
  of: (item: Item) => Quantity | null,
  valueText?: (value: number) => Message | null,
) {
  return { heading, of: (item: Item) => quantityText(facts, of(item), valueText), isNumber: true } as const;
}
