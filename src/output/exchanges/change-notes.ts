import type { ConfigDifference } from '../../configs/recent/differences.ts';
import type { ConfigOrigin } from '../../protocol/schema/config-verdicts.ts';

const STATIC_NOTE = "No request changes a static value: it takes an edit of the broker's file and a restart.";

/** Says where to look for the cause of a change that no write can have made. Null if there is no such change. */
export function staticChangeNote(differences: readonly ConfigDifference[]): string | null {
  return differences.some((difference) => difference.kind === 'change' && isOfStaticValue(difference)) ? STATIC_NOTE : null;
}

/** Whether a value from a broker's properties file changed, appeared or went away, with no dynamic value before or after. */
function isOfStaticValue({ before, after, isSynonym }: ConfigDifference): boolean {
  const isStatic = (origin: ConfigOrigin | undefined) => origin === 'static' || origin === 'broker-default';
  const origins = [before?.origin, after?.origin];
  // A key that a response doesn't list may have been deleted dynamically, but a synonym is identified by its source.
  return origins.some(isStatic) && origins.every((origin) => isStatic(origin) || origin === 'default' || (isSynonym && !origin));
}
