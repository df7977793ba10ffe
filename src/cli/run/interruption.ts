import { bytesText, pluralize } from '../../base/text/quantities.ts';
import type { Totals } from '../../dissection/interfaces.ts';
import type { Inputs } from './inputs.ts';

/** Says that a signal ended a pass, and how far it had come. `isRepeat`: an earlier pass has read the captures to their end. */
export function interruptionText(
  totals: Pick<Totals, 'packets' | 'inputBytes'>,
  inputs: Pick<Inputs, 'bytes' | 'live'>,
  isRepeat: boolean,
): string {
  const position = `after ${pluralize(totals.packets, 'packet')}${placeText(totals.inputBytes, inputs)}`;
  if (isRepeat) return `reading the capture a second time was interrupted ${position}`;
  return `reading was interrupted ${position}; the output treats that as the end of the capture`;
}

function placeText(inputBytes: number, { bytes, live }: Pick<Inputs, 'bytes' | 'live'>): string {
  if (live !== undefined) return ` of ${live}`;

  // Files are read ahead, so this is an upper bound.
  const percent = Math.ceil((100 * inputBytes) / bytes);
  return percent > 0 && percent < 100 ? `, within the first ${percent}% of ${bytesText(bytes)}` : '';
}
