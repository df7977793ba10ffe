/** Formatted times. `notBefore` is set if `first` is only when a change was first seen, because its request is not in the capture. */
export interface ChangeTimes {
  readonly notBefore?: string | null | undefined;
  readonly first: string;
  readonly last?: string | undefined;
}

/** When a change happened whose request is not in the capture: after the last response with the old value, and before the first with the new one. */
export function periodText(notBefore: string, notAfter: string): string {
  return `between ${notBefore} and ${notAfter}`;
}

/** `10:22:07`, `10:22:07 to 10:22:21`, `between 10:21:30 and 10:22:07`, `between 10:21:30 and 10:22:07, and again by 10:25:00` */
export function changeTimeText({ notBefore, first, last = first }: ChangeTimes): string {
  if (!notBefore || notBefore === first) return last === first ? first : `${first} to ${last}`;

  const period = periodText(notBefore, first);
  return last === first ? period : `${period}, and again by ${last}`;
}
