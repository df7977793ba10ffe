import { nonBreaking } from '../base/text/no-break.ts';
import type { Unread } from '../contract/unread.ts';

/** What to do if the kernel's capture buffer overflowed. It suits files, pipes and `-i`, whose buffer has a fixed size. */
export const DROPPED_PACKETS_ADVICE =
  `Narrow the capture filter (${nonBreaking('--filter, if you use -i')}), ` +
  `or capture to a file with a large buffer (${nonBreaking('tcpdump -B 65536 -w FILE')})`;

/** The advice as a sentence without a full stop, if packets were dropped. */
export function droppedPacketsAdvice(unread: readonly Unread[]): string[] {
  return unread.some(({ diagnostic }) => diagnostic === 'packets-dropped') ? [DROPPED_PACKETS_ADVICE] : [];
}
