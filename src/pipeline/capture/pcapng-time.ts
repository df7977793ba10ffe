/** Up to this resolution the long division below is exact: a remainder with one more 16-bit digit stays below 2⁵³. */
const MAX_EXACT_UNITS = 2 ** 36;

/**
 * Splits a 64-bit pcapng timestamp into seconds and nanoseconds. For all usual resolutions it avoids BigInt, by long division with 16-bit
 * digits. Units finer than a nanosecond are truncated. If the unit is not a whole number of nanoseconds, the result may be off by one.
 */
export class TimestampSplitter {
  seconds = 0;
  nanos = 0;

  split(high: number, low: number, unitsPerSecond: number): void {
    if (unitsPerSecond > MAX_EXACT_UNITS) {
      this.#splitExactly(high, low, unitsPerSecond);
      return;
    }
    const highQuotient = Math.floor(high / unitsPerSecond);
    const middle = (high - highQuotient * unitsPerSecond) * 0x10000 + (low >>> 16);
    const middleQuotient = Math.floor(middle / unitsPerSecond);
    const rest = (middle - middleQuotient * unitsPerSecond) * 0x10000 + (low & 0xffff);
    const lowQuotient = Math.floor(rest / unitsPerSecond);
    this.seconds = highQuotient * 0x100000000 + middleQuotient * 0x10000 + lowQuotient;
    this.nanos = Math.floor((rest - lowQuotient * unitsPerSecond) * (1e9 / unitsPerSecond));
  }

  #splitExactly(high: number, low: number, unitsPerSecond: number): void {
    const units = (BigInt(high) << 32n) | BigInt(low);
    const divisor = BigInt(unitsPerSecond);
    this.seconds = Number(units / divisor);
    this.nanos = Number(((units % divisor) * 1_000_000_000n) / divisor);
  }
}
