import { unique } from '../../base/collections.ts';
import type { ConfigDifference } from '../../configs/recent/differences.ts';
import type { ConfigOrigin } from '../../protocol/schema/config-verdicts.ts';
import { namesText } from './name-lists.ts';
import type { SeenWrites } from './seen-writes.ts';
import type { View } from './view.ts';

const READ_ONLY_NOTE = 'This request did not make the change.';
const STATIC_NOTE = "No request changes a static value: it takes an edit of the broker's file and a restart.";

/** The writes that the view prints: all that the capture has, those that match a filter, or none. */
export type ShownWrites = 'all' | 'some' | 'none';

/** Says where to look for the cause of the changes in a response. Which write made a change is for `timeline` to say. */
export function changeNotes(differences: readonly ConfigDifference[], writes: SeenWrites, shown: ShownWrites, view: View): string[] {
  const changes = differences.filter(({ kind }) => kind === 'change');
  const dynamic = changes.filter((change) => !isOfStaticValue(change));
  const notes = dynamic.length < changes.length ? [STATIC_NOTE] : [];
  if (dynamic.length === 0) return notes;
  const unwritten = dynamic.filter((change) => !writes.mayExplain(change));
  if (unwritten.length === 0) return [...notes, `${READ_ONLY_NOTE} See the writes above.`];
  if (shown !== 'all') return [...notes, `${READ_ONLY_NOTE} To see who did, run kafka-dissect timeline.`];
  if (unwritten.length === dynamic.length) return [...notes, `${READ_ONLY_NOTE} Its write is not above, and may not be in the capture.`];
  const titles = unique(unwritten, ({ resource }) => resource);
  return [...notes, `${READ_ONLY_NOTE} No write above names ${namesText(titles, view)}.`];
}

/** Whether a value from a broker's properties file changed, appeared or went away, with no dynamic value before or after. */
function isOfStaticValue({ before, after, isSynonym }: ConfigDifference): boolean {
  const isStatic = (origin: ConfigOrigin | undefined) => origin === 'static' || origin === 'broker-default';
  const origins = [before?.origin, after?.origin];
  // A key that a response doesn't list may have been deleted dynamically, but a synonym is identified by its source.
  return origins.some(isStatic) && origins.every((origin) => isStatic(origin) || origin === 'default' || (isSynonym && !origin));
}
