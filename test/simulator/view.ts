import type { Dice } from './dice.ts';

export interface Period {
  readonly from: number;
  readonly to: number;
}

/** The part of a story that is captured. */
export interface View extends Period {
  /** The member's host on which the capture is taken, or null for the brokers. */
  readonly host: number | null;
  readonly lacksSecondBroker: boolean;
  /** A period in which nothing is captured. */
  readonly break: Period | null;
  /** The value of `--until`. */
  readonly until: number | null;
}

/** Draws a view that is judged at the end of `period`, because either the capture ends there or `--until` says so. */
export function drawView(dice: Dice, period: Period, host: number | null): View {
  const hasUntil = dice.chance(0.25);
  const breakFrom = dice.between(period.from + 10, period.to - 20);
  const breakTo = Math.min(breakFrom + dice.between(5, 120), period.to - 3);

  return {
    from: period.from,
    to: hasUntil ? period.to + dice.between(5, 90) : period.to,
    host,
    lacksSecondBroker: false,
    break: dice.chance(0.25) ? { from: breakFrom, to: breakTo } : null,
    until: hasUntil ? period.to : null,
  };
}

export function showsTime(view: View, at: number): boolean {
  if (view.break && at >= view.break.from && at < view.break.to) return false;
  return at >= view.from && at < view.to;
}

export function showsHost(view: View, host: number | null): boolean {
  return view.host === null || view.host === host;
}

export function showsConnection(view: View, { host, broker }: { readonly host: number; readonly broker: number }): boolean {
  return showsHost(view, host) && (broker === 1 || !view.lacksSecondBroker);
}
