import type { Command, Measure } from './measure.ts';

/** One measured figure. */
export interface Figure {
  readonly row: string;
  readonly what: string;
  readonly value: number;
  readonly unit: '×' | 'MB' | 'ns' | 'ms' | 's';
  /** The maximum acceptable value, or null if the figure is only reported. */
  readonly target: number | null;
}

/** How large the captures are and how often each command runs. */
export interface Scale {
  /** The fraction of each capture's default size. */
  readonly fraction: number;
  readonly runs: number;
  /** Varies the generated traffic of the row `jobs`. */
  readonly seed: number;
  /** Runs the commands of a row. With `--check`, it also compares them with the last release. */
  readonly measure: Measure;
}

export const DISSECT: Command = [process.execPath, 'bin/kafka-dissect.js'];

export function figure(row: string, what: string, value: number, unit: Figure['unit'], target: number | null): Figure {
  return { row, what, value, unit, target };
}
