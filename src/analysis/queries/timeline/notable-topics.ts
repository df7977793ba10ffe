import type { NotableTopicsRow } from '../../../wording/table-rows/notable-topics-row.ts';
import type { Model } from '../../model/model.ts';
import { linkedFindings } from '../shared/findings/findings.ts';

/** A finding about more topics than this, such as a change to all topics, makes none of them notable. */
const MAX_TOPICS = 50;

/**
 * The topics named by any finding in the capture, regardless of the filter. This runs every rule, so it needs a complete model: one that
 * was built with all request handlers.
 */
export function notableTopicsRow(model: Model): NotableTopicsRow {
  const lists = linkedFindings(model).map(({ finding }) => [...new Set(finding.about.topics)]);
  const topics = lists.filter(({ length }) => length <= MAX_TOPICS).flat();
  return { type: 'notable-topics', topics: [...new Set(topics.map(({ name }) => name))] };
}
