import type { TimeStyle } from '../../output/time.ts';
import { UsageError } from '../usage-error.ts';
import type { Parsed } from './command.ts';
import type { timeOptions } from './options.ts';

/** The time style for a format. Throws {@link UsageError} for `--local` or `--relative` with NDJSON or CSV, which always use UTC. */
export function timeStyle(
  { local, relative }: Parsed<typeof timeOptions>,
  format: 'tree' | 'line' | 'configs' | 'table' | 'ndjson' | 'csv' | 'markdown',
): TimeStyle {
  if (!local && !relative) return 'utc';
  const style = local ? 'local' : 'relative';
  if (format === 'ndjson' || format === 'csv') {
    throw new UsageError(`--${style} is for trees, lines and tables; times in NDJSON are always UTC: choose another --format`);
  }
  return style;
}
