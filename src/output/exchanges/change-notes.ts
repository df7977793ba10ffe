import { unique } from '../../base/collections.ts';
import type { ConfigDifference } from '../../configs/recent/differences.ts';
import type { ConfigOrigin } from '../../protocol/schema/config-verdicts.ts';

const READ_ONLY_NOTE = 'This request did not make the change. To see who did, run kafka-dissect timeline.';
const STATIC_NOTE = "No request changes a static value: it takes an edit of the broker's file and a restart.";

/** Says where to look for the cause of the changes in a response. Which write made a change is for `timeline` to say. */
export function changeNotes(differences: readonly ConfigDifference[]): string[] {
  const changes = differences.filter(({ kind }) => kind === 'change');
  return unique(changes, (change) => (isOfStaticValue(change) ? STATIC_NOTE : READ_ONLY_NOTE));
}

/** Whether a value from a broker's properties file changed, appeared or went away, with no dynamic value before or after. */
function isOfStaticValue({ before, after, isSynonym }: ConfigDifference): boolean {
  const isStatic = (origin: ConfigOrigin | undefined) => origin === 'static' || origin === 'broker-default';
  const origins = [before?.origin, after?.origin];
  // A key that a response doesn't list may have been deleted dynamically, but a synonym is identified by its source.
  return origins.some(isStatic) && origins.every((origin) => isStatic(origin) || origin === 'default' || (isSynonym && !origin));
}
