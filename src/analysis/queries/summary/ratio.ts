/** The rounded quotient; null if it is not finite. */
export function ratio(dividend: number, divisor: number, decimals: number): number | null {
  return Number.isFinite(dividend / divisor) ? Number((dividend / divisor).toFixed(decimals)) : null;
}
