import { pluralize } from '../base/text/quantities.ts';
import type { Exchange } from '../pipeline/kafka/exchange.ts';

/** The note on the exchanges that were left out as copies. It is followed by the command with {@link SHOW_COPIES}. */
export function copiesNote(count: number): string {
  return `The copies of ${pluralize(count, 'exchange')} are left out. They come from the other side of a proxy or NAT. To see them:`;
}

export const SHOW_COPIES = ['--show-copies', '--api', 'all'];

/** What marks a copy in text, as `duplicateOf` does in NDJSON; null for any other exchange. */
export function copyText({ duplicateOf }: Exchange): string | null {
  return duplicateOf === undefined ? null : `copy of stream ${duplicateOf.stream}`;
}
